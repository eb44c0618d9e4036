// Recorded runs prove their causes. Without the mechanism, the same runs have none.
import { describe, expect, test } from 'vitest';
import { BAD_RUNS } from '../../../../test/fixtures/runs/bad-runs.ts';
import { goodRun } from '../../../../test/fixtures/runs/good-run.ts';
import { runOf } from '../../../../test/fixtures/runs/record-of.ts';
import { recorded, recordedWithLimit } from '../../../../test/fixtures/runs/recorded/read.ts';
import type { JournalEvent, RunRecord } from '../../../record/events.ts';
import type { RunResultFile } from '../../result/result.ts';
import { judgeRun, judgeScenario } from '../../assembly/judge.ts';
import type { CauseProof } from './cause.ts';
import { ownApiserverWithoutEtcd } from './etcd/own-apiserver-without-etcd.ts';
import { withProvenCauses } from './index.ts';
import type { RunCause } from '../../result/causes.ts';

/** The causes of a recorded run after a change of its events. */
function causesAfter(name: string, change: (event: JournalEvent) => JournalEvent): readonly string[] {
  return namesIn(judgeRun(runOf(recorded(name).events.map(change))));
}

function causesWithLimit(name: string, limit: string): readonly RunCause[] {
  return judgeRun(recordedWithLimit(name, limit)).causes ?? [];
}

function namesIn({ causes = [] }: RunResultFile): readonly string[] {
  return causes.map(({ name }) => name);
}

describe('nine failures with kube-vip', () => {
  const name = 'v1.34.3-kube-vip-failures';
  const result = judgeRun(recorded(name));
  const { causes = [] } = result;

  test('have two causes, the one with the largest effect first', () => {
    expect(Object.fromEntries(causes.map((cause) => [cause.name, cause.scenarios]))).toEqual({
      'kube-vip-releases-late': [
        'flap-vip-holder-link',
        'isolate-vip-holder',
        'hang-apiserver-on-vip-holder',
        'etcd-leader-down',
      ],
      'kube-vip-misses-renewal': [
        'power-off-master2',
        'scale-logapi-while-master2-down',
        'reboot-masters-in-turn',
        'reboot-master',
        'power-off-master',
      ],
    });
    expect(causes.map(({ effectMs }) => Math.round(effectMs / 1000))).toEqual([21, 14]);
    expect(result.unexplained).toBeUndefined();
  });

  test('have remedies with the present values, and what they improve', () => {
    expect(causes.map(({ remedy }) => remedy)).toEqual([
      'Set vip_leaseduration=24 (now 15), vip_renewdeadline=11 and vip_retryperiod=1 (now 2): the old holder then removes the VIP before its lease expires, and a failover takes up to 29.4 s instead of 24.8 s.',
      'Set --election-timeout=1000 (now 2500) and --heartbeat-interval=100 for etcd on fast networks and disks: renewals then wait up to 7 s instead of 10 s, and the VIP stays.',
    ]);
  });

  test('are explained step by step', () => {
    const steps = result.scenarios.find((scenario) => scenario.name === 'isolate-vip-holder')?.causes?.[0]
      ?.steps;
    expect(steps?.map(({ text }) => text)).toEqual([
      'isolate-host on cp-c: cp-c, which has the VIP, cannot renew its lease',
      'cp-b takes the VIP, which cp-c still has',
      'cp-c removes the VIP, 4.10 s later',
    ]);
  });

  test('have no cause in the election of etcd if the fault did not hit its leader', () => {
    const causesNow = causesAfter(name, (event) =>
      event.type === 'fault.prepared' ? { ...event, target: 'worker-1' } : event,
    );
    expect(causesNow).toEqual(['kube-vip-releases-late']);
  });

  test('have no cause in the release of the lease if a fault stopped kube-vip', () => {
    const record = recorded(name).scenarios.find(({ started }) => started.scenario === 'isolate-vip-holder');
    if (!record) throw new Error('no record of isolate-vip-holder');
    const stopped = record.events.map((event) => {
      if (event.type !== 'fault.prepared') return event;
      const processesDown = [{ host: event.target, process: 'kube-vip', how: 'paused' }] as const;
      return { ...event, effect: { ...event.effect, processesDown } };
    });
    const failed = { ...judgeScenario(record), causes: undefined };
    expect(withProvenCauses(record, failed).causes).toHaveLength(1);
    expect(withProvenCauses({ ...record, events: stopped }, failed).causes).toBeUndefined();
  });
});

