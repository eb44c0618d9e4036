// Lists the timers that the limits of a run depend on, each with the place where it was read.
import { z } from 'zod';
import type { ClusterTimers, Description } from '../../domain/description.ts';
import { isVipRoutedByBgp, clusterTimerOf } from '../../domain/facts.ts';
import type { VrrpInstance } from '../../domain/vrrp.ts';

export const timerResultSchema = z
  .object({
    name: z.string().describe('name of the timer'),
    ms: z.number().nonnegative().optional().describe('value of the timer; absent if it never fires'),
    from: z.string().describe('where holdfast read the value'),
  })
  .readonly();

type TimerResult = z.infer<typeof timerResultSchema>;

const TIMER_LABELS: Readonly<Partial<Record<keyof ClusterTimers, string>>> = {
  etcdElection: 'etcd: election timeout',
  leaseDuration: 'controller-manager and scheduler: lease duration',
  leaseRenewDeadline: 'controller-manager and scheduler: renew deadline',
  leaseRetryPeriod: 'controller-manager and scheduler: retry period',
  nodeGrace: 'controller-manager: grace period of silent nodes',
};

/** @param instances keepalived's VRRP instances, as last read */
export function listClusterTimers(
  topology: Description,
  instances: readonly VrrpInstance[],
): readonly TimerResult[] {
  const known = Object.entries(TIMER_LABELS).flatMap(([key, name]) => {
    const timer = clusterTimerOf(topology, key as keyof ClusterTimers);
    return timer ? [{ name, ms: timer.value, from: timer.from }] : [];
  });
  return [
    ...known,
    ...timersOfKubeVip(topology),
    ...timersOfBalancer(topology),
    ...timersOfKeepalived(instances),
  ];
}

function timersOfKubeVip(topology: Description): readonly TimerResult[] {
  const lease = topology.cluster.vip.lease;
  if (!lease || lease.isGuess) return [];
  const { durationS, retryPeriodS, from = 'kube-vip' } = lease;
  return [
    { name: 'kube-vip: lease duration', ms: 1000 * durationS, from },
    { name: 'kube-vip: retry period', ms: 1000 * retryPeriodS, from },
  ];
}

function timersOfBalancer(topology: Description): readonly TimerResult[] {
  const balancer = topology.cluster.balancer;
  if (!balancer) return [];
  const { noticeMs, hungMs = noticeMs, from = 'haproxy.cfg' } = balancer;
  const proxy = balancer.from === undefined ? 'HAProxy' : 'load balancer';
  const timer = (what: string, ms: number | 'never'): TimerResult => ({
    name: `${isVipRoutedByBgp(topology) ? 'routers' : proxy}: time to notice a ${what}`,
    ...(ms !== 'never' && { ms }),
    from,
  });
  return [timer('silent host', noticeMs), timer('hung apiserver', hungMs)];
}

/** Hosts with the same value of a timer share one entry. */
function timersOfKeepalived(instances: readonly VrrpInstance[]): readonly TimerResult[] {
  const hosts = new Map<string, string[]>();
  const add = (host: string, what: string, seconds: number | undefined): void => {
    if (seconds === undefined) return;
    const key = JSON.stringify([`keepalived: ${what}`, 1000 * seconds]);
    hosts.set(key, [...(hosts.get(key) ?? []), host]);
  };
  for (const { host, advertIntervalS, preemptDelayS, trackScripts } of instances) {
    add(host, 'advert interval', advertIntervalS);
    add(host, 'preempt_delay', preemptDelayS);
    for (const { name, intervalS, timeoutS, fall } of trackScripts) {
      add(host, `interval of ${name}, which fails after ${fall} in a row`, intervalS);
      add(host, `timeout of ${name}`, timeoutS);
    }
  }
  return [...hosts].map(([key, on]) => {
    const [name, ms] = JSON.parse(key) as [string, number];
    return { name, ms, from: `keepalived.conf of ${on.join(', ')}` };
  });
}
