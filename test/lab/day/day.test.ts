// A user's day on one real cluster, with the command line. Each test builds on those before it. `npm test` leaves out the tests
// with the tag night.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { LintReport } from '../../../harness/advise/lint-report.ts';
import { Cluster } from '../../../harness/cluster/cluster.ts';
import { createSteadyStatePoller } from '../../../harness/cluster/state/steady.ts';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import { type RunResultFile, runResultSchema } from '../../../harness/judge/result/result.ts';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import { readRun } from '../../../harness/record/journal.ts';
import { waitFor } from '../../../harness/util/wait.ts';
import { SUITES } from '../../../scenarios/suites.ts';
import { untilFault } from '../../support/clusters/during-fault.ts';
import { expectPassed, NO_RETRIES } from '../../support/clusters/expect-passed.ts';
import { type Ended, type Started, startHoldfast } from '../../support/holdfast-command.ts';
import { faultsOn, probePodsOn, remains, watchesOn } from '../../support/clusters/machine-remains.ts';
import { stateOf } from '../../support/clusters/out-of-band.ts';
import { settleStranger, type Stranger } from '../../support/clusters/stranger.ts';
import { openToSsh } from '../hosts/ssh-lab.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { killTree } from '../../support/process-tree.ts';

const [MASTER1, MASTER2] = ['10-10-102-91.master', '10-10-102-92.master'];
const SOON = { timeout: 30_000, interval: 500 };

