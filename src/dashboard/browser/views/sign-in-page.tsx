import { useState } from 'preact/hooks';
import type { About } from '../../messages.ts';
import { call, sentenceOf } from '../data/api.ts';
import { useAnswer } from '../data/hooks.ts';
import { beginOidc, signIn } from '../data/sign-in.ts';
import { Failure, Heading, Logo, Section } from './parts.tsx';

export function SignInPage({ why, onSignedIn }: { why: string; onSignedIn: () => void }) {
  const [failure, setFailure] = useState<string>();
  const about = useAnswer(async () => call<About>('/page/about'), []).value;
  const fail = (error: unknown): void => setFailure(sentenceOf(error));
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const token = new FormData(event.target as HTMLFormElement).get('token') as string;
    signIn({ token: token.trim() }).then(onSignedIn, fail);
  };
  return (
    <main class="door">
      <Logo />
      <Heading text="Sign in to your shelf" />
      <Failure text={failure ?? why} />
      <div class="card pad stack">
        <p>
          Type <code>bramble open</code> on the computer that has your kubeconfig, or open the link that you were given.
        </p>
        {about?.hasOidc && (
          <button class="main" onClick={() => void beginOidc().catch(fail)}>
            Sign in with your home's account
          </button>
        )}
        <form class="row" onSubmit={submit}>
          <label class="grows">
            Or paste a token <input name="token" type="password" autocomplete="off" required />
          </label>
          <button>Sign in</button>
        </form>
      </div>
      <Trust />
    </main>
  );
}

/** The way to the home's certificate. */
export function Trust() {
  const fingerprint = useAnswer(async () => call<About>('/page/about'), []).value?.fingerprint;
  return (
    <Section title="Did your browser warn you?">
      <div class="card pad stack">
        <p>
          Install <a href="/home.crt">your home's certificate</a> once on each device. It ends the warnings here and for
          your apps. First compare its SHA-256 with the one that <code>bramble open</code> prints.
        </p>
        {fingerprint && <code class="block">{fingerprint}</code>}
        <details>
          <summary>How to install it</summary>
          <dl class="facts">
            <dt>iPhone, iPad</dt>
            <dd>Settings, Profile Downloaded; then General, About, Certificate Trust Settings</dd>
            <dt>Android</dt>
            <dd>Settings, search for “CA certificate”</dd>
            <dt>Mac</dt>
            <dd>Open the file; in Keychain Access choose Always Trust</dd>
            <dt>Windows</dt>
            <dd>Open the file, Install, Trusted Root Certification Authorities</dd>
            <dt>Linux</dt>
            <dd>The browser's settings, Certificates, Import</dd>
          </dl>
        </details>
      </div>
    </Section>
  );
}
