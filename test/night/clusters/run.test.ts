// Runs holdfast on a lab of an official release, beyond what test/lab/day does: logs, secrets, more kills, safety rules and manipulations.
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { buildMirror } from '../../fixtures/release-mirror/build-mirror.ts';
import { Cluster } from '../../../harness/cluster/cluster.ts';
import { createSteadyStatePoller } from '../../../harness/cluster/state/steady.ts';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import { runResultSchema } from '../../../harness/judge/result/result.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { labelFilter } from '../../../harness/lab/providers/containers/labels.ts';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import { readRun } from '../../../harness/record/journal.ts';
import { waitFor } from '../../../harness/util/wait.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { eventIn, untilFault } from '../../support/clusters/during-fault.ts';
import { NO_RETRIES } from '../../support/clusters/expect-passed.ts';
import { type Ended, type Started, startHoldfast } from '../../support/holdfast-command.ts';
import { remains, watchesOn } from '../../support/clusters/machine-remains.ts';
import { testManipulations } from './manipulated-tests.ts';
import { RELEASE, testRelease } from './release-tests.ts';
import { testSafety } from './safety-tests.ts';

const SCENARIO = 'power-off-vip-holder';
const docker = new Docker();

const state = mkdtempSync(join(tmpdir(), 'holdfast-state-'));
afterAll(() => rmSync(state, { recursive: true, force: true }));

const start = (...words: readonly string[]): Started => startHoldfast(state, ...words);

async function holdfast(...words: readonly string[]): Promise<Ended> {
  return start(...words).ended;
}

/** What holdfast has added to this machine since then. Other labs may have disappeared in the meantime. */
async function left(before: readonly string[]): Promise<readonly string[]> {
  return (await remains()).filter((what) => !before.includes(what));
}

