// Every rule on every recorded scenario, as if all checks had failed during the whole scenario and no outage were allowed. Only the mechanisms
// that the record proves may remain.
import { expect, test } from 'vitest';
import { RECORDED, recorded } from '../../../../test/fixtures/runs/recorded/read.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { judgeScenario } from '../../assembly/judge.ts';
import { HARM_BY_SUBJECT, type Violation, type ViolationSubject } from '../../result/violations.ts';
import { withProvenCauses } from './index.ts';

const RELEASED_LATE = ['kube-vip-releases-late', 'vip-waits-for-lease'];
const RENEWAL_MISSED = ['kube-vip-misses-renewal'];

/** Recorded run → scenario → causes. */
const MECHANISMS: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  'v1.34.3-check-notices-balancer': { 'stop-balancer-on-vip-holder': [] },
  'power-off-vip-holder': { 'power-off-vip-holder': [] },
  'power-off-vip-holder-all-series': { 'power-off-vip-holder': [] },
  'power-off-vip-holder-samples-lost': { 'power-off-vip-holder': [] },
  'v1.33.4-upgrade': { upgrade: ['slow-health-check'] },
  'v1.33.4-watched-upgrade': { watch: [] },
  'v1.34.3-blind-check': { 'isolate-vip-holder': ['blind-health-check'] },
  'v1.34.3-certificate': { 'power-off-vip-holder': ['rejected-certificate'] },
  'v1.34.3-hang-apiserver': { 'hang-apiserver-on-vip-holder': ['hanging-health-check'] },
  'v1.34.3-long-lease': { 'scale-without-controller-manager': ['leader-lease-not-expired'] },
  'v1.34.3-member-returns': {
    'isolate-vip-holder': [
      'vip-waits-for-lease',
      'member-returns-without-leader',
      'apiserver-keeps-silent-member',
    ],
  },
  'v1.34.3-restart-back-off': { 'many-failovers': ['vip-waits-for-lease', 'restart-back-off'] },
  'v1.34.3-roll-after-vip-moved': { 'roll-after-vip-moved': ['missed-changes'] },
  'v1.34.3-interrupted': { 'power-off-vip-holder': [] },
  'v1.34.3-k0s-open-connection': { 'etcd-leader-down': ['connection-outlasts-check'] },
  'v1.34.3-kube-vip-all-etcd-members': { 'isolate-master': ['kube-vip-asks-lost-member'] },
  'v1.34.3-kube-vip-daemon-set': { 'kill-apiserver-on-vip-holder': ['kube-vip-keeps-lease'] },
  'v1.34.3-kube-vip-short-lease': { 'etcd-leader-down': [...RENEWAL_MISSED, 'vip-waits-for-lease'] },
  'v1.34.3-kube-vip': {
    'kill-apiserver-on-vip-holder': ['vip-waits-for-lease'],
    'isolate-vip-holder': RELEASED_LATE,
    'hang-kube-vip-on-vip-holder': [],
  },
  'v1.33.4-upgrade-control-plane': { 'upgrade-control-plane': [] },
  'v1.34.3-kube-vip-failures': {
    'etcd-leader-down': ['kube-vip-releases-late', 'lost-own-etcd-member'],
    'flap-vip-holder-link': RELEASED_LATE,
    'hang-apiserver-on-vip-holder': RELEASED_LATE,
    'isolate-vip-holder': RELEASED_LATE,
    'power-off-master': RENEWAL_MISSED,
    'power-off-master2': RENEWAL_MISSED,
    'reboot-master': RENEWAL_MISSED,
    'reboot-masters-in-turn': RENEWAL_MISSED,
    'scale-logapi-while-master2-down': RENEWAL_MISSED,
  },
  'v1.34.3-stacked-etcd': {
    'etcd-leader-down': ['lost-own-etcd-member', 'own-apiserver-without-etcd', 'connections-from-the-vip'],
  },
  'v1.34.3-webhook': { 'long-power-cut-of-a-worker': ['pods-of-a-dead-node', 'unreachable-webhook'] },
  'v1.36.2-cut-vip-holder-from-etcd': { 'cut-vip-holder-from-etcd': ['ready-without-etcd'] },
  'v1.36.2-drop-vrrp-only': { 'drop-vrrp-only': ['missed-gratuitous-arp'] },
  'v1.36.2-etcd-member-down': { 'etcd-member-down': ['etcd-without-quorum', 'ready-without-etcd'] },
  'v1.36.2-power-off-vip-holder': { 'power-off-vip-holder': [] },
  'v1.4.5-power-off-vip-holder': { 'power-off-vip-holder': [] },
};

function mechanismsIn(record: ScenarioRecord): readonly string[] {
  const { started } = record;
  const limits = ['api', 'api-write', 'service', 'apiserver', 'etcd'].map(
    (subject) => `${subject} outage 1ms`,
  );
  const strict = { ...record, started: { ...started, checks: [...started.checks, 'limits-kept'], limits } };
  const result = judgeScenario(strict);
  const checks = result.checks.map((check) => {
    return { ...check, verdict: 'fail' as const, moment: { fromMs: started.atMs } };
  });
  const always = (Object.keys(HARM_BY_SUBJECT) as ViolationSubject[]).map((subject): Violation => ({
    check: '',
    harm: HARM_BY_SUBJECT[subject],
    subject,
    explanation: '',
    moment: { fromMs: started.atMs },
  }));
  const violations = [...always, ...(result.violations ?? [])];
  const { causes = [] } = withProvenCauses(strict, {
    ...result,
    verdict: 'fail',
    checks,
    violations,
    causes: undefined,
  });
  return causes.map(({ name }) => name);
}

test.each(RECORDED)('%s has only its own causes', (name) => {
  const found = recorded(name).scenarios.map((record) => [record.started.scenario, mechanismsIn(record)]);
  expect(Object.fromEntries(found)).toEqual(MECHANISMS[name]);
});
