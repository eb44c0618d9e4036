// Checks how a load balancer fits with the other programs on its host: keepalived and the apiserver.
import { findApiBackends } from '../../config/haproxy/api-backends.ts';
import { programOfCommand } from '../../config/keepalived/keepalived-scripts.ts';
import { type BalancerFile, servesOtherHosts } from '../../domain/balancer.ts';
import type { LintFinding } from '../../domain/finding.ts';
import { API_PORT } from '../../domain/ports.ts';
import { valueIfRead, type KnownClusterFacts, type Snapshot } from '../../domain/snapshot.ts';
import type { TrackScript, VrrpInstance } from '../../domain/vrrp.ts';
import { balancerCheckKind } from '../../model/balancer-checks.ts';
import { curlCommandsOf } from '../../model/election.ts';
import { formatNameList } from '../../util/text.ts';
import { CURL_CLIENT_CERT_HINT } from '../keepalived/requests.ts';
import { clusterFactsOfSnapshot, withClientCertificateAdvice } from '../cluster-facts.ts';
import { fatalRule, defineRuleSet, weaknessRule } from '../rule.ts';

export const BALANCER_NEIGHBOUR_RULES = defineRuleSet({
  subject: 'HAProxy and nginx',
  needs: ['balancers'],
  uses: ['vrrp'],
  rules: {
    'check-ignores-balancer': weaknessRule(
      'No check of keepalived notices that the balancer is down.',
      'Let a check request /readyz through the balancer.',
    ),
    'check-finds-no-listener': fatalRule(
      'keepalived checks an address on which the balancer does not listen.',
      'Let the balancer listen on 127.0.0.1 too.',
    ),
    'balancer-port-taken': fatalRule(
      'The balancer and the apiserver need the same port of one host.',
      'Give the balancer another port.',
    ),
  },
  check: (snapshot) => {
    const known = clusterFactsOfSnapshot(snapshot);
    return snapshot.balancers.flatMap((one) => {
      const instances = instancesBeside(one, snapshot);
      const scripts = instances.flatMap(({ trackScripts }) => trackScripts);
      return [
        ...lintUnmonitoredBalancer(one, instances, known, snapshot.access === 'hosts'),
        ...lintListenAddresses(one, scripts, known),
      ];
    });
  },
});

/** Returns the keepalived instances on the balancer's host. */
export function instancesBeside(
  { file, keepalivedHosts }: BalancerFile,
  { vrrp, access }: Snapshot,
): readonly VrrpInstance[] {
  return (valueIfRead(vrrp) ?? []).filter(({ host }) =>
    access === 'hosts' ? file.startsWith(`${host}:`) : (keepalivedHosts?.includes(host) ?? true),
  );
}

/**
 * Reports a balancer that no check of keepalived looks at, because the VIP would then stay on a host whose balancer is down.
 * @param isRunning whether the file was read from a host
 */
function lintUnmonitoredBalancer(
  balancer: BalancerFile,
  instances: readonly VrrpInstance[],
  known: KnownClusterFacts,
  isRunning: boolean,
): LintFinding[] {
  const { file, program, ports } = balancer;
  const serving = findApiBackends([balancer]).filter(
    ({ backend: { frontends } }) => frontends.length === 0 || frontends.some(servesOtherHosts),
  );
  const scripts = instances.flatMap(({ trackScripts }) => trackScripts);
  const checked = {
    program: program === 'nginx' ? ('nginx' as const) : ('haproxy' as const),
    ports,
    isOtherPort: () => true,
  };
  const checks = [...scripts, ...instances.flatMap(({ otherChecks = [] }) => otherChecks)];
  const isIgnored = checks.every((check) => balancerCheckKind(check, checked) === 'nothing');
  if (serving.length === 0 || scripts.length === 0 || !isIgnored) return [];
  const names = scripts.map(({ name, command, content }) =>
    content === undefined ? name : `${name} (${programOfCommand(command)})`,
  );
  const [port = 8443] = serving.flatMap(({ backend }) => backend.frontends.flatMap(({ ports }) => ports));
  return [
    {
      id: 'check-ignores-balancer',
      severity: 'weakness',
      where: file,
      what: `keepalived checks only ${formatNameList([...new Set(names)])}, which does not look at ${program}`,
      ...(isRunning && { proof: `no check names port ${port} or the process` }),
      consequence: `the VIP stays on a host whose ${program} is down, and no client reaches the API`,
      remedy: withClientCertificateAdvice(
        `if ${program} listens on 127.0.0.1, let a vrrp_script request https://127.0.0.1:${port}/readyz`,
        CURL_CLIENT_CERT_HINT,
        known,
      ),
    },
  ];
}

function lintListenAddresses(
  balancer: BalancerFile,
  scripts: readonly TrackScript[],
  known: KnownClusterFacts,
): LintFinding[] {
  const { program } = balancer;
  const requests = scripts.flatMap(curlCommandsOf);
  return findApiBackends([balancer]).flatMap(({ backend: { servers, frontends }, where }) => {
    const binds = frontends.flatMap((frontend) => frontend.binds);
    const own = servers.filter(({ address }) => known.holderAddresses?.includes(address));
    const taken = binds.find(
      ({ address, port }) => address === '' && own.some((one) => (one.port ?? port) === port),
    );
    const isLocal = ({ address }: (typeof binds)[number]): boolean =>
      /^(127\.|localhost|$)|[{$«<]/.test(address);
    const missed = binds.find(
      ({ port }) =>
        port !== (known.apiPort ?? API_PORT) &&
        !binds.some((bind) => bind.port === port && isLocal(bind)) &&
        requests.some((request) => new RegExp(`//(127\\.0\\.0\\.1|localhost):${port}\\b`).test(request)),
    );
    const findings: LintFinding[] = [];
    if (taken) {
      findings.push({
        id: 'balancer-port-taken',
        severity: 'mistake',
        where,
        what: `${program} and the apiserver both listen on port ${taken.port} of the same host`,
        consequence: 'the one that starts second fails',
        remedy: `let ${program} listen on another port, such as 8443, and use that in the address of the API`,
        seenIn: ['https://github.com/kubernetes/kubeadm/issues/2472'],
      });
    }
    if (missed) {
      findings.push({
        id: 'check-finds-no-listener',
        severity: 'mistake',
        where,
        what: `keepalived checks port ${missed.port} on the loopback, but ${program} listens only on ${missed.address}`,
        consequence: 'the check fails on every host',
        remedy: `let ${program} listen on 127.0.0.1:${missed.port} too`,
      });
    }
    return findings;
  });
}
