import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { type App, isServing } from '../../../shelf/status/apps.ts';
import { lines, rest, sentenceOf } from '../data/api.ts';
import { useMay, useReading, useWork } from '../data/hooks.ts';
import type { View } from '../data/view.ts';
import { Terminal } from '../terminal/terminal.tsx';
import { Section } from './parts.tsx';

const LINES_FIRST = 200;
const LINES_MAX = 2000;
const LINE_LENGTH_MAX = 4000;
const AGAIN_MS = 3000;
const SHELL = ['sh', '-c', 'export TERM=xterm-256color; command -v bash >/dev/null && exec bash; exec sh'];
// oxlint-disable-next-line no-control-regex -- a terminal's colours are taken out
const COLOURS = /\u001b\[[\d;]*[A-Za-z]/g;

/** The log of one of the app's containers, and a terminal in it. */
export function Inside({ app, view }: { app: App; view: View }) {
  const { namespace } = app;
  const pods = app.pods.toSorted((a, b) => Number(isServing(b, view.lost)) - Number(isServing(a, view.lost)));
  const choices = pods.flatMap(({ metadata, spec }) =>
    [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].map(({ name }) => `${metadata?.name} / ${name}`),
  );
  const [wish, setWish] = useState(choices[0]);
  const [terminalPath, setTerminalPath] = useState('');
  const chosen = choices.find((one) => one === wish) ?? choices[0];
  useLayoutEffect(() => setWish(chosen), [chosen]);
  const [name, container] = chosen?.split(' / ') ?? [];
  const mayRead = useMay('get', 'pods/log', { namespace });
  const mayType = useMay('create', 'pods/exec', { namespace });
  if (chosen === undefined || !(mayRead || mayType)) return null;
  const path = (subresource: string): string =>
    `/api/v1/namespaces/${namespace}/pods/${name}/${subresource}?container=${container}`;
  const exec = `${path('exec')}&stdin=1&stdout=1&tty=1&${new URLSearchParams(SHELL.map((word) => ['command', word]))}`;
  const isOpen = terminalPath === exec;
  const controls = (
    <div class="row">
      {choices.length > 1 && (
        <select aria-label="Pod and container" value={chosen} onChange={(event) => setWish(event.currentTarget.value)}>
          {choices.toSorted().map((one) => (
            <option key={one}>{one}</option>
          ))}
        </select>
      )}
      {mayType && (
        <button onClick={() => setTerminalPath(isOpen ? '' : exec)}>
          {isOpen ? 'Close terminal' : 'Open terminal'}
        </button>
      )}
    </div>
  );
  return (
    <Section title={isOpen || !mayRead ? 'Terminal' : 'Log'} aside={controls}>
      {isOpen ? (
        <Terminal path={exec} refusal="No terminal: the container does not run." />
      ) : (
        mayRead && <Log key={chosen} path={path('log')} />
      )}
    </Section>
  );
}

/** Follows a log, also into the container's next life. It stays at the end unless the reader has scrolled up. */
function Log({ path }: { path: string }) {
  const [shown, setShown] = useState<readonly string[]>([]);
  const box = useRef<HTMLPreElement>(null);
  const isAtEnd = useRef(true);
  const isHidden = useReading(document, 'visibilitychange', () => document.hidden);
  useWork(
    async (signal) => {
      if (isHidden) return;
      for (; !signal.aborted; await rest(AGAIN_MS, signal)) {
        let all: readonly string[] = [];
        try {
          for await (const batch of lines(`${path}&follow=1&tailLines=${LINES_FIRST}`, signal)) {
            const plain = batch.slice(-LINES_MAX).map((line) => line.slice(0, LINE_LENGTH_MAX).replaceAll(COLOURS, ''));
            setShown((all = [...all, ...plain].slice(-LINES_MAX)));
          }
        } catch (error) {
          if (!signal.aborted) setShown((before) => (before.length > 1 ? before : [sentenceOf(error)]));
        }
      }
    },
    [isHidden],
  );
  useLayoutEffect(() => {
    if (isAtEnd.current) box.current?.scrollTo(0, box.current.scrollHeight);
  }, [shown]);
  const onScroll = ({ currentTarget: pre }: { currentTarget: HTMLElement }): void => {
    isAtEnd.current = pre.scrollHeight - pre.scrollTop - pre.clientHeight < 24;
  };
  return (
    <pre
      ref={box}
      class="screen log"
      tabIndex={0}
      role="log"
      aria-live="off"
      aria-label="Lines of the log"
      onScroll={onScroll}
    >
      {shown.join('\n') || 'Nothing yet.'}
    </pre>
  );
}