describe('keepalived', () => {
  test('repeats no gratuitous ARP', () => {
    const name = 'v1.36.2-drop-vrrp-only';
    const repeated = (event: JournalEvent): JournalEvent =>
      event.type === 'vrrp.configured'
        ? { ...event, instances: event.instances.map((one) => ({ ...one, garpMasterRefreshS: 10 })) }
        : event;
    expect(causesAfter(name, (event) => event)).toEqual(['missed-gratuitous-arp']);
    expect(causesAfter(name, repeated)).toEqual([]);
  });

  test('leaves the VIP on a host whose apiserver is being upgraded', () => {
    const { causes = [] } = judgeRun(recorded('v1.33.4-upgrade'));
    expect(causes.map((cause) => [cause.name, cause.remedy])).toEqual([
      [
        'slow-health-check',
        'Set keepalived.advertInterval=1s (now 2s), keepalived.check.interval=1s (now 2s), keepalived.check.fall=2 (now 3): the VIP then leaves such a host within 6.70 s instead of 14.7 s. ' +
          'Reload keepalived on all hosts at once: while their advert intervals differ, several hold the VIP. ' +
          'For the lines to change: holdfast run upgrade --cluster foreign --change keepalived.advertInterval=1s,keepalived.check.interval=1s,keepalived.check.fall=2',
      ],
    ]);
    const withoutCheck = causesAfter('v1.33.4-upgrade', (event) =>
      event.type === 'vrrp.advert' ? { ...event, priority: 150 } : event,
    );
    expect(withoutCheck).toEqual([]);
  });

  test('waits for the answers of an apiserver that hangs', () => {
    const { causes = [] } = judgeRun(recorded('v1.34.3-hang-apiserver'));
    expect(causes.map((cause) => [cause.name, cause.remedy])).toEqual([
      [
        'hanging-health-check',
        'Set keepalived.check.interval=1s (now 2s): the VIP then leaves such a host within 5.88 s instead of 7.88 s. To try it: holdfast run hang-apiserver-on-vip-holder --change keepalived.check.interval=1s',
      ],
    ]);
    const refused = causesAfter('v1.34.3-hang-apiserver', (event) =>
      event.type === 'sample' && !event.ok ? { ...event, failure: 'refused' } : event,
    );
    expect(refused).toEqual(['slow-health-check']);
  });
});

test.each([
  [
    'v1.34.3-certificate',
    'Issue a new certificate for the apiserver on cp-b, with its present names and 10.10.110.100 (with kubeadm: move apiserver.crt and apiserver.key away, then kubeadm init phase certs apiserver --config with the configuration of this cluster, and that address in certSANs): clients then reach the API 30.3 s earlier.',
  ],
  [
    'v1.34.3-webhook',
    'Run at least two replicas of the webhook ledger-policy.example.com on different hosts: the loss of one then does not stop writes, which failed for 1 min 34 s.',
  ],
  [
    'v1.34.3-long-lease',
    'Set --leader-elect-lease-duration=15s (now 90s), --leader-elect-renew-deadline=10s (now 60s), --leader-elect-retry-period=1s (now 2s) for kube-controller-manager and kube-scheduler: another one takes over within 20.4 s instead of 1 min 40 s. In return, they restart whenever the API is away for longer than the renew deadline.',
  ],
])('%s has a remedy', (name, remedy) => {
  expect(judgeRun(recorded(name)).causes?.map((cause) => cause.remedy)).toEqual([remedy]);
});

test('after the VIP has moved, nodes do not learn that pods are gone', () => {
  const name = 'v1.34.3-roll-after-vip-moved';
  const [cause, ...others] = judgeRun(recorded(name)).causes ?? [];
  expect(others).toEqual([]);
  expect(cause?.name).toBe('missed-changes');
  expect(cause?.steps.map(({ text }) => text)).toEqual([
    'the VIP moves from 10-10-102-92.master to 10-10-102-91.master',
    'the pod default/logapi-78bb67c497-xmlnn is gone',
    '10-10-103-96.node still sends requests to pods that are gone',
    'the last of 43 such requests fails',
  ]);
  const withoutMove = causesAfter(name, (event) =>
    event.type === 'vip.address'
      ? { ...event, present: event.source === 'snapshot' && event.present }
      : event,
  );
  expect(withoutMove).toEqual([]);
});

