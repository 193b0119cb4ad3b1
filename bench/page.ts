/**
 * The page with 50 boards and 2,000 pods, in Chromium before a real API server: the processor time that the browser's main thread
 * takes to load it, to follow changes, and at rest. Boards beyond the first five have no kubelet.
 */
import { nodes, pods } from '../src/client/resources.ts';
import { until } from '../test/controller/real-cluster.ts';
import { launchChromium, visit } from '../test/dashboard/browser.ts';
import { app, board } from '../test/dashboard/household.ts';
import { startTestShelf } from '../test/dashboard/test-shelf.ts';

const [BOARDS, APPS, REPLICAS, CHANGES] = [50, 200, 10, 10];

const shelf = await startTestShelf();
const browser = await launchChromium();
try {
  const names = Array.from({ length: BOARDS - 5 }, (_, index) => `b${index}`);
  for (const name of names) await shelf.admin.create(nodes, board(name));
  const plans = Array.from({ length: APPS }, (_, index) => ({
    name: `app${index}`,
    on: Array.from({ length: REPLICAS }, (_one, replica) => names[(index * REPLICAS + replica) % names.length] ?? ''),
    ...(index % 4 === 0 ? { tile: {} } : {}),
  })).values();
  const work = async (): Promise<void> => {
    for (const plan of plans) await shelf.put(...app(plan));
  };
  await Promise.all([work(), work(), work(), work()]);
  const link = await shelf.bramble(['open', '--url', shelf.url]);
  const { page } = await visit(browser, shelf.url);
  const tools = await page.context().newCDPSession(page);
  await tools.send('Performance.enable', { timeDomain: 'threadTicks' });
  const measure = async (what: string, times: number, act: () => Promise<unknown>): Promise<void> => {
    const read = async (): Promise<number> => {
      const { metrics } = await tools.send('Performance.getMetrics');
      return metrics.find(({ name }) => name === 'TaskDuration')?.value ?? NaN;
    };
    const before = await read();
    await act();
    console.log(`${what}: ${Math.round((1000 * ((await read()) - before)) / times)} ms`);
  };
  const facts = async (): Promise<string> => page.evaluate("document.querySelector('.hero p')?.textContent ?? ''");
  const shows = async (count: number): Promise<void> => until(async () => (await facts()).includes(`${count} pods`));
  await measure('first view', 1, async () => page.goto(link).then(async () => shows(APPS * REPLICAS)));
  await measure('one change', CHANGES, async () => {
    for (let index = 0; index < CHANGES; index += 1) {
      await shelf.admin.delete(pods, { namespace: 'home', name: `app${index}-7d9c5b6f4-0` }, { gracePeriodSeconds: 0 });
      await shows(APPS * REPLICAS - index - 1);
    }
  });
  await measure('one second at rest', 10, async () => page.waitForTimeout(10_000));
  await measure('a forecast', 1, async () => {
    await page.goto(`${shelf.url}/#/board/b0`);
    await page.locator('.forecast li').first().waitFor();
  });
} finally {
  await browser.close();
  await shelf.close();
}
