import t from 'tap';
import type { Pod } from '../../../src/api/objects.ts';
import { ImagePuller } from '../../../src/kubelet/image/image-puller.ts';
import { runPullAhead } from '../../../src/kubelet/image/pull-ahead.ts';
import { fromRegistry } from '../../../src/kubelet/image/pull-route.ts';
import { silentLog as log } from '../../../src/process/log.ts';
import { createFakeClock } from '../../fake/clock.ts';
import { FakeImages } from '../../fake/cri.ts';
import { containerOf, podOf } from '../runtime-state.ts';

const NAME = 'home.example/app:latest';
const DIGEST = `home.example/app@sha256:${'a'.repeat(64)}`;
const NO_ROUTE =
  'failed to do request: Head "https://home.example/v2/app/manifests/latest": dial tcp: lookup home.example: no such host';

interface Case {
  readonly present: readonly string[];
  /** The runtime's error; without one the pull takes 20 s. */
  readonly error?: string;
  readonly standby?: string;
  /** The digest that other boards have; `gone` if none gives it. */
  readonly elsewhere?: string;
  readonly ran?: string;
  readonly answers?: boolean;
}

/** The name of the image that would start and after how many seconds, or the reason why none does. */
async function outcome({ present, error, standby, elsewhere, ran, answers = false }: Case): Promise<string> {
  const [images, clock] = [new FakeImages(...present), createFakeClock()];
  const { signal } = new AbortController();
  images.onPull = async (image) => {
    if (image !== DIGEST)
      await (error === undefined ? clock.sleepMs(20_000, signal) : Promise.reject(new Error(error)));
  };
  const fallback = {
    standby: () => new Map(standby === undefined ? [] : [[NAME, standby]]),
    elsewhere: () => elsewhere,
    registryAnswers: async () => answers,
  };
  const puller = new ImagePuller({ images, clock, events: { emit: () => undefined }, fallback });
  const status = {
    containerStatuses: [{ name: 'main', image: NAME, imageID: ran ?? '', ready: false, restartCount: 0 }],
  };
  const pod: Pod = { ...podOf({}), status };
  const result = puller.ensure(pod, containerOf('main', { image: NAME }), [], undefined, signal).then(
    ({ image }) => `${image?.repoTags[0]} after ${clock.monotonicMs() / 1000} s`,
    (failure: { reason: string }) => failure.reason,
  );
  await clock.advance(30_000);
  return result;
}

void t.test(
  'Always falls back to the image that ran when the registry is out of reach, never on a refusal',
  async (t) => {
    for (const error of [
      NO_ROUTE,
      'unexpected status: 429 Too Many Requests',
      'unexpected status: 503 Service Unavailable',
    ])
      t.equal(await outcome({ present: [NAME], error }), `${NAME} after 0 s`, error);
    for (const error of [
      '401 Unauthorized',
      '403 Forbidden',
      `${NAME}: not found`,
      `${NO_ROUTE}; 404 Not Found`,
      'no space left',
    ])
      t.equal(await outcome({ present: [NAME], error }), 'ErrImagePull', error);
    t.equal(await outcome({ present: [NAME] }), `${NAME} after 3 s`, 'a registry that is silent');
    t.equal(await outcome({ present: [NAME], answers: true }), `${NAME} after 20 s`, 'a large download is waited for');
    t.equal(await outcome({ present: [NAME, DIGEST], error: NO_ROUTE, ran: DIGEST }), `${DIGEST} after 0 s`);
    t.equal(await outcome({ present: [DIGEST], error: NO_ROUTE, standby: DIGEST }), `${DIGEST} after 0 s`);
    t.equal(
      await outcome({ present: [], error: NO_ROUTE, elsewhere: DIGEST }),
      `${DIGEST} after 0 s`,
      'from other boards',
    );
    t.equal(await outcome({ present: [], error: NO_ROUTE, elsewhere: 'gone' }), 'ErrImagePull');
    t.equal(await outcome({ present: [], error: '401 Unauthorized', elsewhere: DIGEST }), 'ErrImagePull');
    t.equal(
      await outcome({ present: [NAME], error: NO_ROUTE, standby: DIGEST }),
      'ErrImagePull',
      'the tag here is older',
    );
  },
);

void t.test('a board pulls ahead what it lacks, while it has room, and spares a registry that fails', async (t) => {
  const [images, clock, stop] = [new FakeImages('there'), createFakeClock(), new AbortController()];
  images.onPull = (image) => (image === 'broken' ? Promise.reject(new Error('401')) : undefined);
  let usedShare = 0.75;
  const standby = () => new Map(['there', 'broken', 'new'].map((name) => [name, name]));
  const running = runPullAhead(
    { images, route: fromRegistry, standby, usedShare: async () => usedShare, clock, log },
    stop.signal,
  );
  await clock.advance(300_000);
  t.same(images.pulls, []);
  usedShare = 0.5;
  await clock.advance(120_000);
  t.same(images.pulls, ['broken', 'new', 'broken']);
  await clock.advance(3_480_000);
  t.same(images.pulls, ['broken', 'new', 'broken', 'broken', 'broken']);
  stop.abort();
  await running;
});
