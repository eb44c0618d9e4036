import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { STACKED } from '../../../test/fixtures/runs/found-topology.ts';
import { FakeHost } from '../../../test/support/hosts/fake-host.ts';
import { workbench } from '../../../test/support/hosts/stubbed-programs.ts';
import { readHealthCheckLines } from './log-reader.ts';
import { CONTAINER_STARTED, type TimedLine } from './states.ts';

const YEAR = new Date().getUTCFullYear();
const AT = `${YEAR}-03-04T05:06:07.000Z`;
const UP = 'VRRP_Script(api) succeeded';
const DOWN = '[WARNING]  (7) : Server pool/a is DOWN';
const POD = 'pods/kube-system_haproxy-cp-1_1f/haproxy/0.log';

/** @param files the files in /var/log, and as "journal" what journalctl prints */
async function read(
  program: 'keepalived' | 'haproxy',
  files: Record<string, string>,
): Promise<readonly TimedLine[]> {
  const bench = workbench();
  const { folder } = bench;
  bench.program('journalctl', `cat ${folder}/journal`);
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), `${text}\n`);
  }
  const host = new FakeHost('cp-1').when('nice sh -c', ({ argv: [nice = '', ...words] }) => {
    const own = words.map((word) => word.replaceAll('/var/log', folder));
    const env = { PATH: `${folder}:/usr/bin:/bin`, TZ: 'IST-5:30' };
    return { stdout: spawnSync(nice, own, { env, encoding: 'utf8' }).stdout };
  });
  const topology = { ...STACKED, cluster: { ...STACKED.cluster, components: [] } };
  return (await readHealthCheckLines(host, topology, [program], 10_000)).get(program) ?? [];
}

test.each([
  ['the journal', { journal: `${Date.parse(AT) / 1000}.0 cp-1 Keepalived_vrrp[7]: ${UP}` }],
  ['a file of rsyslog', { 'keepalived.log': `${AT} cp-1 Keepalived_vrrp[7]: ${UP}` }],
  ['a traditional file', { 'keepalived.log': `Mar  4 10:36:07 cp-1 Keepalived_vrrp[7]: ${UP}` }],
  ['a container', { 'pods/kube-system_keepalived-cp-1_1f/vrrp/0.log': `${AT} stderr F ${UP}` }],
])('keepalived logs to %s', async (_, files) => {
  expect((await read('keepalived', files)).at(-1)).toEqual({ atMs: Date.parse(AT), text: UP });
});

test('errors that are repeated at every interval do not crowd out the other lines', async () => {
  const errors = "2.0 cp-1 Keepalived_vrrp[8]: Error exec-ing command '/check'\n".repeat(5_000);
  const lines = await read('keepalived', { journal: `1.0 cp-1 Keepalived_vrrp[7]: ${UP}\n${errors}` });
  expect([lines[0]?.text, lines.length]).toEqual([UP, 21]);
});

test("the first line of a container's log is its start, unless the log was rotated", async () => {
  const files = { [POD]: `${AT} stderr F ${DOWN}` };
  const texts = async (more = {}): Promise<string[]> =>
    (await read('haproxy', { ...files, ...more })).map(({ text }) => text);
  expect(await texts()).toEqual([CONTAINER_STARTED, DOWN]);
  expect(await texts({ [`${POD}.20270304-050000`]: '' })).toEqual([DOWN]);
});
