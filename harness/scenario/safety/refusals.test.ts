// One refused fault for each reason, and similar faults that are allowed.
import { describe, expect, it } from 'vitest';
import { parseTopology } from '../../config/read-topology.ts';
import type { FaultParams } from '../../faults/fault.ts';
import { faultByName, FAULTS } from '../../faults/index.ts';
import { resolveFaultParams } from '../../faults/parameters.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { type SafetyContext, type PlannedFault, applySafetyRules } from './refusals.ts';

/** Three control-plane nodes with stacked etcd, and two workers. */
const STACKED = parseTopology(
  `hosts:
  - { name: m1, address: 10.10.102.91, roles: [master, etcd], etcdDataDir: /var/lib/e }
  - { name: m2, address: 10.10.102.92, roles: [master, etcd], etcdDataDir: /var/lib/e }
  - { name: m3, address: 10.10.102.93, roles: [master, etcd], etcdDataDir: /var/lib/e }
  - { name: n1, address: 10.10.103.96, roles: [node] }
  - { name: n2, address: 10.10.103.97, roles: [node] }
`,
  'stacked.yaml',
).topology;

const power = { off: 'ipmitool off', on: 'ipmitool on' };
const POWERED: DescribedTopology = { ...STACKED, hosts: STACKED.hosts.map((host) => ({ ...host, power })) };

function planned(
  kind: string,
  targets: readonly string[],
  given: FaultParams = {},
  topology = STACKED,
): PlannedFault {
  const fault = faultByName(kind);
  const plan = { topology, targets, params: resolveFaultParams(fault, given) };
  return { kind, targets, effect: fault.effect(plan), actions: fault.scripts?.({ ...plan, id: 'x' }) };
}

function onAttached(topology: DescribedTopology, more: Partial<SafetyContext> = {}): SafetyContext {
  return {
    clusterRecord: { provider: 'inventory', topology },
    policy: {},
    standing: [],
    losesQuorum: false,
    ...more,
  };
}

function onLab(topology: DescribedTopology): SafetyContext {
  return { ...onAttached(topology), clusterRecord: { provider: 'containers', topology } };
}

const reasons = (one: PlannedFault, circumstances: SafetyContext): string[] =>
  applySafetyRules(one, circumstances).map(({ reason }) => reason);

const ETCD_KILLED = { process: 'etcd', stays: true };

describe('a protected host', () => {
  const topology = { ...STACKED, protect: ['m1'] };
  it.each([
    ['is the target', planned('kill-process', ['m1'], { process: 'kubelet' })],
    ['is among the targets', planned('power-off', ['m2', 'm1'])],
    ['would get packet rules', planned('cut-link', ['m2'], { to: 'm1' })],
  ])('rejects a fault if it %s, on labs too', (_how, one) => {
    const reason = 'm1 is protected ("protect" in the settings of stacked)';
    expect(reasons(one, onLab(topology))).toEqual([reason]);
    expect(reasons(one, onAttached(topology))).toContain(reason);
    expect(reasons(one, onLab(STACKED))).toEqual([]);
  });

  it('may lose its links to an affected host', () => {
    expect(reasons(planned('isolate-host', ['m2']), onAttached(topology))).toEqual([]);
  });
});

describe('a step that cannot be undone', () => {
  const step: PlannedFault = {
    ...{ kind: 'renewal', targets: ['m1'], effect: {}, actions: undefined, isLasting: true },
  };

  it('needs a flag on attached clusters, and none on labs', () => {
    const attached = (allowLastingChanges?: true): SafetyContext =>
      onAttached(STACKED, {
        hasLastingChanges: true,
        policy: allowLastingChanges ? { allowLastingChanges } : {},
      });
    const flag = '--allow-lasting-changes';
    expect(applySafetyRules(step, attached())).toEqual([{ reason: 'it cannot be undone', flag }]);
    expect(applySafetyRules(step, attached(true))).toEqual([]);
    expect(applySafetyRules(step, onLab(STACKED))).toEqual([]);
  });

  it('is refused if the scenario does not declare it, because the preview did not show it', () => {
    const policy = { allowLastingChanges: true } as const;
    expect(applySafetyRules(step, onAttached(STACKED, { policy }))).toEqual([
      { reason: 'it cannot be undone, and the scenario does not declare lastingChanges' },
    ]);
  });
});

describe('the number of affected hosts', () => {
  it('is limited to one on attached clusters, and to --allow-hosts everywhere', () => {
    const one = planned('kill-process', ['n1', 'n2'], { process: 'kubelet' });
    expect(applySafetyRules(one, onAttached(STACKED))).toEqual([
      {
        reason: 'it would affect 2 hosts at once (n1, n2); the maximum is 1',
        flag: '--allow-hosts 2',
        hostCount: 2,
      },
    ]);
    expect(applySafetyRules(one, onAttached(STACKED, { policy: { allowHosts: 2 } }))).toEqual([]);
    expect(applySafetyRules(one, onLab(STACKED))).toEqual([]);
    expect(applySafetyRules(one, { ...onLab(STACKED), policy: { allowHosts: 1 } })).toHaveLength(1);
  });

  it('includes hosts with other faults, and hosts that get packet rules', () => {
    const standing = [planned('kill-process', ['n1'], { process: 'kubelet' })];
    const again = planned('pause-process', ['n1'], { process: 'kubelet' });
    const another = planned('kill-process', ['n2'], { process: 'kubelet' });
    expect(applySafetyRules(again, onAttached(STACKED, { standing }))).toEqual([]);
    expect(reasons(another, onAttached(STACKED, { standing }))).toEqual([
      'it would affect 2 hosts at once (n1, n2), including those with faults already in force; the maximum is 1',
    ]);
    expect(reasons(planned('cut-link', ['n1'], { to: 'n2' }), onAttached(STACKED))).toHaveLength(1);
  });
});

