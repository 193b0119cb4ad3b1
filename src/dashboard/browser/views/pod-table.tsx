import { isDeleting } from '../../../api/object-facts.ts';
import type { Pod } from '../../../api/objects.ts';
import { isServing } from '../../../shelf/status/apps.ts';
import { spanText } from '../../../shelf/status/ago.ts';
import type { View } from '../data/view.ts';
import { pageOf } from './overview.tsx';
import { BoardLink, State, Table, type Tone } from './parts.tsx';

/** @param linksTo the page that each row leads to */
export function PodTable({ pods, view, linksTo }: { pods: readonly Pod[]; view: View; linksTo: 'app' | 'board' }) {
  const rows = pods.map((pod) => {
    const { namespace, name, creationTimestamp = '' } = pod.metadata ?? {};
    const board = pod.spec?.nodeName;
    const [tone, state] = stateOf(pod, view);
    return [
      linksTo === 'app' ? <a href={pageOf(`pod ${namespace}/${name}`, view)}>{name}</a> : name,
      linksTo === 'app' ? namespace : board ? <BoardLink name={board} /> : '–',
      <State tone={tone}>{state}</State>,
      (pod.status?.containerStatuses ?? []).reduce((sum, { restartCount }) => sum + restartCount, 0),
      spanText(view.shelf.nowMs - Date.parse(creationTimestamp)),
    ];
  });
  const place = linksTo === 'app' ? 'Namespace' : 'Board';
  return <Table label="Pods" headings={['Pod', place, 'State', 'Restarts', 'Age']} rows={rows} />;
}

function stateOf(pod: Pod, { lost }: View): [Tone, string] {
  if (isServing(pod, lost)) return ['good', 'Running'];
  if (lost.has(pod.spec?.nodeName ?? '')) return ['bad', 'Its board is away'];
  if (isDeleting(pod)) return ['idle', 'Ending'];
  if (pod.spec?.nodeName === undefined) return ['warn', 'Waits for a board'];
  const reasons = (pod.status?.containerStatuses ?? []).map(
    ({ state }) => (state?.waiting ?? state?.terminated)?.reason,
  );
  const reason = reasons.find((one) => one !== undefined && one !== 'ContainerCreating' && one !== 'PodInitializing');
  return reason === undefined ? ['warn', pod.status?.phase === 'Running' ? 'Not ready' : 'Starting'] : ['bad', reason];
}
