import { render } from 'preact';
import { useState } from 'preact/hooks';
import { isReason } from '../../api/status.ts';
import type { Visitor } from '../messages.ts';
import { call, keptKey, rest, sentenceOf } from './data/api.ts';
import { useWork } from './data/hooks.ts';
import { signInFromAddress } from './data/sign-in.ts';
import { Frame } from './views/frame.tsx';
import { SignInPage } from './views/sign-in-page.tsx';

const RETRY_MS = 2000;

type State =
  | { readonly is: 'asking' | 'signed out'; readonly why: string }
  | { readonly is: 'signed in'; readonly visitor: Visitor };

/** Finds out who looks, and shows the shelf or the way in. */
function Page() {
  const [state, setState] = useState<State>({ is: 'asking', why: '' });
  const [round, setRound] = useState(0);
  useWork(
    async (signal) => {
      setState({ is: 'asking', why: '' });
      const again = (): void => setRound(round + 1);
      addEventListener('hashchange', () => location.hash.startsWith('#link=') && again(), { signal });
      // A browser that is signed in stays so when it is given a used link.
      const why = await signInFromAddress().then(() => '', sentenceOf);
      while (!signal.aborted) {
        if (keptKey() === '') return setState({ is: 'signed out', why });
        try {
          return setState({ is: 'signed in', visitor: await call<Visitor>('/page/session') });
        } catch (error) {
          if (isReason(error, 'Unauthorized')) return setState({ is: 'signed out', why: why || sentenceOf(error) });
          setState({ is: 'asking', why: "The cluster's API does not answer. Still trying…" });
        }
        await rest(RETRY_MS, signal);
      }
    },
    [round],
  );
  if (state.is === 'signed in')
    return <Frame visitor={state.visitor} onSignedOut={(why) => setState({ is: 'signed out', why })} />;
  if (state.is === 'signed out') return <SignInPage why={state.why} onSignedIn={() => setRound(round + 1)} />;
  return (
    <main class="door">
      <h1 class="unseen">Bramble</h1>
      <p role="status">{state.why}</p>
    </main>
  );
}

render(<Page />, document.getElementById('page') ?? document.body);
