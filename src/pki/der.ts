/** As much of ASN.1's DER as certificates and requests need: elements with one-byte tags. */

export interface Element {
  readonly tag: number;
  readonly content: Buffer;
}

/** One element of less than 64 KiB. */
export function encode(tag: number, parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...size]), content]);
}

/** The elements of a sequence. */
export function within(element: Element | undefined): Element[] {
  return element === undefined ? [] : decode(element.content);
}

/** The elements that follow each other in these bytes. @throws RangeError when a header is cut off */
export function decode(bytes: Buffer): Element[] {
  const elements: Element[] = [];
  for (let at = 0; at < bytes.length;) {
    const first = bytes.readUInt8(at + 1);
    const more = first < 0x80 ? 0 : first - 0x80;
    const start = at + 2 + more;
    const end = start + (more === 0 ? first : bytes.readUIntBE(at + 2, more));
    elements.push({ tag: bytes.readUInt8(at), content: bytes.subarray(start, end) });
    at = end;
  }
  return elements;
}
