import t from 'tap';
import type { RuntimeImage } from '../../../src/host/cri/cri.ts';
import { silentLog } from '../../../src/process/log.ts';
import { ImageGarbage, removableImages } from '../../../src/kubelet/image/image-garbage.ts';
import { createFakeClock } from '../../fake/clock.ts';
import { FakeImages, FakeRuntime } from '../../fake/cri.ts';
import { manualProcesses } from '../../fake/cri-process.ts';

void t.test('removableImages() gives the longest unused first, and none that is needed', (t) => {
  const image = (id: string, isPinned = false): RuntimeImage => ({
    id,
    repoTags: [`example.org/${id}:1`],
    repoDigests: [],
    sizeBytes: 10,
    uid: 0,
    username: '',
    isPinned,
  });
  const seen = new Map([
    ['old', { firstMs: 0, usedMs: 5 }],
    ['older', { firstMs: 0, usedMs: 1 }],
    ['used', { firstMs: 0, usedMs: 9 }],
    ['pinned', { firstMs: 0, usedMs: 0 }],
    ['new', { firstMs: 290_000, usedMs: 0 }],
    ['pause', { firstMs: 0, usedMs: 0 }],
  ]);
  const images = [image('old'), image('older'), image('used'), image('pinned', true), image('new'), image('pause')];
  const removable = removableImages(images, seen, new Set(['used']), 300_000).map(({ id }) => id);
  t.same(removable, ['older', 'old'], 'nor the image of the sandboxes, which no container lists');
  t.end();
});

void t.test(
  'ImageGarbage frees what is needed and no more; an image that cannot be removed holds up nobody',
  async (t) => {
    const clock = createFakeClock();
    const images = new FakeImages('a:1', 'b:1', 'c:1');
    const [stuck] = await images.list();
    const remove = images.remove.bind(images);
    images.remove = async (id) => (id === stuck?.id ? Promise.reject(new Error('damaged')) : remove(id));
    let usedShare = 0.5;
    const garbage = new ImageGarbage({
      runtime: new FakeRuntime(clock, manualProcesses().launch),
      images,
      clock,
      log: silentLog,
      usage: async () => ({ usedShare, totalBytes: 10 << 20 }),
      emit: () => undefined,
    });
    const stop = new AbortController();
    const running = garbage.run(stop.signal);
    await clock.advance(0);
    usedShare = 0.86; // some 0.6 MiB too much, and each image has one
    await clock.advance(300_000);
    t.same(
      (await images.list()).map(({ repoTags }) => repoTags[0]),
      ['a:1', 'c:1'],
    );
    stop.abort();
    await running;
  },
);
