import { splitImageName } from '../../api/image-name.ts';
import { probeTcp } from '../../wire/tcp-probe.ts';

/** The registry's own word that the image is not to be had. The runtime tells of it in text alone. */
const REFUSED = /\b40[134]\b|not found|unauthorized|denied|forbidden|authorization failed/i;
const OUT_OF_REACH =
  /dial tcp|no such host|i\/o timeout|TLS handshake timeout|timeout awaiting|connection (refused|reset)|server misbehaving|deadline exceeded|\b(429|5\d\d) [A-Z][a-z]/;
const KNOCK_MS = 3_000;

/** Whether a pull failed for the network or for a registry that is busy or broken, and not for a refusal. */
export function isOutOfReach(errorText: string): boolean {
  return OUT_OF_REACH.test(errorText) && !REFUSED.test(errorText);
}

/** Whether the image's registry takes a connection. Never throws. */
export async function registryAnswers(image: string): Promise<boolean> {
  const { registry } = splitImageName(image);
  const [, host = registry, port] = /^(.*):(\d+)$/.exec(registry) ?? [];
  const result = await probeTcp(
    host === 'docker.io' ? 'registry-1.docker.io' : host,
    Number(port ?? 443) % 65_536,
    KNOCK_MS,
  );
  // A registry without TLS refuses port 443.
  return result === 'answers' || result === 'refuses';
}
