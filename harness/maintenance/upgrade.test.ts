import { describe, expect, it } from 'vitest';
import { FOUND, STACKED } from '../../test/fixtures/runs/found-topology.ts';
import { fakeLab, type FakeLab } from '../../test/support/hosts/fake-lab.ts';
import { workbench } from '../../test/support/hosts/stubbed-programs.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { loadTopology } from '../config/read-topology.ts';
import { prepareUpgrade } from './upgrade-programs.ts';
import { upgradeKubelet, upgradePods } from './upgrade.ts';

const { topology } = loadTopology();
const NODE = '10-10-102-91.master';
const NEWER = '10-10-102-93.master';
const [RUNNING, LOST, FAILED] = ['running', 'dead', 'failed'];

interface Upgrading {
  readonly lab: FakeLab;
  readonly cluster: Cluster;
  /** How often the host was told to upgrade itself. */
  readonly starts: () => number;
}

/** @param looks what the host reports, one after another: the state of the unit, then files and findings */
function upgrading(...looks: readonly string[]): Upgrading {
  const lab = fakeLab(topology);
  for (const host of lab.hosts)
    host.when('kubelet', { stdout: `Kubernetes ${host.name === NEWER ? 'v1.34.3' : 'v1.33.4'}\n` });
  const host = lab.host(NODE);
  const left = [...looks];
  lab.observer.when('rm -f', {});
  host.when('systemd-run', {}).when('systemctl reset-failed', {});
  host.when('sh -c', () => ({ stdout: `${left.length > 1 ? left.shift() : left[0]}\n` }));
  const request = (): Promise<object> =>
    Promise.resolve({ status: 200, body: '{ "gitVersion": "v1.34.3" }' });
  const clients = [{ host: NODE, client: { request } }];
  host.when('tail', { stdout: 'static pod did not change\n' });
  void host.upload('/opt/holdfast/next/version', 'v1.34.3\n');
  const starts = (): number => host.commands.filter(({ argv }) => argv[0] === 'systemd-run').length;
  return {
    lab,
    cluster: { testbed: lab, topology, clients, masters: lab.hosts.slice(0, 3) } as unknown as Cluster,
    starts,
  };
}

describe('the upgrade of the control-plane pods', () => {
  it('takes effect when the apiserver ends, and is complete when kubeadm is', async () => {
    const { cluster, starts } = upgrading(
      RUNNING,
      `${RUNNING}\nrefused`,
      RUNNING,
      `${RUNNING}\npods-upgraded`,
    );
    const operation = upgradePods(cluster, NODE);
    const { fromNs, toNs } = await operation.begin();
    expect(toNs).toBeGreaterThan(fromNs);
    expect(await operation.finish()).toEqual([
      { witness: 'the apiserver', holds: true, detail: `${NODE} runs v1.34.3` },
    ]);
    expect(starts()).toBe(1);
  });

  it('may have taken effect since the apiserver was last ready', async () => {
    const stopping = Array<string>(4).fill(`${RUNNING}\nunder-way`);
    const { cluster } = upgrading(RUNNING, ...stopping, `${RUNNING}\nrefused`);
    const { fromNs, toNs } = await upgradePods(cluster, NODE).begin();
    // Five pauses of 100 ms between the looks.
    expect(Number(toNs - fromNs) / 1e6).toBeGreaterThan(450);
  });

  it('is continued if the host lost its power', async () => {
    const { cluster, starts } = upgrading(`${RUNNING}\nrefused`, LOST, `${RUNNING}\npods-upgraded`);
    const happened: string[] = [];
    const operation = upgradePods(cluster, NODE, () => Promise.resolve(void happened.push('power cut')));
    await operation.begin();
    await operation.finish();
    expect([happened, starts()]).toEqual([['power cut'], 2]);
  });

  it('does not begin on a node that is ahead of the others', async () => {
    const { cluster, starts } = upgrading(RUNNING);
    expect(await upgradePods(cluster, NEWER).obstacles?.()).toEqual([
      expect.stringContaining(`${NEWER} is newer than v1.33.4`),
    ]);
    expect(starts()).toBe(0);
  });

  it('reports what kubeadm logged if it fails', async () => {
    const { cluster } = upgrading(RUNNING, FAILED);
    await expect(upgradePods(cluster, NODE).begin()).rejects.toThrow(
      `the upgrade of ${NODE} failed: static pod did not change`,
    );
  });
});

