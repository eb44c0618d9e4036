import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, onTestFinished, test, vi } from 'vitest';
import { STACKED } from '../../test/fixtures/runs/found-topology.ts';
import { goodRun } from '../../test/fixtures/runs/good-run.ts';
import { workbench } from '../../test/support/hosts/stubbed-programs.ts';
import { pasteableCommand } from '../hosts/host.ts';
import type { Description } from '../domain/description.ts';
import { buildPageAssets } from '../report/page-assets.ts';
import { buildReportFromJournal, writeReports } from '../report/reports.ts';
import type { JournalEvent } from './events.ts';
import { secretMaskingReplacer } from './journal-mask.ts';
import { openJournal, readEvents } from './journal.ts';

/** No pattern could recognise the secrets in these commands. */
const POWER = { off: "./pdu 'canary 1' off", on: './pdu canary-2 \\\n  on' };
const CLUSTER: Description = {
  ...STACKED,
  hosts: STACKED.hosts.map((host) => ({
    ...host,
    power: POWER,
    ssh: { proxyCommand: 'gate canary-3 %h %p', passwordFrom: 'LAB' },
  })),
  upgrade: { to: 'v1.34.3', kubeadm: 'get canary-4', kubelet: 'get canary-5', flags: '--x=canary-6' },
};
const ERRORS = [
  ...Object.values(POWER).flatMap((line) => [line, pasteableCommand(['sh', '-c', line])]),
  'ssh -o "ProxyCommand=gate canary-3 10.0.0.1 22"',
  'rejected canary-of-ssh',
].join('\n');

test('no file of a run has a secret of its cluster, its command line or its errors', async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('LAB', 'canary-of-ssh').stubEnv('SHOP_TOKEN', 'canary-of-shop');
  const { folder } = workbench();
  const journal = openJournal(join(folder, 'journal.jsonl'));
  const command =
    "holdfast run --probe 'a=exec:curl -u me:canary-7 https://a' --probe b=https://b/canary-of-shop";
  for (const event of goodRun()) {
    if (event.type === 'run.started') journal.append({ ...event, command, topology: CLUSTER });
    else if (event.type === 'lab.ready')
      journal.append({ ...event, descriptor: { ...event.descriptor, topology: CLUSTER } });
    else journal.append(event.type === 'scenario.finished' ? { ...event, error: ERRORS } : event);
  }
  journal.close();
  const report = buildReportFromJournal(join(folder, 'journal.jsonl'));
  const { paths } = writeReports(folder, report, await buildPageAssets());
  expect(paths.length).toBeGreaterThan(4);
  for (const path of [...paths, join(folder, 'journal.jsonl')])
    expect(readFileSync(path, 'utf8').match(/.{0,40}canary/g), path).toBeNull();
  expect(report.topology.hosts[0]?.power, 'judging needs to know that it exists').toBeDefined();
  expect(report.result.run.command).toContain('curl -u me:*** https://a');
});

test('another process of the run masks the same, but leaves names as they are', () => {
  const path = join(workbench().folder, 'journal.jsonl');
  const journal = openJournal(path, CLUSTER);
  // It looks like a bootstrap token.
  const target = 'master.0123456789abcdef';
  journal.append({
    type: 'fault.refused',
    atMs: 0,
    kind: 'power-off',
    target,
    reason: `failed: ${POWER.on}`,
  });
  journal.close();
  expect(readEvents(path)).toMatchObject([{ target, reason: 'failed: (not told)' }]);
});

test('the mask changes nothing that real runs observed', () => {
  const folder = new URL('../../test/fixtures/runs/recorded/', import.meta.url).pathname;
  const mask = secretMaskingReplacer();
  for (const file of readdirSync(folder).filter((name) =>
    /kube-vip-failures.*gz|blind-check.*gz/.test(name),
  )) {
    const lines = gunzipSync(readFileSync(join(folder, file)))
      .toString()
      .trimEnd()
      .split('\n');
    const changed = lines.filter((line) => {
      const event = JSON.parse(line) as JournalEvent;
      const hasCluster = event.type === 'run.started' || event.type === 'lab.ready';
      return !hasCluster && JSON.stringify(event, mask) !== JSON.stringify(event);
    });
    expect(changed, file).toEqual([]);
  }
});
