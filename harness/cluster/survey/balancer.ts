// Finds the load balancer that listens on the API port of a VIP that moves between hosts, or of a lab's endpoint without a VIP.
import { worstDetectionTimes } from '../../config/haproxy/balancer.ts';
import type { BalancerBackend } from '../../domain/balancer.ts';
import {
  type ClusterComponent,
  type ClusterDescription,
  type HostPlan,
  vipCandidateHosts,
} from '../../domain/description.ts';
import { isLoopbackAddress } from '../../domain/endpoint.ts';
import {
  detectDistributionName,
  distributionOfSurvey,
  hasProgram,
  nonDefaultNamespace,
} from './components.ts';
import type { HostSurvey } from './host-survey.ts';
import { findPodOfProgram } from './manifests.ts';
import { configOfBalancer, type RunningBalancer } from './running-balancers.ts';
import type { SurveyedVip } from './vip.ts';

/** Separate hosts forward the clients of the VIP somehow, for example with keepalived's virtual_server. */
const UNKNOWN_BALANCER = {
  noticeMs: 'never',
  hungMs: 'never',
  from: 'unknown: no HAProxy or nginx was found on the hosts of the VIP',
} as const;

export function detectBalancer(
  surveys: readonly HostSurvey[],
  vip: SurveyedVip,
): Pick<ClusterDescription, 'balancer'> {
  if (vip.routers) return { balancer: vip.routers };
  if (vip.facts.by === 'other' && !vip.servedBy) return {};
  const proxied = surveys.find((survey) => vipRedirectPort(survey, vip) !== undefined);
  const distribution = proxied && detectDistributionName(proxied);
  const proxyNoticeMs = proxied && distributionOfSurvey(proxied).proxyNoticeMs;
  if (proxyNoticeMs !== undefined)
    return {
      balancer: { noticeMs: proxyNoticeMs, keepsSessions: true, from: `the source of ${distribution}` },
    };
  const port = proxied && vipRedirectPort(proxied, vip);
  const found = surveys
    .filter((survey) => mayHoldVip(survey, vip))
    .flatMap((survey) => findBalancerOnPort(survey, port ?? vip.port, vip.address) ?? []);
  const [first] = found;
  const isForwarded =
    findBalancerHosts(surveys, vip).length > 0 ||
    surveys.some((survey) => vip.servedBy?.includes(survey.name) && !hasProgram(survey, 'kube-apiserver'));
  if (!first) return isForwarded ? { balancer: UNKNOWN_BALANCER } : {};
  const used = found.flatMap(({ running, backends }) =>
    running.program === first.running.program ? backends : [],
  );
  const servers = used.flatMap(({ name, servers: own }) =>
    own.flatMap((one) => (one.isDisabled ? [] : [[`${name}/${one.name}`, one.address] as const])),
  );
  const addresses = first.running.program === 'haproxy' && { addresses: Object.fromEntries(servers) };
  return { balancer: { ...worstDetectionTimes(used), ...addresses, ...(port !== undefined && { port }) } };
}

function hasVipInstance({ name }: HostSurvey, { instances }: SurveyedVip): boolean {
  return instances.some(({ host }) => host === name);
}

function mayHoldVip(survey: HostSurvey, vip: SurveyedVip): boolean {
  return (
    vip.servedBy?.includes(survey.name) ??
    (hasVipInstance(survey, vip) || hasProgram(survey, 'kube-apiserver'))
  );
}

/**
 * Returns the hosts that get the role balancer: all hosts whose keepalived has the VIP, unless those are just the control-plane nodes. A
 * worker with a forgotten keepalived.conf does not make the control-plane nodes balancers. In a lab without a VIP, the
 * balancer is the host with the address of the API, unless it is a control-plane node.
 */
export function findBalancerHosts(surveys: readonly HostSurvey[], vip: SurveyedVip): readonly HostSurvey[] {
  const isEndpoint = ({ addresses }: HostSurvey): boolean =>
    addresses.some((one) => one.startsWith(`${vip.address}/`));
  if (vip.servedBy)
    return surveys.filter((survey) => isEndpoint(survey) && !hasProgram(survey, 'kube-apiserver'));
  const holders = surveys.filter((survey) => hasVipInstance(survey, vip));
  const separate = holders.filter((survey) => !hasProgram(survey, 'kube-apiserver'));
  const isBalancing = separate.some((survey) => findBalancerOnPort(survey, vip.port));
  return isBalancing || separate.length === holders.length ? holders : [];
}

/**
 * Returns the process that forwards the clients of a port, and the backends to which it sends them. A proxy that listens only on the
 * loopback serves the programs of its own host, so it counts only if the clients use a loopback address.
 */
export function findBalancerOnPort(
  { name, balancers = [] }: HostSurvey,
  port: number,
  address = '',
): { readonly running: RunningBalancer; readonly backends: readonly BalancerBackend[] } | undefined {
  const servesPort = ({ frontends }: BalancerBackend): boolean =>
    frontends.some(({ binds }) =>
      binds.some(
        (bind) => bind.port === port && (isLoopbackAddress(address) || !isLoopbackAddress(bind.address)),
      ),
    );
  return balancers
    .map((running) => ({ running, backends: configOfBalancer(name, running).backends.filter(servesPort) }))
    .find(({ backends }) => backends.length > 0);
}

/**
 * Returns the balancer on each host that can hold the VIP. A balancer that does not run now counts if its manifest or its enabled unit
 * shows that it should.
 * @param plans the plans of the surveyed hosts, in the same order as the surveys
 */
export function detectBalancerComponents(
  surveys: readonly HostSurvey[],
  plans: readonly HostPlan[],
  port: number,
  { address, servedBy }: Partial<SurveyedVip> = {},
): readonly ClusterComponent[] {
  const serving = servedBy
    ? plans.filter(({ name }) => servedBy.includes(name))
    : vipCandidateHosts({ hosts: plans });
  const hosts = serving.flatMap((plan) => {
    const survey = surveys[plans.indexOf(plan)];
    return survey
      ? { host: plan.name, survey, running: findBalancerOnPort(survey, port, address)?.running }
      : [];
  });
  const program = hosts.find(({ running }) => running)?.running?.program;
  if (!program) return [];
  return hosts.flatMap(({ host, survey, running }): ClusterComponent[] => {
    const pod = running ? running.pod : findPodOfProgram(survey.pods, program);
    if (running && (running.program !== program || !running.supervisor)) return [];
    if (pod)
      return [
        { host, program, supervisor: 'static-pod', pod: `${pod.name}-${host}`, ...nonDefaultNamespace(pod) },
      ];
    if (!running)
      return survey.enabledBalancers?.includes(program)
        ? [{ host, program, supervisor: 'systemd', unit: program }]
        : [];
    const { unit, stopsKeepalived } = running;
    if (unit === undefined) return [{ host, program, supervisor: 'parent' }];
    return [{ host, program, supervisor: 'systemd', unit, ...(stopsKeepalived && { stopsKeepalived }) }];
  });
}

/** Returns the port to which an iptables or nftables rule on the host redirects clients of the VIP. */
function vipRedirectPort({ redirects }: HostSurvey, { address, port }: SurveyedVip): number | undefined {
  const matched = `(?: -d|daddr) ${address.replaceAll('.', '\\.')}(?:/32)? .*dport ${port} `;
  const rule = new RegExp(`${matched}.*(?:--to-ports? |redirect to :)(\\d+)`);
  const [target] = redirects.flatMap((one) => rule.exec(one)?.[1] ?? []);
  return target === undefined ? undefined : Number(target);
}
