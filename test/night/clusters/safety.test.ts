// The guard and the lock on the test cluster, degraded as clusters are that people attach. All through the command line.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { activeFaultIdsOn } from '../../../harness/faults/undo/on-host.ts';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import type { JournalEvent } from '../../../harness/record/events.ts';
import { readEvents } from '../../../harness/record/journal.ts';
import { newRunId } from '../../../harness/record/run-folder.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { runScript, withKubeconfig } from '../defects/trial.ts';
import { testImages } from '../../lab/hosts/test-images.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { problemsIn } from '../../support/verdicts.ts';
import { killTree } from '../../support/process-tree.ts';
import { untilFault } from '../../support/clusters/during-fault.ts';
import { NO_RETRIES } from '../../support/clusters/expect-passed.ts';
import { makeForeignCluster } from '../../support/clusters/foreign-cluster.ts';
import { type Ended, type Started, startHoldfast } from '../../support/holdfast-command.ts';

const CLUSTER = ['--cluster', 'foreign'];
const CONSENT = [...CLUSTER, '--yes-break', 'foreign'];
/** holdfast cannot know that this cluster shares its cores. At the usual pace, a booting host starves the others. */
const PACE = ['--interval', '500ms'];
const SOON = { timeout: 180_000, interval: 2_000 };

const folder = keptFolder('guard');
const runId = newRunId(new Date());
const provider = await providerDefinition('containers').open(await testImages());
afterAll(() => provider.destroy(runId));
const { lab, inventory } = await makeForeignCluster({
  provider,
  runId,
  folder,
  progress: silentProgress,
  variant: 'balanced',
}).catch(async (thrown: unknown) => {
  await provider.destroy(runId);
  throw thrown;
});

/** A machine with its own records of clusters. */
function machine(name: string) {
  const reports = join(folder, name, 'reports');
  mkdirSync(reports, { recursive: true });
  const start = (...words: readonly string[]): Started =>
    startHoldfast(join(folder, name, 'state'), ...words);
  return {
    reports,
    holdfast: (...words: readonly string[]): Promise<Ended> => start(...words).ended,
    run: (...words: readonly string[]): Started =>
      start('run', ...words, ...CONSENT, ...PACE, ...NO_RETRIES, '--reports', reports),
    inject: (...words: readonly string[]): Started =>
      start('inject', ...words, ...CONSENT, '--reports', reports),
    journal: (): string => join(reports, 'latest/journal.jsonl'),
    async attach(edit = (text: string): string => text): Promise<void> {
      const path = join(folder, `${name}.yaml`);
      writeFileSync(path, edit(readFileSync(inventory, 'utf8')));
      const { exitCode, stderr } = await start('attach', path).ended;
      expect(exitCode, stderr).toBe(0);
    },
  };
}

const [nightly, engineer] = [machine('nightly'), machine('engineer')];
const on = (host: string, script: string): Promise<void> => runScript(lab, host, script);
const preview = async (fault: string, host: string): Promise<string> =>
  (await nightly.inject(fault, host, '--for', '1s', '--dry-run').ended).stdout;
const untilAllowed = (): Promise<void> =>
  expect.poll(() => preview('power-off', 'cp-a'), SOON).toMatch(/^would inject(?![^]*REFUSED)/m);

function eventsOf<T extends JournalEvent['type']>(
  journal: string,
  type: T,
): Extract<JournalEvent, { type: T }>[] {
  return readEvents(journal).filter(
    (event): event is Extract<JournalEvent, { type: T }> => event.type === type,
  );
}

/** inject and its preview refuse to switch off the holder of the VIP. */
async function expectInjectRefused(reason: RegExp): Promise<void> {
  await expect.poll(() => preview('power-off', 'cp-a'), SOON).toMatch(reason);
  const injected = await nightly.inject('power-off', 'cp-a', '--for', '1s').ended;
  expect(injected.stderr).toMatch(reason);
  expect([3, 4]).toContain(injected.exitCode);
}

async function expectRunRefused(reason: RegExp): Promise<void> {
  expect((await nightly.run('power-off-vip-holder', '--dry-run').ended).stdout).toMatch(reason);
  const { exitCode, stdout, stderr } = await nightly.run('power-off-vip-holder').ended;
  expect(exitCode, stderr).toBe(2);
  expect(stdout).toContain('is refused');
  expect(eventsOf(nightly.journal(), 'fault.refused').map((event) => event.reason)).toEqual([
    expect.stringMatching(reason),
  ]);
  expect(eventsOf(nightly.journal(), 'snapshot')).toHaveLength(1);
  expect(eventsOf(nightly.journal(), 'fault.prepared')).toEqual([]);
}

beforeAll(async () => {
  await nightly.attach();
  await engineer.attach();
});

afterEach(async () => {
  for (const { name } of lab.hosts) await on(name, 'take_out');
  await untilAllowed();
});

