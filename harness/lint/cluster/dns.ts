// Finds a cluster DNS that is down, or that runs on only one node.
import type { Defect } from '../../domain/finding.ts';
import type { DnsPod } from '../../domain/inspection.ts';
import { valueIfRead } from '../../domain/snapshot.ts';
import { pluralize } from '../../util/text.ts';
import { mistakeRule, defineRuleSet, weaknessRule } from '../rule.ts';

export const DNS_ON_ONE_NODE_ID = 'dns-on-one-node';

export const DNS_RULES = defineRuleSet({
  subject: 'DNS',
  needs: ['dns'],
  rules: {
    'dns-down': mistakeRule('The DNS of the cluster has no ready pod.', 'Repair its pods.', {
      isBrokenNow: true,
    }),
    [DNS_ON_ONE_NODE_ID]: weaknessRule(
      'All ready pods of DNS run on one node.',
      'Run two replicas or more, with an anti-affinity.',
    ),
  },
  check: ({ dns, nodes }) => lintDns(dns, valueIfRead(nodes)?.length),
});

function lintDns(pods: readonly DnsPod[], nodes: number | undefined): Defect[] {
  const ready = pods.flatMap(({ node, isReady }) => (isReady ? (node ?? []) : []));
  const [node, ...others] = new Set(ready);
  if (node === undefined) {
    return [
      {
        id: 'dns-down',
        severity: 'mistake',
        where: 'kube-system/kube-dns',
        what: 'the DNS of the cluster has no ready pod',
        consequence: 'names do not resolve',
        proof: `${pluralize(pods.length, 'pod')} with the label k8s-app=kube-dns or coredns, none of them Ready`,
        remedy: 'find the reason with kubectl -n kube-system describe pods -l k8s-app=kube-dns',
      },
    ];
  }
  if (others.length > 0 || nodes === 1) return [];
  return [{ ...dnsOnOneNodeFinding(node), proof: `${pluralize(ready.length, 'ready pod')}, on ${node}` }];
}

export function dnsOnOneNodeFinding(node: string): Omit<Defect, 'proof'> {
  return {
    id: DNS_ON_ONE_NODE_ID,
    severity: 'weakness',
    where: node,
    what: `the DNS of the cluster runs on ${node} alone`,
    consequence: 'names do not resolve until its pods are replaced',
    remedy: 'run two replicas or more, with a podAntiAffinity for kubernetes.io/hostname, and restart them',
    shows: { when: 'loss', hosts: [node] },
  };
}