describe('etcd', () => {
  test('apiservers are ready without it', () => {
    expect(namesIn(judgeRun(recorded('v1.36.2-etcd-member-down')))).toEqual(['ready-without-etcd']);
  });

  test('has lost its quorum when a limit for writes was exceeded', () => {
    const [cause] = causesWithLimit('v1.36.2-etcd-member-down', 'api-write outage 5s');
    expect(cause?.name).toBe('etcd-without-quorum');
    expect(cause?.remedy).toMatch(/^Run 3 etcd members \(now 2\)/);
  });

  test('keeps its quorum, but the apiserver with the VIP uses only the member that was lost', () => {
    const { causes = [] } = judgeRun(recorded('v1.34.3-stacked-etcd'));
    const remedy = causes.find(({ name }) => name === 'lost-own-etcd-member')?.remedy;
    expect(remedy).toBe(
      'List all etcd members in --etcd-servers of every apiserver (now only its own): clients then wait for up to 10.0 s instead of 19.7 s, and the VIP stays. In return, some requests hang for up to 40 s when the host of another member goes silent.',
    );
  });

  test('starts late, because kubelet needs it to delete the copy of its pod', () => {
    const name = 'v1.34.3-stacked-etcd';
    const causeOf = ({ scenarios: [record] }: RunRecord): CauseProof | undefined =>
      record && ownApiserverWithoutEtcd.prove(record, judgeScenario(record));
    // The outage that broke the limit came before.
    expect(namesIn(judgeRun(recorded(name)))).not.toContain(ownApiserverWithoutEtcd.name);
    const cause = causeOf(recorded(name));
    expect(Math.round((cause?.effectMs ?? 0) / 1000)).toBe(91);
    expect(cause?.remedy).toMatch(/^List all etcd members in --etcd-servers .* instead of 1 min 31 s late/);
    const others = recorded(name).events.filter(({ type }) => type !== 'logs.collected');
    expect(causeOf(runOf(others))).toBeUndefined();
  });
});

test('a Service uses the pods of a dead node until the node is marked as such', () => {
  const causes = causesWithLimit('v1.34.3-webhook', 'service outage 5s');
  const cause = causes.find(({ name }) => name === 'pods-of-a-dead-node');
  expect(cause?.steps.map(({ text }) => text)).toEqual([
    'power-off on worker-1: the pods on worker-1 no longer answer',
    'requests through worker-2 fail',
    'Kubernetes marks worker-1 and its pods as not ready',
  ]);
  expect(cause?.remedy).toMatch(/^Set --node-monitor-grace-period=20s \(now 50s\)/);
});

test('clients wait until the lease of kube-vip has expired', () => {
  const causes = causesWithLimit('v1.34.3-kube-vip', 'api outage 15s');
  const cause = causes.find(({ name }) => name === 'vip-waits-for-lease');
  expect(cause?.scenarios).toEqual(['isolate-vip-holder', 'kill-apiserver-on-vip-holder']);
  expect(cause?.remedy).toBe(
    'Let keepalived manage the VIP: with its defaults, another host takes it within 4.25 s instead of 24.8 s.',
  );
});

test('kube-vip has ended on all hosts, and kubelet does not restart it yet', () => {
  const causes = causesWithLimit('v1.34.3-restart-back-off', 'api outage 15s');
  const cause = causes.find(({ name }) => name === 'restart-back-off');
  expect(cause?.steps.map(({ log }) => log?.host)).toEqual(['cp-a', 'cp-b', 'cp-c']);
  expect(cause?.remedy).toBe(
    'Set vip_leaseduration=24 (now 5), vip_renewdeadline=11 and vip_retryperiod=1: kube-vip then ends less often, and kubelet does not delay its restart for up to 20.0 s.',
  );
});

test('a former holder of the VIP waits on dead connections', () => {
  const runs = BAD_RUNS.filter(({ wrong }) => wrong.startsWith('holdfast had to end connections'));
  expect(runs.map(({ events }) => namesIn(judgeRun(runOf(events()))))).toEqual(
    ['connections.ended', 'vip.deaf'].map(() => ['connections-from-the-vip']),
  );
});

