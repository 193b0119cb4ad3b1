import axe from 'axe-core';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';

/** A browser of its own, as far as cookies and storage go, with the faults that it has met. */
export interface Visit {
  readonly page: Page;
  /** Errors of scripts, and refusals by the content security policy. */
  readonly faults: string[];
}

/** Debian's Chromium. It resolves no name, so it reaches no host but the addresses that a test gives it. */
export async function launchChromium(...addresses: string[]): Promise<Browser> {
  const rules = ['MAP * ~NOTFOUND', ...['127.0.0.1', ...addresses].map((address) => `EXCLUDE ${address}`)];
  const args = [`--host-resolver-rules=${rules.join(',')}`, '--no-proxy-server', '--disable-gpu'];
  return chromium.launch({ executablePath: '/usr/bin/chromium', args });
}

export async function visit(browser: Browser, url: string, options: BrowserContextOptions = {}): Promise<Visit> {
  const context = await browser.newContext({ ignoreHTTPSErrors: true, reducedMotion: 'reduce', ...options });
  context.setDefaultTimeout(60_000);
  const page = await context.newPage();
  const faults: string[] = [];
  page.on('pageerror', (error) => faults.push(String(error)));
  page.on('console', (message) => {
    if (/Content Security Policy|Trusted/.test(message.text())) faults.push(message.text());
  });
  await page.goto(url);
  return { page, faults };
}

/** Everything that axe-core finds, and a page that is wider than its window. */
export async function barriersOf(page: Page): Promise<string[]> {
  if (await page.evaluate('typeof axe === "undefined"')) await page.evaluate(axe.source);
  const { violations } = await page.evaluate<axe.AxeResults>(
    'axe.run({ preload: false, resultTypes: ["violations"] })',
  );
  const isTooWide = await page.evaluate('document.documentElement.scrollWidth > innerWidth');
  const found = violations.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html.slice(0, 160)}`));
  return isTooWide ? [...found, 'the page scrolls sideways'] : found;
}

/** Types a sum into the open terminal, and waits for the shell's result. */
export async function typeIntoTerminal(page: Page): Promise<void> {
  await page.locator('.xterm-rows', { hasText: /[#$]/ }).waitFor();
  await page.keyboard.type('echo sum=$((6*7))\n');
  await page.locator('.xterm-rows', { hasText: 'sum=42' }).waitFor();
}
