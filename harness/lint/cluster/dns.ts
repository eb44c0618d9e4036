// Finds a cluster DNS that is down, or that runs on only one node.
import type { Defect } from '../../domain/finding.ts';
import type { DnsPod } from '../../domain/inspection.ts';
import { ifRead } from '../../domain/snapshot.ts';
import { count } from '../../util/text.ts';
import { mistake, ruleSet, weakness } from '../rule.ts';

export const DNS_RULES = ruleSet({
  subject: 'DNS',
  needs: ['dns'],
  rules: {
    'dns-down': mistake('The DNS of the cluster has no ready pod.', 'Repair its pods.', {
      isBrokenNow: true,
    }),
    'dns-on-one-node': weakness(
      'All ready pods of DNS run on one node.',
      'Run two replicas or more, with an anti-affinity.',
    ),
  },
  check: ({ dns, nodes }) => lintDns(dns, ifRead(nodes)?.length),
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
        proof: `${count(pods.length, 'pod')} with the label k8s-app=kube-dns or coredns, none of them Ready`,
        remedy: 'find the reason with kubectl -n kube-system describe pods -l k8s-app=kube-dns',
      },
    ];
  }
  if (others.length > 0 || nodes === 1) return [];
  return [
    {
      id: 'dns-on-one-node',
      severity: 'weakness',
      where: node,
      what: `the DNS of the cluster runs on ${node} alone`,
      consequence: 'names do not resolve until its pods are replaced',
      proof: `${count(ready.length, 'ready pod')}, on ${node}`,
      remedy: 'run two replicas or more, with a podAntiAffinity for kubernetes.io/hostname, and restart them',
      shows: { when: 'loss', hosts: [node] },
    },
  ];
}
