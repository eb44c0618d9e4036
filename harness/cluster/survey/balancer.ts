// Finds the load balancer that listens on the API port of a VIP that moves between the control-plane nodes.
import { worstDetectionTimes } from '../../config/haproxy/balancer.ts';
import { parseHaproxyCfg } from '../../config/haproxy/haproxy-cfg.ts';
import type { ClusterDescription } from '../../domain/description.ts';
import { detectDistributionName, distributionOfSurvey } from './components.ts';
import type { HostSurvey } from './host-survey.ts';
import type { SurveyedVip } from './vip.ts';

export function detectBalancer(
  surveys: readonly HostSurvey[],
  vip: SurveyedVip,
): Pick<ClusterDescription, 'balancer'> {
  if (vip.routers) return { balancer: vip.routers };
  if (vip.facts.by === 'other') return {};
  const proxied = surveys.find((survey) => vipRedirectPort(survey, vip) !== undefined);
  const distribution = proxied && detectDistributionName(proxied);
  const proxyNoticeMs = proxied && distributionOfSurvey(proxied).proxyNoticeMs;
  if (proxyNoticeMs !== undefined)
    return { balancer: { noticeMs: proxyNoticeMs, from: `the source of ${distribution}` } };
  const port = proxied && vipRedirectPort(proxied, vip);
  const used = surveys
    .flatMap(({ haproxyCfg }) => parseHaproxyCfg(haproxyCfg ?? '').backends)
    .filter(({ frontends }) => frontends.some(({ ports }) => ports.includes(port ?? vip.port)));
  return used.length === 0
    ? {}
    : { balancer: { ...worstDetectionTimes(used), ...(port !== undefined && { port }) } };
}

/** Returns the port to which an iptables or nftables rule on the host redirects clients of the VIP. */
function vipRedirectPort({ redirects }: HostSurvey, { address, port }: SurveyedVip): number | undefined {
  const matched = `(?: -d|daddr) ${address.replaceAll('.', '\\.')}(?:/32)? .*dport ${port} `;
  const rule = new RegExp(`${matched}.*(?:--to-ports? |redirect to :)(\\d+)`);
  const [target] = redirects.flatMap((one) => rule.exec(one)?.[1] ?? []);
  return target === undefined ? undefined : Number(target);
}
