import { useEffect, useMemo, useState } from 'preact/hooks';
import type { KubeObject } from '../../../api/objects.ts';
import { call, sentenceOf } from './api.ts';
import { WatchedList } from './watched-list.ts';

/** Runs work until the view goes or one of `inputs` changes. */
export function useWork(work: (signal: AbortSignal) => Promise<unknown>, inputs: readonly unknown[]): void {
  useEffect(() => {
    const stop = new AbortController();
    void work(stop.signal);
    return () => stop.abort();
  }, inputs);
}

/** The result of a request, or its failure as a sentence; neither while the first is under way. */
export function useAnswer<T>(ask: () => Promise<T>, inputs: readonly unknown[]): { value?: T; failure?: string } {
  const [answer, setAnswer] = useState({});
  useWork(async (signal) => {
    const next = await ask().then(
      (value) => ({ value }),
      (error: unknown) => ({ failure: sentenceOf(error) }),
    );
    if (!signal.aborted) setAnswer(next);
  }, inputs);
  return answer;
}

/** Whether RBAC allows it; false until that is known. @param what `pods/log` */
export function useMay(
  verb: string,
  what: string,
  where: { namespace?: string; name?: string; group?: string },
): boolean {
  const [resource, subresource] = what.split('/');
  const body = { spec: { resourceAttributes: { verb, resource, subresource, ...where } } };
  const path = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
  const ask = async () => call<{ status: { allowed: boolean } }>(path, { method: 'POST', body });
  return useAnswer(ask, [JSON.stringify(body)]).value?.status.allowed === true;
}

/** A collection, watched while the view is there. */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller knows what the path lists
export function useList<T extends KubeObject>(path: string): readonly T[] {
  const [, setChanges] = useState(0);
  const list = useMemo(() => new WatchedList<T>(path, () => setChanges((count) => count + 1)), [path]);
  useWork(async (signal) => list.run(signal), [list]);
  return list.items;
}

/** A value of the browser, read again at each event of that name. */
export function useReading<T>(target: EventTarget, event: string, read: () => T): T {
  const [value, setValue] = useState(read);
  useEffect(() => {
    const update = (): void => setValue(read());
    target.addEventListener(event, update);
    update();
    return () => target.removeEventListener(event, update);
  }, []);
  return value;
}
