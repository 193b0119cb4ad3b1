import type { ComponentChildren } from 'preact';
import { useEffect, useId, useRef } from 'preact/hooks';

export type Tone = 'good' | 'warn' | 'bad' | 'idle';

/** A state in words, with a coloured dot. */
export function State({ tone, children }: { tone: Tone; children: ComponentChildren }) {
  return <span class={`state ${tone}`}>{children}</span>;
}

/** The heading of a page. It names the tab and takes the focus, so that a screen reader says where a link has led. */
export function Heading({ text, tone }: { text: string; tone?: Tone }) {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => void (document.title = `${text} · Bramble`), [text]);
  useEffect(() => {
    scrollTo(0, 0);
    heading.current?.focus({ preventScroll: true });
  }, []);
  return (
    <h1 ref={heading} tabIndex={-1} class={tone && `verdict ${tone}`}>
      {text}
    </h1>
  );
}

export function Section(props: { title: string; aside?: ComponentChildren; children: ComponentChildren }) {
  const id = useId();
  return (
    <section aria-labelledby={id}>
      <div class="section-head">
        <h2 id={id}>{props.title}</h2>
        {props.aside}
      </div>
      {props.children}
    </section>
  );
}

/** A table. On a phone each row is a block of its own. */
export function Table({ label, headings, rows }: { label: string; headings: string[]; rows: ComponentChildren[][] }) {
  return (
    <div class="card scrolls" tabIndex={0} role="group" aria-label={label}>
      <table>
        <thead>
          <tr>
            {headings.map((heading) => (
              <th scope="col">{heading}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr>
              {row.map((cell, column) => (
                <td data-heading={headings[column]}>{cell}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function Failure({ text }: { text: string | undefined }) {
  return text ? (
    <p class="notice bad" role="alert">
      {text}
    </p>
  ) : null;
}

/** A step to take. A command at its end is set as code. */
export function Step({ text }: { text: string }) {
  const [, words = text, command] = /^(.*?(?:^|: ))((?:kubectl|bramble|journalctl|sudo) .*)$/s.exec(text) ?? [];
  return (
    <p class="step">
      {capitalized(words)}
      {command && <code>{command}</code>}
    </p>
  );
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

export function BoardLink({ name }: { name: string }) {
  return <a href={`#/board/${name}`}>{name}</a>;
}

/** The berry of the tab's icon. */
export function Logo() {
  return <img class="logo" alt="" src={document.querySelector<HTMLLinkElement>('link[rel=icon]')?.href} />;
}
