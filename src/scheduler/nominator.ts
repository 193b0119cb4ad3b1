import type { PodInfo } from './pod-info.ts';

const NONE: readonly PodInfo[] = [];

/** Which waiting pods have been promised a place on which node, after preemption. */
export class Nominator {
  readonly #nodeOf = new Map<string, string>();
  readonly #pods = new Map<string, readonly PodInfo[]>();

  /** The empty string takes a promise back. */
  set(pod: PodInfo, nodeName: string): void {
    this.delete(pod.key);
    if (nodeName === '') return;
    this.#nodeOf.set(pod.key, nodeName);
    this.#pods.set(nodeName, [...this.on(nodeName), pod]);
  }

  delete(key: string): void {
    const nodeName = this.#nodeOf.get(key);
    if (nodeName === undefined) return;
    this.#nodeOf.delete(key);
    const left = this.on(nodeName).filter((pod) => pod.key !== key);
    if (left.length === 0) this.#pods.delete(nodeName);
    else this.#pods.set(nodeName, left);
  }

  /** The very same list until a promise for this node changes. */
  on(nodeName: string): readonly PodInfo[] {
    return this.#pods.get(nodeName) ?? NONE;
  }
}