it('is every host if none can start new pods', () => {
  const silence = planned('webhook-silent', ['m1']);
  expect(applySafetyRules(silence, onLab(STACKED))).toEqual([]);
  expect(applySafetyRules(silence, onAttached(STACKED))).toEqual([
    { reason: 'the API would reject new pods for all hosts', flag: '--allow-hosts 5', hostCount: 5 },
  ]);
  expect(applySafetyRules(silence, onAttached(STACKED, { policy: { allowHosts: 5 } }))).toEqual([]);
});

describe('an undo without holdfast', () => {
  it.each(['power-off', 'freeze'])('is missing for %s without power commands', (kind) => {
    expect(applySafetyRules(planned(kind, ['n1']), onAttached(STACKED))).toEqual([
      {
        reason: 'no power commands configured to switch n1 on again ("power" in the topology)',
      },
    ]);
    expect(applySafetyRules(planned(kind, ['n1'], {}, POWERED), onAttached(POWERED))).toEqual([]);
    expect(applySafetyRules(planned(kind, ['n1']), onLab(STACKED))).toEqual([]);
  });

  it('is not needed for a reboot', () => {
    expect(applySafetyRules(planned('reboot', ['n1']), onAttached(STACKED))).toEqual([]);
  });

  it('is missing for network faults that are injected from outside', () => {
    const byHarness = { ...planned('isolate-host', ['n1']), actions: undefined };
    expect(reasons(byHarness, onAttached(STACKED))).toEqual([
      'the host could not undo it if holdfast lost its connection',
    ]);
  });
});

describe('quorum', () => {
  const two = planned('kill-process', ['m1', 'm2'], ETCD_KILLED);
  const policy = { allowHosts: 5 };
  const lost = '3 etcd members need 2 for quorum; m1 and m2 are down, 1 is left';

  it('is broken only if both the scenario and the user allow it', () => {
    expect(applySafetyRules(two, onAttached(STACKED, { policy }))).toEqual([
      {
        reason: `etcd would lose its quorum: ${lost}; the scenario does not declare losesQuorum`,
      },
    ]);
    expect(applySafetyRules(two, onAttached(STACKED, { policy, losesQuorum: true }))).toEqual([
      { reason: `etcd would lose its quorum: ${lost}`, flag: '--allow-quorum-loss' },
    ]);
    const withConsent = { ...policy, allowQuorumLoss: true } as const;
    expect(applySafetyRules(two, onAttached(STACKED, { policy: withConsent }))).toHaveLength(1);
    expect(applySafetyRules(two, onAttached(STACKED, { policy: withConsent, losesQuorum: true }))).toEqual(
      [],
    );
    expect(applySafetyRules(two, onLab(STACKED))).toEqual([]);
  });

  it.each([
    ['members on hosts without power', planned('power-off', ['m1', 'm2'], {}, POWERED)],
    ['isolated members', planned('isolate-host', ['m1', 'm2'])],
    ['links between all members', planned('cut-link', ['m1', 'm2', 'm3'], { to: 'etcd' })],
    ['members that are restarted', planned('kill-process', ['m1', 'm2'], { process: 'etcd' })],
    ['impaired hosts', planned('disk-full', ['m1', 'm2'])],
    [
      'partitions in which electing a leader may fail',
      planned('partition', ['m1', 'm2', 'm3'], { shape: 'bridge' }),
    ],
  ])('is affected by %s', (_what, one) => {
    expect(reasons(one, onAttached(POWERED, { policy }))).toEqual([
      expect.stringContaining('etcd would lose its quorum') as string,
    ]);
  });

  it('would be useless while etcd refuses writes', () => {
    const full = planned('etcd-full', ['m1']);
    expect(reasons(full, onLab(STACKED))).toEqual([]);
    expect(applySafetyRules(full, onAttached(STACKED, { losesQuorum: true }))).toEqual([
      { reason: 'etcd would refuse every write', flag: '--allow-quorum-loss' },
    ]);
    const allowed = { losesQuorum: true, policy: { allowQuorumLoss: true } } as const;
    expect(reasons(full, onAttached(STACKED, allowed))).toEqual([]);
  });

  it('takes faults in force into account', () => {
    const standing = [planned('isolate-host', ['m3'])];
    const one = planned('kill-process', ['m1'], ETCD_KILLED);
    expect(applySafetyRules(one, onAttached(STACKED, { policy }))).toEqual([]);
    expect(applySafetyRules(one, onAttached(STACKED, { policy, standing }))).toHaveLength(1);
  });

  it('survives the loss of one member of three, dead kubelets, and a partition into halves', () => {
    for (const one of [
      planned('power-off', ['m1'], {}, POWERED),
      planned('kill-process', ['m1', 'm2'], { process: 'kubelet', stays: true }),
      planned('partition', ['m1', 'm2', 'm3']),
    ]) {
      expect(applySafetyRules(one, onAttached(POWERED, { policy }))).toEqual([]);
    }
  });
});

it('every fault has a preview', () => {
  const withoutPreview = FAULTS.filter((fault) => !('scripts' in fault) && !('outside' in fault));
  expect(withoutPreview.map(({ name }) => name)).toEqual([]);
});
