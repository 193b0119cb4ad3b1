import { call } from '../data/api.ts';
import { useAnswer } from '../data/hooks.ts';
import { Failure, Heading } from './parts.tsx';
import { Trust } from './sign-in-page.tsx';

/** A QR code that signs another device of the same person in. */
export function PhonePage() {
  const { value, failure } = useAnswer(async () => {
    const { qrModules } = await import('../../qr-modules.ts');
    const link = `${location.origin}/#link=${await call<string>('/page/link', { method: 'POST' })}`;
    return { link, rows: qrModules(link) };
  }, []);
  const size = value?.rows.length;
  const path = value?.rows.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : ''))).join('');
  return (
    <div class="door">
      <Heading text="Take the shelf along" />
      <Failure text={failure} />
      <div class="card pad stack">
        <p>Scan this with your phone to sign it in as you. The code works once, within ten minutes.</p>
        {value && (
          <svg class="qr" role="img" aria-label="QR code of the link below" viewBox={`0 0 ${size} ${size}`}>
            <path d={path} />
          </svg>
        )}
        {value && <code class="block">{value.link}</code>}
        <p class="faint">
          For people who should only look: <code>bramble page share family</code>
        </p>
      </div>
      <Trust />
    </div>
  );
}
