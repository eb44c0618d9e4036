// A cause ends when the state of the cluster says so, however long clients fail. All times are in seconds since the first fault.
import { expect, test } from 'vitest';
import { proofSpan } from '../../../harness/judge/verdict/causes/cause.ts';
import { CAUSES } from '../../../harness/judge/verdict/causes/index.ts';
import { judgeScenario } from '../../../harness/judge/assembly/judge.ts';
import { isAccepted } from '../../../harness/judge/verdict/violations/violations.ts';
import { weakness } from '../../support/verdicts.ts';
import { measuredLonger, onIdleMachine, RESET, secondsSinceFault, withSamples } from './lengthen.ts';
import { journalRecord } from './stored.ts';
import { withLimit } from './worsen.ts';

type Outage = readonly [journal: string, probe: string, fromS: number, coveredUntilS: number, limit?: string];

// prettier-ignore
const OUTAGES: Readonly<Record<string, Outage>> = {
  'all-pods-on-one-node': ['cases/overlapping-faults', 'logapi-10-10-103-96.node', 21, 86, 'service outage 1s'],
  'apiserver-keeps-silent-member': ['cases/apiserver-keeps-silent-member', 'api-vip-new', 0, 47, 'api-access outage 1s'],
  'balancer-keeps-lost-server': ['cases/balancer-takes-turns', 'api-vip-new-h2', 100, 114],
  'blind-health-check': ['recorded/v1.34.3-blind-check', 'api-vip-new', 22, 38],
  'brief-takeover': ['cases/standby-takes-over-briefly', 'api-vip-new', 1, 14],
  'check-kept-succeeding': ['cases/check-always-succeeds', 'api-vip-new', 0, 34],
  'check-never-ran': ['cases/check-never-runs', 'api-vip-new', 17, 23],
  'check-was-disabled': ['cases/check-never-runs', 'api-vip-new', 17, 23],
  'connection-outlasts-check': ['recorded/v1.34.3-k0s-open-connection', 'api-vip-reused-h2', 1, 50],
  'endpoint-on-one-host': ['cases/only-balancer-off', 'api-vip-reused', 0, 9],
  'etcd-connects-from-the-vip': ['cases/etcd-from-the-vip', 'api-vip-reused', 19, 33],
  'etcd-elects-no-leader': ['cases/votes-behind-a-backoff', 'api-read-quorum', 1, 23],
  'etcd-without-quorum': ['cases/livez-without-quorum', 'api-write', 1, 32, 'api-access outage 1s'],
  'hanging-health-check': ['recorded/v1.34.3-hang-apiserver', 'api-vip-new', 1, 14],
  'holder-cut-from-etcd': ['cases/holder-cut-from-etcd-leader', 'api-read-quorum', 1, 15, 'api-access outage 1s'],
  'impaired-holder-keeps-vip': ['cases/holder-with-slow-disk', 'api-read-quorum', 0, 30],
  'kube-vip-asks-lost-member': ['cases/log-of-kube-vip-is-gone', 'api-vip-new', 5, 35],
  'kube-vip-keeps-lease': ['recorded/v1.34.3-kube-vip-daemon-set', 'api-vip-new', 1, 123],
  'kube-vip-misses-renewal': ['recorded/v1.34.3-kube-vip-failures', 'api-vip-new', 10, 18],
  'kube-vip-releases-late': ['recorded/v1.34.3-kube-vip-failures#4', 'api-vip-new', 18, 31],
  'lost-own-etcd-member': ['cases/apiserver-notices-etcd-late', 'api-vip-reused', 0, 15, 'api-access outage 1s'],
  'member-returns-without-leader': ['cases/log-of-kube-vip-is-gone', 'api-vip-reused', 20, 35],
  'missed-changes': ['cases/pods-restart-at-a-join', 'logapi-worker-2', 11, 66],
  'missed-gratuitous-arp': ['recorded/v1.36.2-drop-vrrp-only', 'api-vip-reused', 13, 44],
  'no-other-master': ['cases/five-faults-on-cgroup-v2', 'api-vip-reused', 112, 139, 'api-access outage 1s'],
  'pods-of-a-dead-node': ['cases/database-hangs', 'logapi-w-1', 0, 124, 'service outage 1s'],
  'ready-without-etcd': ['recorded/v1.36.2-etcd-member-down', 'api-vip-new', 10, 17],
  'rejected-certificate': ['cases/holder-with-expired-certificate', 'api-vip-new', 0, 111],
  'restart-back-off': ['recorded/v1.34.3-restart-back-off', 'api-vip-new', 63, 87],
  'second-holder-cannot-serve': ['cases/zone-cut-behind-haproxy', 'api-vip-new', 1, 57, 'api-access outage 1s'],
  'slow-etcd-leader': ['cases/leader-without-bandwidth', 'api-read-quorum', 1, 43],
  'slow-health-check': ['recorded/v1.33.4-upgrade', 'api-vip-new', 20, 36],
  'unreachable-pods-stay-ready': ['cases/workers-cut-apart', 'service-from-worker-2', 1, 206],
  'unreachable-webhook': ['recorded/v1.34.3-webhook', 'api-write', 0, 99],
  'vip-does-not-move': ['cases/keepalived-without-check', 'api-vip-reused', 0, 34],
  'vip-stays-without-balancer': ['cases/nginx-hangs-unnoticed', 'api-write', 1, 24],
  'vip-waits-for-lease': ['recorded/v1.34.3-kube-vip', 'api-vip-new', 1, 34, 'api-access outage 1s'],
};

