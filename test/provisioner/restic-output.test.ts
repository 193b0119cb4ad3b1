import t from 'tap';
import { isMissingRepository, lastWords, unreadableFiles } from '../../src/provisioner/restic-output.ts';

const ASKS = '\nIs there a repository at the following location?\nrest:https://ada:secret@nas/home_data\n';

void t.test('isMissingRepository() takes no refusal and no silence for an empty place', (t) => {
  const cases: readonly [code: number, why: string, isMissing: boolean][] = [
    [1, 'stat /mnt/nas/home_data/config: no such file or directory', true],
    [1, '<config/> does not exist', true],
    [1, 'Stat: The specified key does not exist.', true],
    [10, 'whatever a later restic says', true],
    [1, 'unexpected HTTP response (401): 401 Unauthorized', false],
    [1, 'unexpected HTTP response (503): 503 Service Unavailable', false],
    [1, 'Head "https://nas/config": dial tcp 10.0.0.1:443: connect: connection refused', false],
    [1, 'Stat: The AWS Access Key Id you provided does not exist in our records.', false],
  ];
  for (const [code, why, isMissing] of cases)
    t.equal(
      isMissingRepository({ code, stdout: '', stderr: `Fatal: unable to open config file: ${why}${ASKS}` }),
      isMissing,
      why,
    );
  const stderr = 'Stat(<config/>) returned error, retrying after 19s: Stat: NoSuchBucket\nThe operation was aborted';
  t.ok(isMissingRepository({ code: 137, stdout: '', stderr }), 'restic 0.18 without a bucket');
  t.end();
});

void t.test('unreadableFiles() leaves out files that were deleted during the copy', (t) => {
  const lines = [
    { message_type: 'error', error: { Op: 'lstat', Path: '/d/journal', Err: 2 }, item: '/d/journal' },
    { message_type: 'error', error: { Op: 'read', Path: '/d/rotten', Err: 5 }, item: '/d/rotten' },
    { message_type: 'error', error: { message: 'open /d/tmp: no such file or directory' }, item: '/d/tmp' },
  ];
  t.same(unreadableFiles(lines.map((line) => JSON.stringify(line)).join('\n')), ['/d/rotten']);
  t.end();
});

void t.test('lastWords() has neither JSON nor the password of a URL', (t) => {
  const stderr = JSON.stringify({ message_type: 'exit_error', code: 1, message: `Fatal: it refuses${ASKS}` });
  t.equal(lastWords({ code: 1, stdout: '', stderr }), 'Fatal: it refuses; rest:https://nas/home_data');
  t.end();
});
