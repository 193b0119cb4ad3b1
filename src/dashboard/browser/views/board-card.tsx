import { conditionOf } from '../../../api/condition.ts';
import type { Node } from '../../../api/objects.ts';
import { isServing } from '../../../shelf/status/apps.ts';
import type { BoardStatus } from '../../../shelf/status/shelf-status.ts';
import { SHARES } from '../../messages.ts';
import type { View } from '../data/view.ts';
import { BoardPicture } from './board-picture.tsx';
import { State, type Tone } from './parts.tsx';
import { counted } from './words.ts';

const DOTS_MAX = 22;
/** A Pi slows down at 80 °C and more so at 85. */
const HEAT_MAX = 85;

export function BoardCard({ board, view, isAlone }: { board: BoardStatus; view: View; isAlone?: boolean }) {
  const { name, isReady, temperatureCelsius: heat } = board;
  const node = view.shelf.nodes.find(({ metadata }) => metadata?.name === name);
  const share = (metric: string) => view.shelf.metrics.get(name)?.get(metric);
  const [tone, state] = stateOf(board, node, view);
  const isOn = isReady && view.away?.board !== name;
  const pods = view.apps.flatMap((app) =>
    app.pods.filter(({ spec }) => spec?.nodeName === name).map((pod) => ({ app, pod })),
  );
  const held = view.status.addresses.filter((one) => one.board === name);
  return (
    <div class={`card board ${isOn ? 'on' : 'off'}`} data-board={name}>
      <div class="board-head">
        <BoardPicture />
        <div>
          {!isAlone && (
            <h3>
              <a href={`#/board/${name}`}>{name}</a>
            </h3>
          )}
          <State tone={tone}>{state}</State>
        </div>
      </div>
      <p class="faint small">
        {board.role === 'control' ? 'Control' : 'Worker'} · {board.address}
      </p>
      <dl class="meters">
        <Meter label="Heat" share={heat === null ? undefined : heat / HEAT_MAX} text={`${Math.round(heat ?? 0)} °C`} />
        <Meter label="Load" share={share(SHARES.load)} />
        <Meter label="Memory" share={share(SHARES.memory)} />
        <Meter label="Disk" share={share(SHARES.disk)} />
      </dl>
      <p class="row small">
        <Sign node={isOn ? node : undefined} types={['UnderVoltage']} words={['Power', 'good', 'weak']} />
        <Sign
          node={isOn ? node : undefined}
          types={['StorageWorn', 'ReadonlyFilesystem']}
          words={['Card', 'good', 'failing']}
        />
      </p>
      <p class="pods small">
        <span>{counted(pods.length, 'pod')}</span>
        {pods.slice(0, DOTS_MAX).map(({ app, pod }) => (
          <i class={isServing(pod, view.lost) ? '' : 'hollow'} style={view.dotOf(app)} title={pod.metadata?.name} />
        ))}
      </p>
      <ul class="chips" aria-label={`Held by ${name}`}>
        {board.store === 'leader' && <li>Store leader</li>}
        {held.map(({ address, use }) => (
          <li title={use}>{address === 'floating' ? 'Floating address' : address}</li>
        ))}
      </ul>
      {!isAlone && isReady && (
        <a class="foot small" href={`#/board/${name}`}>
          What if I pull this plug?<span class="unseen"> ({name})</span>
        </a>
      )}
    </div>
  );
}

function stateOf({ name, isReady }: BoardStatus, node: Node | undefined, { away, status }: View): [Tone, string] {
  if (away?.board === name) return ['bad', 'No answer'];
  if (!isReady) return ['bad', conditionOf(node ?? {}, 'Ready')?.status === 'False' ? 'Not ready' : 'No answer'];
  return status.problems.some(({ about }) => about === `board ${name}`)
    ? ['warn', 'Needs a look']
    : ['good', 'Running'];
}

/** @param share from 0 to 1; undefined where the board does not say */
function Meter({ label, share, text }: { label: string; share: number | undefined; text?: string }) {
  const percent = Math.round(100 * (share ?? 0));
  return (
    <div>
      <dt>{label}</dt>
      <dd>
        <span class={`bar ${percent >= 92 ? 'bad' : percent >= 80 ? 'warn' : ''}`}>
          <span style={{ width: `${percent}%` }} />
        </span>
        <span>{share === undefined ? '–' : (text ?? `${percent} %`)}</span>
      </dd>
    </div>
  );
}

/** Conditions of the Node in a word; nothing is claimed where the board has no sensor. */
function Sign({
  node = {},
  types,
  words,
}: {
  node?: Pick<Node, 'status'>;
  types: string[];
  words: [string, string, string];
}) {
  const [subject, fine, wrong] = words;
  const said = types.flatMap((type) => conditionOf(node, type)?.status ?? []);
  const [tone, word]: [Tone, string] = said.includes('True')
    ? ['bad', wrong]
    : said.length > 0
      ? ['good', fine]
      : ['idle', '–'];
  return (
    <State tone={tone}>
      {subject} {word}
    </State>
  );
}
