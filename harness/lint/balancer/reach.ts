// Finds load balancers that some clients cannot use, and those that suggest a control plane without a third host.
import { findApiBackends } from '../../config/haproxy/api-backends.ts';
import { type BalancerFile, isReadCompletely } from '../../domain/balancer.ts';
import type { LintFinding } from '../../domain/finding.ts';
import { defineRuleSet, weaknessRule } from '../rule.ts';

export const BALANCER_REACH_RULES = defineRuleSet({
  subject: 'HAProxy and nginx',
  needs: ['balancers'],
  rules: {
    'balancer-ends-tls': weaknessRule(
      'The balancer decrypts the connections to the API, so client certificates do not reach the apiservers.',
      'Forward TCP: mode tcp without ssl in HAProxy, or the block stream in nginx.',
    ),
  },
  borrows: ['two-masters'],
  check: ({ balancers, design }) => {
    const isForwarded = findApiBackends(balancers).some(({ backend }) =>
      backend.servers.every(({ usesTls }) => !usesTls),
    );
    return {
      findings: [
        ...balancers.flatMap((one) => lintTlsTermination(one, isForwarded)),
        // With a description of the cluster, the rules for its hosts know the number of etcd members.
        ...(design ? [] : balancers.flatMap(lintTwoApiservers)),
      ],
      files: balancers.flatMap(({ file, httpProxies = [] }) => (httpProxies.length > 0 ? file : [])),
      checked: balancers.flatMap(({ file, httpProxies = [] }) =>
        httpProxies.map(({ name, line }) => `${file}:${line}: how nginx passes requests to ${name}`),
      ),
    };
  },
});

/** @param isForwarded whether another backend forwards TCP, in which case this one may be meant for clients with tokens */
function lintTlsTermination(balancer: BalancerFile, isForwarded: boolean): LintFinding[] {
  const { file, program, httpProxies = [] } = balancer;
  const backends = findApiBackends([balancer]).flatMap(({ backend }) =>
    backend.servers.some(({ usesTls }) => usesTls) ? backend : [],
  );
  return [...backends, ...httpProxies].map(({ name, line }) => ({
    id: 'balancer-ends-tls',
    severity: isForwarded ? 'note' : 'weakness',
    where: `${file}:${line}`,
    what: `${program} opens its own TLS connections to the apiservers of ${name}`,
    consequence:
      'client certificates do not reach the apiservers, so kubelets and administrators cannot log in through it',
    remedy: `unless all of its clients use tokens, ${program === 'nginx' ? 'forward TCP in the block stream instead' : 'set mode tcp, and remove ssl from bind and the servers; health checks then need check-ssl'}`,
  }));
}

function lintTwoApiservers(balancer: BalancerFile): LintFinding[] {
  if (!isReadCompletely(balancer)) return [];
  return findApiBackends([balancer]).flatMap(({ backend: { name, servers }, where }) => {
    const isPair = servers.length === 2 && new Set(servers.map(({ address }) => address)).size === 2;
    if (!isPair || servers.some(({ mayBeSeveral }) => mayBeSeveral)) return [];
    return {
      id: 'two-masters',
      severity: 'note',
      where,
      what: `${name} has only two apiservers`,
      consequence: 'if etcd runs on these two hosts alone, the loss of either stops the API',
      remedy: 'add a third control-plane node, or make sure that etcd has three members',
    };
  });
}