describe("a user's day", () => {
  const folder = keptFolder('day');
  const reports = join(folder, 'reports');
  let before: readonly string[];
  let lab: Testbed;

  const start = (...words: readonly string[]): Started => startHoldfast(join(folder, 'state'), ...words);
  const run = (...names: readonly string[]): Started =>
    start('run', ...names, ...NO_RETRIES, '--reports', reports);
  const succeed = async (ending: Promise<Ended>): Promise<string> => {
    const { exitCode, stdout, stderr } = await ending;
    expect(exitCode, stderr).toBe(0);
    return stdout;
  };
  const resultBeside = (journal: string): RunResultFile =>
    runResultSchema.parse(JSON.parse(readFileSync(join(dirname(journal), 'result.json'), 'utf8')));
  const expectNothingOnHosts = async (): Promise<void> => {
    expect(await faultsOn(lab)).toEqual([]);
    await expect.poll(() => watchesOn(lab), SOON).toEqual([]);
    await expect.poll(() => probePodsOn(lab), SOON).toEqual([]);
  };

  beforeAll(async () => {
    mkdirSync(reports);
    before = await remains();
  });

  beforeEach(({ onTestFailed }) =>
    onTestFailed(() => console.error(`journals and reports are in ${reports}`)),
  );

  test('up creates a cluster', async () => {
    const up = start('up');
    await succeed(up.ended);
    expect((await up.ended).stderr).not.toContain('MaxListenersExceededWarning');
    const provider = await providerDefinition('containers').open();
    const [descriptor] = await provider.list();
    if (!descriptor) throw new Error('no lab');
    lab = await provider.attach(descriptor);
    const nodes = await succeed(start('exec', 'master1', '--', 'kubectl', 'get', 'nodes').ended);
    expect(nodes.match(/ Ready /g)).toHaveLength(5);
  });

  test('run without names passes the default suite', { tags: ['night'] }, async () => {
    expectPassed(await run().ended, reports, SUITES['quick'] ?? []);
    await expectNothingOnHosts();
  });

  test('run passes two failovers, measures them, and leaves no fault', async () => {
    const failovers = ['kill-apiserver-on-vip-holder', 'power-off-vip-holder'];
    const ended = await run(...failovers).ended;
    const { verdict, scenarios } = expectPassed(ended, reports, failovers);
    expect(ended.stdout).toMatch(new RegExp(`^${verdict.toUpperCase()} `, 'm'));
    const powerCut = scenarios.find(({ name }) => name === 'power-off-vip-holder');
    // The timers of the standbys are 20 ms apart, so on a busy machine the third host may have the VIP first.
    expect(powerCut?.vip.moves[0]?.from).toBe(MASTER1);
    expect(powerCut?.vip.moves.map(({ to }) => to)).toContain(MASTER2);
    // The standby waits for at least two more adverts, and its skew time of 0.6 s.
    const outage = powerCut?.outages.find(({ probe }) => probe === 'api-vip-new');
    expect(outage?.upperMs).toBeGreaterThan(2_000);
    // Each failover gets its questions from the scenario before it.
    const { events } = readRun(join(reports, 'latest/journal.jsonl'));
    const answers = events.flatMap((event) => (event.type === 'survivor.asked' ? event.answers : []));
    expect(answers.map(({ kind }) => kind)).toEqual(expect.arrayContaining(['token', 'kubelet', 'secret']));
    const files = ['report.html', 'report.md', 'junit.xml', `hosts/${MASTER2}/keepalived.log`];
    expect(files.filter((file) => !existsSync(join(reports, 'latest', file)))).toEqual([]);
    await expectNothingOnHosts();
  });

  test('SIGINT heals the fault, and leaves a report that says so', { tags: ['night'] }, async () => {
    const { child, ended, journal } = await untilFault(reports, () => run('isolate-standby'));
    expect((await faultsOn(lab)).join('\n')).toMatch(/-j DROP/);
    child.kill('SIGINT');
    const { exitCode, stderr } = await ended;
    expect(exitCode, stderr).toBe(130);
    await expectNothingOnHosts();
    expect(resultBeside(journal)).toMatchObject({
      verdict: 'invalid',
      run: { interrupted: 'interrupted by SIGINT' },
      scenarios: [{ faults: [{ kind: 'isolate-host', healedAtMs: expect.any(Number) as number }] }],
    });
  });

  test('after SIGKILL of all its processes, heal undoes the fault, and the journal can be reported', async () => {
    const { child, ended, journal } = await untilFault(reports, () => run('isolate-standby'));
    killTree(child.pid ?? NaN);
    await ended;
    expect((await faultsOn(lab)).join('\n')).toMatch(/-j DROP/);
    const { labs } = JSON.parse(await succeed(start('heal', '--json').ended)) as { labs: unknown };
    expect(labs).toMatchObject([{ faults: [{ kind: 'isolate-host', target: MASTER2 }] }]);
    await expectNothingOnHosts();
    expect(readRun(journal).events.at(-1)).toMatchObject({ type: 'fault.healed', by: 'harness' });
    await succeed(start('report', dirname(journal)).ended);
    const result = resultBeside(journal);
    const checks = result.scenarios.flatMap((scenario) => scenario.checks);
    expect(checks.filter(({ verdict }) => verdict === 'invalid' || verdict === 'fail')).toEqual([]);
    expect(result).toMatchObject({ verdict: 'inconclusive', cleanliness: 'unknown' });
  });

  describe(
    'as a stranger, with the npm package and SSH, but without root or Docker',
    { tags: ['night'] },
    () => {
      const CLUSTER = ['--cluster', 'reference'];
      let stranger: Stranger;
      let unattached: Awaited<ReturnType<typeof stateOf>>;

      test('attach describes the cluster', async () => {
        await openToSsh(lab);
        stranger = await settleStranger(lab, await succeed(start('attach', '--print-access').ended));
        const cluster = await Cluster.attach(lab);
        await waitFor(
          'steady state',
          { timeoutMs: 210_000, intervalMs: 1_000 },
          createSteadyStatePoller(cluster),
        );
        cluster.close();
        unattached = await stateOf(lab);
        const found = await succeed(stranger.holdfast('attach', stranger.inventory, '--json'));
        const { hosts, vip } = lab.descriptor.topology;
        expect(JSON.parse(found)).toMatchObject({
          topology: { vip, hosts: hosts.map(({ name, address, roles }) => ({ name, address, roles })) },
        });
      });

      test('a fault needs consent', async () => {
        const fault = [
          'inject',
          'pause-process',
          MASTER2,
          '--param',
          'process=kubelet',
          '--for',
          '1s',
          ...CLUSTER,
        ];
        const refused = await stranger.holdfast(...fault);
        expect([refused.exitCode, refused.stderr]).toEqual([
          3,
          expect.stringContaining('--yes-break reference'),
        ]);
        await succeed(stranger.holdfast(...fault, '--yes-break', 'reference'));
        expect(await faultsOn(lab)).toEqual([]);
      });

      test('lint finds that two etcd members tolerate no failure, and the one hidden defect', async () => {
        const [, second, third] = lab.hosts;
        const rule = (verb: string) =>
          third?.run(`iptables ${verb} INPUT -s ${second?.address} -p 112 -j DROP`.split(' '));
        await rule('-I');
        const { exitCode, stdout, stderr } = await stranger
          .holdfast('lint', ...CLUSTER, '--json')
          .finally(() => rule('-D'));
        expect(exitCode, stderr).toBe(1);
        const [report] = JSON.parse(stdout) as LintReport[];
        expect(report?.notChecked).toEqual([]);
        expect(JSON.stringify(report?.findings)).toContain('tolerates no failure');
        expect(report?.findings.filter(({ proof }) => proof).map(({ what }) => what)).toEqual([
          `${third?.name} does not hear VRRP from ${second?.name}`,
        ]);
        expect(report?.checked).toContain(
          '3 apiservers, each directly: readiness, certificates, your login, tokens of pods',
        );
      });

      test('down detaches, and leaves the cluster as it was', async () => {
        await succeed(stranger.holdfast('down', ...CLUSTER));
        // The empty folder of the lab's own faults is removed too.
        const former = Object.entries(unattached).map(([place, lines]) => [
          place,
          lines.filter((line) => line !== '/var/lib/holdfast'),
        ]);
        expect(await stateOf(lab)).toEqual(Object.fromEntries(former));
      });

      test('watch measures an outage of known length, and fails its limit', async () => {
        const config = '/tmp/prod.conf';
        await lab.observer.upload(config, await lab.host(MASTER1).download('/etc/kubernetes/admin.conf'));
        // Only the observer is refused, so the VIP stays where it is.
        const rule = `INPUT -s ${lab.observer.address} -p tcp --dport 6443 -j REJECT --reject-with tcp-reset`;
        const refuse = `sudo sh -c 'iptables -I ${rule}; sleep 2; iptables -D ${rule}'`;
        const { exitCode, stderr } = await stranger.holdfast(
          ...['watch', '--kubeconfig', config, '--limit', 'api outage 1s'],
          ...['--', 'ssh', lab.host(MASTER1).address, refuse],
        );
        const journal = join(reports, 'watch.jsonl');
        writeFileSync(journal, await stranger.report('journal.jsonl'));
        expect(exitCode, `${stderr}\n${journal}`).toBe(1);
        const [scenario] = runResultSchema.parse(JSON.parse(await stranger.report('result.json'))).scenarios;
        const outage = scenario?.outages.find(({ probe }) => probe === 'api-vip-new');
        expect(outage?.upperMs, journal).toBeGreaterThanOrEqual(2_000);
        expect(scenario?.checks, journal).toContainEqual(
          expect.objectContaining({ name: 'limits-kept', verdict: 'fail' }),
        );
      });
    },
  );

  test('down removes everything in one call', async () => {
    await succeed(start('down').ended);
    expect(await remains()).toEqual(before);
  });
});