describe('a cluster that is up', () => {
  const reports = keptFolder('lab');
  const mirror = mkdtempSync(join(tmpdir(), 'holdfast-mirror-'));
  const run = [
    'run',
    SCENARIO,
    ...RELEASE,
    '--reports',
    reports,
    '--json',
    '--seed',
    '7',
    ...NO_RETRIES,
  ] as const;
  let before: readonly string[];
  let lab: Testbed;

  /** Starts `run`, or another command. */
  const startAndBreak = (...words: readonly string[]): ReturnType<typeof untilFault> =>
    untilFault(reports, () => (words.length > 0 ? start(...words, '--reports', reports) : start(...run)));

  const powerStates = async (): Promise<readonly string[]> => {
    const { stdout } = await holdfast('status', '--json');
    const { labs } = JSON.parse(stdout) as { labs: { hosts: { power: string }[] }[] };
    return labs.flatMap((lab) => lab.hosts.map((host) => host.power));
  };

  const watchesEnd = (): Promise<void> => expect.poll(() => watchesOn(lab), { timeout: 20_000 }).toEqual([]);

  beforeAll(async () => {
    before = await remains();
    await buildMirror(DEFAULT_PROFILE, mirror);
    const up = await holdfast('up', ...RELEASE, '--mirror', mirror);
    expect(up.exitCode, up.stderr).toBe(0);
    const provider = await providerDefinition('containers').open();
    const [descriptor] = await provider.list();
    if (!descriptor) throw new Error('no lab');
    lab = await provider.attach(descriptor);
  });

  afterAll(async () => {
    if (before) await holdfast('down', '--all');
    rmSync(mirror, { recursive: true });
  });

  testRelease({ holdfast, state, reports, mirror });

  test('shows what its programs logged when a run fails', async () => {
    const { exitCode, stderr } = await holdfast(...run, '--limit', 'api outage 1s');
    expect(exitCode, stderr).toBe(1);
    const journal = join(reports, 'latest', 'journal.jsonl');
    const [scenario] = readRun(journal).scenarios;
    const fault = scenario?.events.find((event) => event.type === 'fault.injected');
    const { lines = [], missing } = scenario?.logs ?? {};
    // The holder has lost the unsynced ends of its logs.
    expect(missing?.filter((reason) => !reason.startsWith('10-10-102-91.master, '))).toEqual([]);
    const during = lines.filter(({ atMs }) => fault && atMs > fault.fromMs && atMs < fault.fromMs + 10_000);
    const takeover = { host: '10-10-102-92.master', program: 'keepalived' };
    const text = expect.stringContaining('Entering MASTER STATE') as string;
    expect(during).toContainEqual(expect.objectContaining({ ...takeover, text }));
    // The log of a static pod.
    expect(lines.map(({ program }) => program)).toContain('kube-apiserver');
    expect(readFileSync(join(journal, '../report.html'), 'utf8')).toContain('Entering MASTER STATE');
  });

  test('has no secrets in reports, journals or logs', async () => {
    // Lines of private keys, keys in kubeconfigs, and decoded tokens.
    const onHosts = `{ cat /etc/kubernetes/pki/*.key /etc/kubernetes/pki/*/*.key /var/lib/kubelet/pki/*.pem |
  sed -n '/BEGIN [A-Z ]*PRIVATE KEY/,/END [A-Z ]*PRIVATE KEY/p'
  sed -n 's/.*\\(client-key-data\\|token\\): //p' /etc/kubernetes/*.conf; } 2>/dev/null | grep -v -- '-----' || true`;
    const tokens =
      'kubectl get secrets -A -o jsonpath=\'{range .items[*]}{.data.token}{"\\n"}{.data.token-secret}{"\\n"}{end}\' | sed \'/^$/d\' | while read -r one; do echo "$one" | base64 -d; echo; done';
    const said = await Promise.all([
      ...['master1', 'master2', 'master3', 'node1', 'node2'].map((host) =>
        holdfast('exec', host, '--', 'sh', '-c', onHosts),
      ),
      holdfast('exec', 'master1', '--', 'sh', '-c', tokens),
    ]);
    const secrets = [...new Set(said.flatMap(({ stdout }) => stdout.split('\n')))].filter(
      (line) => line.length >= 16,
    );
    expect(secrets.length, 'a cluster has dozens of them').toBeGreaterThan(50);
    const files = readdirSync(reports, { recursive: true, encoding: 'utf8', withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name));
    const leaks = files.filter((file) => {
      const content = readFileSync(file, 'utf8');
      return secrets.some((secret) => content.includes(secret));
    });
    expect(leaks).toEqual([]);
    expect(files.length).toBeGreaterThan(10);
  });

  test('returns to steady state after a power cut of a node with an etcd member and pods', async () => {
    const cluster = await Cluster.attach(lab);
    const power = lab.power('10-10-103-96.node');
    await power.off();
    await power.on();
    // Without any help: containerd, etcd, kubelet, routes and the pod network start with the host.
    const limit = { timeoutMs: 120_000, intervalMs: 1000 };
    const { findings } = await waitFor('steady state', limit, createSteadyStatePoller(cluster));
    expect(findings).toContain('all etcd members healthy: yes');
    for (const node of ['10.10.103.96', '10.10.103.97']) {
      // The NodePort of each node must reach the pods of both.
      const url = `http://${node}:31070/api/log/greeting`;
      // The pods' names, from the responses.
      const asked = `for i in $(seq 60); do curl -fsS -m 2 ${url}; echo; done | sed 's/.*hostname //' | sort -u | wc -l`;
      await waitFor(`all six pods behind ${node}`, limit, async () => {
        const { stdout } = await lab.observer.run(['sh', '-c', asked]);
        return Number(stdout) === 6 ? { done: undefined } : { missing: `${stdout.trim()} answered` };
      });
    }
    cluster.close();
  });

  test('is healed by an interrupted run, whose result says that it was interrupted', async () => {
    const { child, ended, journal } = await startAndBreak();
    child.kill('SIGINT');
    const { exitCode, stderr } = await ended;
    expect(exitCode, stderr).toBe(130);
    const events = readRun(journal).events.map((event) => event.type);
    expect(events).toContain('fault.healed');
    expect(events.at(-1)).toBe('run.finished');
    expect(await powerStates()).not.toContain('off');
    await watchesEnd();
  });

  test('heals itself after the run was killed, whose journal can still be reported', async () => {
    const { child, ended, journal } = await startAndBreak();
    child.kill('SIGKILL');
    await ended;
    await eventIn(journal, 'fault.healed');
    await eventIn(journal, 'scenario.finished');
    expect(await powerStates()).not.toContain('off');
    await watchesEnd();
    const { stdout } = await holdfast('report', join(journal, '..'), '--json');
    expect(runResultSchema.parse(JSON.parse(stdout))).toMatchObject({
      verdict: 'invalid',
      cleanliness: 'unknown',
    });
  });

  test('is healed by "holdfast heal" after "holdfast inject" was killed', async () => {
    const fault = [
      'inject',
      'kill-process',
      'master2',
      '--param',
      'process=kubelet',
      '--param',
      'stays=true',
    ];
    const { child, ended, journal } = await startAndBreak(...fault, '--for', '10m');
    const heal = async (): Promise<{ readonly faults: object[]; readonly hosts: { done: string[] }[] }> => {
      const { exitCode, stdout, stderr } = await holdfast('heal', '--json');
      expect(exitCode, stderr).toBe(0);
      const { labs } = JSON.parse(stdout) as { labs: { faults: object[]; hosts: { done: string[] }[] }[] };
      return labs[0] ?? { faults: [], hosts: [] };
    };
    expect((await holdfast('heal')).exitCode, 'under a living holdfast').toBe(3);
    child.kill('SIGKILL');
    await ended;
    const { faults, hosts } = await heal();
    expect(faults).toMatchObject([{ kind: 'kill-process', target: '10-10-102-92.master' }]);
    expect(hosts.flatMap(({ done }) => done)).toEqual([expect.stringMatching(/^undid kill-process-/)]);
    const active = await holdfast('exec', 'master2', '--', 'systemctl', 'is-active', 'kubelet');
    expect(active.stdout.trim()).toMatch(/^(active|activating)$/);
    expect(readRun(journal).events.at(-1)).toMatchObject({ type: 'fault.healed', by: 'harness' });
    const again = await heal();
    expect([again.faults, again.hosts.flatMap(({ done }) => done)]).toEqual([[], []]);
  });

  test('is not changed by invalid faults', async () => {
    const known = readdirSync(reports);
    const nonsense = [
      ['kill-proces', 'master2'],
      ['kill-process', 'master9', '--param', 'process=kubelet'],
      ['kill-process', 'master2'],
      ['kill-process', 'master2', '--param', 'process=kubelet', '--param', 'colour=red'],
      ['partition', 'master2'],
    ];
    for (const words of nonsense) {
      const { exitCode, stderr } = await holdfast('inject', ...words, '--for', '1s', '--reports', reports);
      expect(exitCode, stderr).toBe(3);
    }
    expect(readdirSync(reports)).toEqual(known);
  });

  testSafety(() => lab);
  testManipulations(() => lab);

  test('is removed completely', async () => {
    const down = await holdfast('down');
    expect(down.exitCode, down.stderr).toBe(0);
    expect(await left(before)).toEqual([]);
  });
});

test('"holdfast down" removes an incomplete cluster after "holdfast up" was killed', async () => {
  const before = await remains();
  const { child, ended } = start('up');
  await waitFor('hosts of a half-made cluster', { timeoutMs: 120_000 }, async () => {
    const containers = await docker.listContainers({ all: true, filters: labelFilter() });
    return containers.length > 3 ? { done: undefined } : { missing: `${containers.length} containers` };
  });
  child.kill('SIGKILL');
  await ended;
  expect((await holdfast('down')).exitCode).toBe(0);
  expect(await left(before)).toEqual([]);
});