test('a failure without a known cause is unexplained', () => {
  const run = BAD_RUNS.find(({ wrong }) => wrong === 'a node does not return');
  const { causes, unexplained } = judgeRun(runOf(run?.events() ?? []));
  expect(causes).toBeUndefined();
  expect(unexplained).toEqual(['power-off-vip-holder']);
});

test('a run that passed has neither causes nor unexplained failures', () => {
  const { verdict, causes, unexplained } = judgeRun(runOf(goodRun()));
  expect({ verdict, causes, unexplained }).toEqual({ verdict: 'pass' });
});

test('the proxy of k0s leaves an open connection with an apiserver that has lost its etcd member', () => {
  const [cause, ...others] = judgeRun(recorded('v1.34.3-k0s-open-connection')).causes ?? [];
  expect([cause?.name, others]).toEqual(['connection-outlasts-check', []]);
  expect(cause?.steps.at(-1)?.text).toBe('api-vip-reused-h2 is still connected to cp-b, and gets errors');
});

describe('apiservers that use all members of etcd', () => {
  const name = 'v1.34.3-kube-vip-all-etcd-members';

  test('let a healthy holder give up the VIP when a follower is cut off', () => {
    const [cause, ...others] = judgeRun(recorded(name)).causes ?? [];
    expect([cause?.name, others]).toEqual(['kube-vip-asks-lost-member', []]);
    expect(cause?.steps.at(-1)?.text).toBe('cp-b gives up the VIP, although no fault affects it');
  });

  test('are not blamed if kube-vip has logged no failed renewal', () => {
    const silent = (event: JournalEvent): JournalEvent =>
      JSON.parse(JSON.stringify(event).replaceAll('Failed to renew lease', 'Terminated')) as JournalEvent;
    expect(causesAfter(name, silent)).toEqual([]);
  });
});

describe('an etcd member that returns from a partition', () => {
  const name = 'v1.34.3-member-returns';

  test('disturbs the other apiservers until it knows the leader', () => {
    const [cause, ...others] = judgeRun(recorded(name)).causes ?? [];
    expect([cause?.name, others]).toEqual(['member-returns-without-leader', []]);
    expect(cause?.steps.map(({ text }) => text)).toEqual([
      'isolate-host ends: etcd on cp-c is reachable, but has no leader',
      'the apiserver on cp-a, which uses it, fails a health check',
      'cp-b gives up the VIP',
      'etcd on cp-c knows the leader',
    ]);
  });

  test.each<[string, (event: JournalEvent) => JournalEvent]>([
    [
      'it knows a leader at once',
      (event) => (event.type === 'etcd.member' ? { leaderId: event.memberId, ...event } : event),
    ],
    [
      'the others have none either',
      (event) =>
        event.type === 'etcd.member' && event.host !== 'cp-c' ? { ...event, leaderId: undefined } : event,
    ],
    [
      'no other apiserver is disturbed',
      (event) =>
        event.type === 'sample' && event.probe === 'apiserver-cp-a' ? { ...event, ok: true } : event,
    ],
  ])('is not blamed if %s', (_, change) => {
    expect(judgeRun(runOf(recorded(name).events.map(change))).unexplained).toEqual(['isolate-vip-holder']);
  });
});

describe('kube-vip as a DaemonSet', () => {
  const name = 'v1.34.3-kube-vip-daemon-set';

  test('keeps the VIP on a host whose apiserver was killed', () => {
    const [cause, ...others] = judgeRun(recorded(name)).causes ?? [];
    expect([cause?.name, others]).toEqual(['kube-vip-keeps-lease', []]);
    expect(cause?.remedy).toMatch(
      /KUBERNETES_SERVICE_HOST from the field status.hostIP .* KUBERNETES_SERVICE_PORT=6443/,
    );
  });

  test('is not blamed for that if it uses the apiserver on its own host', () => {
    const withOwn = (event: JournalEvent): JournalEvent =>
      JSON.parse(JSON.stringify(event).replaceAll(',"isThroughService":true', '')) as JournalEvent;
    expect(causesAfter(name, withOwn)).toEqual([]);
  });
});

test('with the short lease of kubespray, the holder gives up the VIP before etcd has a new leader', () => {
  const [cause] = judgeRun(recorded('v1.34.3-kube-vip-short-lease')).causes ?? [];
  expect(cause?.steps.slice(1, 3).map(({ text }) => text)).toEqual([
    'cp-a gives up the VIP, although its apiserver runs',
    'etcd has a new leader, cp-c',
  ]);
});
