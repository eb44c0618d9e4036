// Checks how a load balancer fits with the other programs on its host: keepalived and the apiserver.
import { findApiBackends } from '../../config/haproxy/api-backends.ts';
import type { BalancerFile } from '../../domain/balancer.ts';
import type { LintFinding } from '../../domain/finding.ts';
import { API_PORT } from '../../domain/ports.ts';
import { valueIfRead, type KnownClusterFacts } from '../../domain/snapshot.ts';
import type { TrackScript } from '../../domain/vrrp.ts';
import { curlCommandsOf } from '../../model/election.ts';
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
    const scripts = (valueIfRead(snapshot.vrrp) ?? []).flatMap(({ trackScripts }) => trackScripts);
    const known = clusterFactsOfSnapshot(snapshot);
    return snapshot.balancers.flatMap((one) => [
      ...lintUnmonitoredBalancer(one, scripts, known),
      ...lintListenAddresses(one, scripts, known),
    ]);
  },
});

/** Reports a balancer that no keepalived script checks, because the VIP would then stay on a host whose balancer is down. */
function lintUnmonitoredBalancer(
  balancer: BalancerFile,
  scripts: readonly TrackScript[],
  known: KnownClusterFacts,
): LintFinding[] {
  const { file, program } = balancer;
  const serving = findApiBackends([balancer]);
  const ignores = scripts.filter(
    ({ command, content }) => !content?.includes('$') && ignoresBalancer(content ?? command, balancer),
  );
  if (serving.length === 0 || scripts.length === 0 || ignores.length < scripts.length) return [];
  const [port = 8443] = serving.flatMap(({ backend }) => backend.frontends.flatMap(({ ports }) => ports));
  return [
    {
      id: 'check-ignores-balancer',
      severity: 'weakness',
      where: file,
      what: `no check script of keepalived looks at ${program}`,
      consequence: `the VIP stays on a host whose ${program} is down, and no client reaches the API`,
      remedy: withClientCertificateAdvice(
        `if ${program} listens on 127.0.0.1, let a vrrp_script request https://127.0.0.1:${port}/readyz`,
        CURL_CLIENT_CERT_HINT,
        known,
      ),
    },
  ];
}

/** Whether the command certainly does not check the balancer: it runs a known tool, and names neither the balancer nor one of its ports. */
function ignoresBalancer(command: string, { program, ports }: BalancerFile): boolean {
  if (
    command.toLowerCase().includes(program.toLowerCase()) ||
    ports.some((port) => new RegExp(`\\b${port}\\b`).test(command))
  )
    return false;
  const programs = command.split(/[\s"';&|]+/).map((word) => word.split('/').at(-1) ?? '');
  return programs.some((name) => /^(curl|wget|nc|ncat|killall|pidof|pgrep|pkill|systemctl)$/.test(name));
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
