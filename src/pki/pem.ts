import { X509Certificate } from 'node:crypto';

/** One block of a PEM text. */
export interface PemBlock {
  /** As `CERTIFICATE`. */
  readonly type: string;
  readonly hasHeaders: boolean;
  readonly der: Buffer;
}

/** The blocks of a PEM text. Text between them is skipped. */
export function pemBlocks(text: string): PemBlock[] {
  const blocks: PemBlock[] = [];
  let open: { type: string; lines: string[] } | undefined;
  for (const line of text.split('\n').map((one) => one.trimEnd())) {
    const type = /^-----BEGIN (.*)-----$/.exec(line)?.[1];
    if (type !== undefined) open = { type, lines: [] };
    else if (open !== undefined && line === `-----END ${open.type}-----`) {
      const data = open.lines.filter((one) => !one.includes(':'));
      blocks.push({
        type: open.type,
        hasHeaders: data.length < open.lines.length,
        der: Buffer.from(data.join(''), 'base64'),
      });
      open = undefined;
    } else open?.lines.push(line);
  }
  return blocks;
}

/** A block as text, with a line break at its end. */
export function pemText({ type, der }: PemBlock): string {
  return `-----BEGIN ${type}-----\n${der.toString('base64').replaceAll(/.{1,64}/g, '$&\n')}-----END ${type}-----\n`;
}

/** The block's certificate; undefined when it holds none. */
export function certificateIn({ type, der }: PemBlock): X509Certificate | undefined {
  try {
    return type === 'CERTIFICATE' ? new X509Certificate(der) : undefined;
  } catch {
    return undefined;
  }
}