/** These causes explain no outage of a client in their journals. */
const OTHERS: Readonly<Record<string, readonly [journal: string, endS: number]>> = {
  'balancer-uses-unready-apiserver': ['cases/nginx-tries-late', 77],
  'connections-from-the-vip': ['cases/etcd-followers-cannot-talk', 150],
  'holders-lose-each-other': ['cases/two-holders-and-a-mask', 45],
  'leader-lease-not-expired': ['recorded/v1.34.3-long-lease', 95],
  'node-cannot-reach-api': ['cases/workers-go-unheard', 54],
  'node-keeps-lost-server': ['cases/workers-of-rke2-not-ready', 46],
  'own-apiserver-without-etcd': ['recorded/v1.34.3-stacked-etcd', 103],
  'standbys-take-over-together': ['cases/standbys-take-over-together', 102],
  'vip-returns-too-early': ['cases/vip-returns-too-early', 27],
};

test('every cause has a journal here', () => {
  expect(Object.keys({ ...OUTAGES, ...OTHERS }).toSorted()).toEqual(
    CAUSES.map(({ name }) => name).toSorted(),
  );
});

test.each(Object.entries(OUTAGES))(
  'accepting %s covers an outage up to its end, and no second more',
  (cause, [journal, probe, fromS, untilS, limit]) => {
    const stored = onIdleMachine(
      limit === undefined ? journalRecord(journal) : withLimit(journalRecord(journal), limit),
    );
    const causes = (judgeScenario(stored).causes ?? []).map(({ name }) => name);
    expect(causes).toContain(cause);
    const accept = causes
      .flatMap((name) => weakness(name, ['*'], 'repair', 'known'))
      .map((entry) => ({ ...entry, overLimits: true }));
    const record = measuredLonger({ ...stored, run: { ...stored.run, accept } }, 150);
    const isCovered = (toS: number): boolean => {
      const { violations = [] } = judgeScenario(
        withSamples(record, probe, [fromS, toS], ({ ok }) => ok && RESET),
      );
      const own = violations.filter((one) => one.probe === probe);
      return own.length > 0 && own.every(isAccepted);
    };
    expect([untilS, untilS + 1].map(isCovered)).toEqual([true, false]);
  },
);

test.each(Object.entries(OTHERS))(
  '%s ends at the same time if clients go on failing',
  (cause, [journal, endS]) => {
    const stored = measuredLonger(onIdleMachine(journalRecord(journal)), 60);
    const endsS = [stored, withSamples(stored, 'api-(read.*|write)', [endS + 1, endS + 50], () => RESET)].map(
      (record) => {
        const proof = CAUSES.find(({ name }) => name === cause)?.prove(record, judgeScenario(record));
        return proof && Math.round(secondsSinceFault(record, proofSpan(proof).toMs));
      },
    );
    expect(endsS).toEqual([endS, endS]);
  },
);