describe('the upgrade of an attached cluster', () => {
  function attached(to: string): Upgrading {
    const { cluster, ...rest } = upgrading('');
    const { testbed: lab, masters } = cluster;
    for (const host of rest.lab.hosts) host.when('sh -c', {});
    const upgrade = { to, kubeadm: 'install-kubeadm now', kubelet: 'install-kubelet now', flags: '--force' };
    return {
      ...rest,
      cluster: { testbed: lab, masters, topology: { ...topology, upgrade } } as unknown as Cluster,
    };
  }

  /** @returns what the script ran, on a host whose command installs this kubeadm in a cluster of that release */
  async function commandsOf(installed: string, ofCluster: string): Promise<readonly string[]> {
    const { cluster, lab } = attached('v1.34.3');
    await prepareUpgrade(cluster);
    const bench = workbench();
    for (const name of ['install-kubeadm', 'install-kubelet', 'systemctl', 'sleep']) bench.program(name, '');
    bench.program('kubeadm', `echo ${installed}`);
    bench.program('kubectl', `echo '    kubernetesVersion: ${ofCluster}'`);
    const script = (await lab.host(NODE).download('/opt/holdfast/next/script')).toString();
    const { asked } = bench.shell(script.replace('/opt/holdfast/next', bench.folder));
    return asked.filter((line) => /^(install|kubeadm upgrade|systemctl restart)/.test(line));
  }

  it.each([
    ['the first node', 'v1.33.4', 'apply v1.34.3 --yes'],
    ['further nodes', 'v1.34.3', 'node'],
  ])("runs the inventory's commands around kubeadm on %s", async (_, ofCluster, what) => {
    expect(await commandsOf('v1.34.3', ofCluster)).toEqual([
      'install-kubeadm now',
      `kubeadm upgrade ${what} --force`,
      'install-kubelet now',
      'systemctl restart kubelet',
    ]);
  });

  it('stops before kubeadm runs if the command installed another release', async () => {
    expect(await commandsOf('v1.35.0', 'v1.33.4')).toEqual(['install-kubeadm now']);
  });

  it.each([
    ['install-kubelet now', []],
    ['if true; then install-kubelet; fi', []],
    ['A=b instal-kubelet now', ['has no instal-kubelet, which upgrade.kubelet runs']],
    ["install-kubelet 'now", ['cannot run upgrade.kubelet, which has a syntax error']],
  ])('checks the command %s without running it', async (kubelet, clauses) => {
    const { cluster, lab } = attached('v1.34.3');
    const bench = workbench();
    bench.program('install-kubelet', 'echo ran');
    lab.host(NODE).when('sh -euc', ({ argv }) => bench.shell(argv[2] ?? ''));
    const upgrade = { to: 'v1.34.3', kubeadm: 'true', kubelet };
    const changed = { testbed: cluster.testbed, topology: { ...topology, upgrade } } as unknown as Cluster;
    expect(await upgradeKubelet(changed, NODE).obstacles?.()).toEqual(clauses.map((one) => `${NODE} ${one}`));
  });

  it.each(['v1.33.4', 'v1.32.9', 'v1.35.0'])('is refused from v1.33.4 to %s', async (to) => {
    const { cluster, lab } = attached(to);
    await expect(prepareUpgrade(cluster)).rejects.toThrow(
      `cannot upgrade the control plane from v1.33.4 to ${to}`,
    );
    expect(lab.host(NODE).files.has('/opt/holdfast/next/script')).toBe(false);
  });
});

it.each([
  ['static-pod', true],
  ['systemd', false],
] as const)('a new kubelet restarts keepalived of %s: %s', (supervisor, restarts) => {
  const components = [{ host: 'cp-1', program: 'keepalived', supervisor }] as const;
  const found = { ...STACKED, cluster: { ...FOUND, vip: { by: 'keepalived' }, components } } as const;
  const { effect } = upgradeKubelet(
    { testbed: fakeLab(found), topology: found } as unknown as Cluster,
    'cp-1',
  );
  expect(effect.processesDown?.some(({ process }) => process === 'keepalived')).toBe(restarts);
});
