import { execFileSync } from 'node:child_process';
import t from 'tap';
import { commandLine } from '../../src/cli/command-line.ts';
import { completionScript } from '../../src/cli/completion-command.ts';
import { readable } from '../../src/cli/logs-commands.ts';

void t.test('bash completes commands, subcommands and flags, and leaves the rest to file names', (t) => {
  const script = completionScript(commandLine());
  const complete = (line: string): string => {
    const ask = `${script}\nCOMP_WORDS=(bramble "$@"); COMP_CWORD=$#; _bramble; echo "\${COMPREPLY[*]}"`;
    return execFileSync('bash', ['-c', ask, 'bash', ...line.split(' ')], { encoding: 'utf8' }).trim();
  };
  t.equal(complete('upg'), 'upgrade');
  t.equal(complete('board shut'), 'shutdown');
  t.equal(complete('upgrade release.tar.gz --ba'), '--back');
  t.equal(complete('completion '), 'bash zsh');
  t.equal(complete('upgrade '), '');
  t.end();
});

void t.test("a part's JSON becomes a line that a person reads", (t) => {
  const json = '{"level":"warn","time":1,"part":"proxy","tookMs":12,"msg":"rules were lost"}';
  t.equal(
    readable(`2026-01-01T10:00:00+00:00 bramble[7]: ${json}`),
    '2026-01-01T10:00:00+00:00 warn  proxy: rules were lost tookMs=12',
  );
  t.equal(
    readable('2026-01-01T10:00:00+00:00 systemd[1]: Started {it}'),
    '2026-01-01T10:00:00+00:00 systemd[1]: Started {it}',
  );
  t.end();
});
