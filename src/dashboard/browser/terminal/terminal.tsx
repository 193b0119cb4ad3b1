import { useRef, useState } from 'preact/hooks';
import { useWork } from '../data/hooks.ts';

/** A terminal on a stream of the API. Its library is loaded now. @param refusal shown when the stream does not open */
export function Terminal({ path, refusal }: { path: string; refusal: string }) {
  const box = useRef<HTMLDivElement>(null);
  const [ending, setEnding] = useState('');
  useWork(
    async (signal) => {
      const code = await import('./run-terminal.ts').catch(() => undefined);
      if (code === undefined) setEnding('The terminal could not be loaded. Reload the page.');
      else if (box.current !== null && !signal.aborted)
        setEnding((await code.runTerminal(box.current, path, signal)) ?? refusal);
    },
    [path],
  );
  return (
    <>
      <div class="screen">
        <div ref={box} class="shell" />
      </div>
      <p class="faint small" role="status">
        {ending || 'Shift+Tab leaves the terminal.'}
      </p>
    </>
  );
}
