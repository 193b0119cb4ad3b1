/** Seven store members as processes on loopback, asked by etcdctl: `node test/cli/twin/seven-members.ts`, about a minute. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { exec } from '../../../src/host/exec.ts';
import { debianBin, fetchDebianPrograms } from '../../debian-programs.ts';
import { freePort } from '../../fake/free-port.ts';
import { openTwinCluster } from './twin-cluster.ts';

interface Member {
  readonly name: string;
  readonly url: string;
  readonly peer: string;
  process?: ChildProcess;
}

t.setTimeout(280_000);
if (!existsSync(debianBin('trixie'))) await fetchDebianPrograms();
const cluster = await openTwinCluster();
t.teardown(cluster.close);
const members: Member[] = [];
const address = async (): Promise<string> => `http://127.0.0.1:${await freePort()}`;
for (let i = 0; i < 7; i += 1) members.push({ name: `m${i}`, url: await address(), peer: await address() });

function start(member: Member): void {
  const { name, url, peer } = member;
  member.process = cluster.start(name, 'bramble', [
    'store',
    `--name=${name}`,
    `--data-dir=${cluster.file(name)}`,
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
    `--initial-cluster=${members.map((one) => `${one.name}=${one.peer}`).join(',')}`,
  ]);
}

async function kill({ process: child }: Member): Promise<void> {
  if (child?.kill('SIGKILL') === true) await once(child, 'exit');
}

async function etcdctl({ url }: Member, ...words: string[]): Promise<string> {
  return (await exec([join(debianBin('trixie'), 'etcdctl'), `--endpoints=${url}`, ...words])).stdout.trim();
}

async function patiently(member: Member, ...words: string[]): Promise<string> {
  for (const endMs = Date.now() + 90_000; Date.now() < endMs; await sleep(500)) {
    const answer = await etcdctl(member, ...words).catch(() => undefined);
    if (answer !== undefined) return answer;
  }
  return etcdctl(member, ...words);
}

members.forEach(start);
for (const member of members) await patiently(member, 'put', `/first/${member.name}`, 'yes');
const states = await Promise.all(members.map(async (one) => etcdctl(one, 'endpoint', 'status')));
const leaders = members.filter((_, i) => states[i]?.includes(', true, ') === true);
t.equal(leaders.length, 1, 'one of seven leads');
const order = [...new Set([...leaders, ...members])];
const [lost, last] = [order.slice(0, 4), order.slice(-1)];
for (const member of lost.slice(0, 3)) await kill(member);
for (const member of last)
  t.equal(await patiently(member, 'put', '/second', 'yes'), 'OK', 'four go on without the leader');
for (const member of lost.slice(3)) await kill(member);
for (const member of last) await t.rejects(etcdctl(member, 'get', '/second'), 'three are no majority');
lost.forEach(start);
for (const member of members) {
  const values = await patiently(member, 'get', '--prefix', '/', '--print-value-only');
  t.equal(values.split('\n').length, 8, `${member.name} has every write`);
}