describe('the holder of the VIP is not switched off', () => {
  test('if a member of etcd has never started, but a fault that spares etcd is injected', async () => {
    await on(
      'cp-a',
      `eventually ask_etcd member add spare --peer-urls https://$(at worker-2):2380
      undo 'ask_etcd member remove $(ask_etcd member list | grep unstarted | cut -d , -f 1)'`,
    );
    const reason = /4 etcd members need 3 for quorum.* has never started/;
    await expectInjectRefused(reason);
    await expectRunRefused(reason);
    const harmless = await nightly.inject(
      'pause-process',
      'cp-b',
      '--param',
      'process=kubelet',
      '--for',
      '1s',
    ).ended;
    expect(harmless.exitCode, harmless.stderr).toBe(0);
  });

  test('if no standby has its proxy', async () => {
    for (const host of ['cp-b', 'cp-c'])
      await on(host, 'systemctl stop haproxy; undo systemctl start haproxy');
    await expectInjectRefused(/no host could take over the VIP: cp-b has no proxy on port 8443, cp-c has no/);
  });

  test('if the command that switches it on names another machine', async () => {
    await engineer.attach((text) =>
      text.replaceAll('on: docker start holdfast', 'on: docker start typo-of-holdfast'),
    );
    for (const started of [
      () => engineer.run('power-off-vip-holder'),
      () => engineer.inject('power-off', 'cp-a', '--for', '1s'),
    ]) {
      const { exitCode, stdout, stderr } = await started().ended;
      expect(`${stdout}${stderr}`).toMatch(/No such container/);
      expect([2, 3]).toContain(exitCode);
    }
    const journals = readdirSync(engineer.reports).filter((name) => /^\d/.test(name));
    expect(
      journals.flatMap((name) => eventsOf(join(engineer.reports, name, 'journal.jsonl'), 'fault.prepared')),
    ).toEqual([]);
    await engineer.attach();
  });
});

describe('beside a run', () => {
  const IN_USE = /foreign is in use by (run \d{8}-\d{6}-\w+|inject \S+), started by \S+@\S+ at .* UTC/;
  const pause = (seconds: number) => (): Started =>
    nightly.inject('pause-process', 'worker-1', '--param', 'process=kubelet', '--for', `${seconds}s`);
  const undos = (): Promise<readonly string[]> => activeFaultIdsOn(lab.host('worker-1'));

  test('that has switched a host off, another machine is refused but can watch, and the run passes', async () => {
    // The kubeconfig comes from a host that the run may switch off.
    await withKubeconfig(lab, async (flags) => {
      const first = await untilFault(nightly.reports, () => nightly.run('power-off-master'));
      const second = await engineer.run('kill-kubelet-on-standby').ended;
      const watch = ['watch', ...flags, '--reports', join(folder, 'watches'), '--', 'sleep', '3'];
      const watched = await engineer.holdfast(...watch);
      await first.ended;
      expect([second.exitCode, second.stderr]).toEqual([3, expect.stringMatching(IN_USE)]);
      expect(watched.exitCode, watched.stderr).toBe(0);
      expect(problemsIn(first.journal, ['power-off-master'])).toEqual([]);
    });
  });

  test('nothing is injected or healed, lint works, and heal --force stops the run', async () => {
    const first = await untilFault(nightly.reports, pause(170));
    for (const words of [
      ['heal', ...CLUSTER],
      ['down', ...CLUSTER],
      ['inject', 'isolate-host', 'worker-2', '--for', '1s', '--force', ...CONSENT],
    ]) {
      const { exitCode, stderr } = await engineer.holdfast(...words);
      expect([exitCode, stderr]).toEqual([3, expect.stringMatching(IN_USE)]);
    }
    expect((await engineer.run('kill-kubelet-on-standby', '--dry-run').ended).stdout).toMatch(IN_USE);
    expect(JSON.parse((await engineer.holdfast('lint', ...CLUSTER, '--json')).stdout)).toMatchObject([
      { findings: expect.any(Array) as unknown },
    ]);
    expect(await undos()).toHaveLength(1);

    const healed = await engineer.holdfast('heal', ...CLUSTER, '--force');
    expect(healed.exitCode, healed.stderr).toBe(0);
    expect(await undos()).toEqual([]);
    const { exitCode, stderr } = await first.ended;
    expect([exitCode, stderr]).toEqual([2, expect.stringContaining('the lock on foreign is lost')]);
  });

  test('that was killed, another machine can heal when the lock has expired', async () => {
    const { child, ended } = await untilFault(nightly.reports, pause(300));
    killTree(child.pid ?? NaN);
    await ended;
    expect((await engineer.holdfast('heal', ...CLUSTER)).stderr).toMatch(/its lock expires in \d+ s/);
    await expect.poll(async () => (await engineer.holdfast('heal', ...CLUSTER)).exitCode, SOON).toBe(0);
    expect(await undos()).toEqual([]);
  });
});
