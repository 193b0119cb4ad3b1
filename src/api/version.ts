/** The version of Kubernetes that all parts speak. README.md says how the next one is taken on. */
export const KUBERNETES_MINOR = 37;
export const KUBERNETES_VERSION = `v1.${KUBERNETES_MINOR}.0`;

/** What a part of ours says it is when it asks the API. */
export function userAgent(part: string): string {
  return `bramble-${part}/${KUBERNETES_VERSION}`;
}
