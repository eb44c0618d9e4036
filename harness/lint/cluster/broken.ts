// Finds what has already failed. Each cause gives one finding: a host that is down is reported once, and its etcd member, apiserver and
// network paths are not reported separately.
import { downHosts } from '../../domain/down-hosts.ts';
import { atLocations, type Defect } from '../../domain/finding.ts';
import {
  type EtcdMember,
  valueIfRead,
  hasNeverStarted,
  isBroken,
  describeHealthProblem,
  type Snapshot,
} from '../../domain/snapshot.ts';
import { formatNameList } from '../../util/text.ts';
import { type RuleFinding, noteRule, defineRuleSet, weaknessRule } from '../rule.ts';

export const BROKEN_NOW_RULES = defineRuleSet({
  subject: 'Broken now',
  needs: [],
  uses: ['nodes', 'etcd', 'apiservers'],
  rules: {
    'host-down': weaknessRule(
      'A host of the control plane or of etcd is down.',
      'Start it, or remove its etcd member and replace it.',
      { isBrokenNow: true },
    ),
    'node-not-ready': noteRule('A node is not Ready.', 'Check the host and its kubelet.', {
      isBrokenNow: true,
    }),
    'etcd-member-missing': weaknessRule(
      'An etcd member is down, was never started, or is a learner.',
      'Start, promote or remove it.',
      { isBrokenNow: true, followsFrom: ['host-down'] },
    ),
    'apiserver-not-ready': weaknessRule('An apiserver is not ready.', 'Read the log of that apiserver.', {
      isBrokenNow: true,
      followsFrom: ['host-down', 'etcd-member-missing', 'secrets-unreadable'],
    }),
  },
  check: (snapshot) => [
    ...lintDownHosts(snapshot),
    ...lintMissingEtcdMembers(valueIfRead(snapshot.etcd) ?? []),
    ...lintUnreadyApiservers(snapshot),
  ],
});

function lintDownHosts(snapshot: Snapshot): readonly RuleFinding[] {
  const { design, unreachable = [] } = snapshot;
  const controlPlaneHosts = (design?.hosts ?? []).filter(({ roles }) =>
    roles.some((role) => role !== 'node'),
  );
  const down = downHosts(snapshot).filter((host) => controlPlaneHosts.some(({ name }) => name === host));
  const notReady = (valueIfRead(snapshot.nodes) ?? []).flatMap(({ name, isReady }) => (isReady ? [] : name));
  const others = notReady.filter((name) => !down.includes(name));
  const notReadyFinding: RuleFinding = {
    id: 'node-not-ready',
    severity: 'note',
    ...atLocations(others),
    what: `${formatNameList(others)} ${others.length === 1 ? 'is' : 'are'} not Ready`,
    consequence: 'pods there do not count',
    remedy: 'check the host and its kubelet, or delete the node if it is gone for good',
  };
  return [
    ...down.map((host): Defect => ({
      id: 'host-down',
      severity: 'weakness',
      where: host,
      what: `${host} is down`,
      consequence: 'the control plane tolerates one failure fewer',
      proof: `${unreachable.includes(host) ? 'no command can be run there' : 'its node is not Ready'}, and nothing on it answers`,
      remedy: `start ${host}; if it is gone for good, remove its etcd member and replace it`,
    })),
    ...(others.length > 0 ? [notReadyFinding] : []),
  ];
}

function lintMissingEtcdMembers(members: readonly EtcdMember[]): readonly Defect[] {
  // If no member is healthy, the cause is a lost quorum or an alarm, which makes even running members fail their health checks.
  const isEveryMemberUnhealthy = members.every(({ health }) => health !== 'healthy');
  return members.flatMap(({ name, host, isVoter, health }) => {
    const found = (where: string, what: string, remedy: string): Defect => ({
      id: 'etcd-member-missing',
      severity: 'weakness',
      where,
      what,
      consequence: 'etcd tolerates fewer failures than its number of members suggests',
      proof: describeHealthProblem(`the member ${name}`, health) ?? `etcd lists ${name} as a learner`,
      remedy,
    });
    if (hasNeverStarted(health))
      return found(
        name,
        'an etcd member was added, but never started',
        'start it, or remove it with etcdctl member remove',
      );
    if (!isVoter)
      return found(
        name,
        'an etcd member is a learner, which does not vote',
        'promote it with etcdctl member promote',
      );
    if (!isBroken(health) || (isEveryMemberUnhealthy && health.cause === 'reports-unhealthy')) return [];
    return found(host ?? name, `the etcd member ${health.broken}`, 'start it, or replace it');
  });
}

/** Reports only apiservers that answered no test request. The others already have a finding from their test results. */
function lintUnreadyApiservers({ apiservers, answers }: Snapshot): readonly Defect[] {
  const asked = (valueIfRead(answers) ?? [])
    .filter((one) => one.answers.some(({ outcome }) => outcome !== 'silent'))
    .map(({ host }) => host);
  return (valueIfRead(apiservers) ?? []).flatMap(({ host, health }) =>
    isBroken(health) && !asked.includes(host)
      ? {
          id: 'apiserver-not-ready',
          severity: 'weakness',
          where: host,
          what: `${host} has no apiserver that is ready`,
          consequence: 'one apiserver fewer can take over',
          proof: `its apiserver ${health.broken}`,
          remedy: `read the log of the apiserver on ${host}, and check that clients can reach its port`,
        }
      : [],
  );
}
