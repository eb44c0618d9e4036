// Finds settings of k0s with which workers or clients depend on a single controller.
import type { K0sConfig } from '../../config/k0s-config.ts';
import { DISTRIBUTIONS } from '../../model/distributions.ts';
import { bySeverity, type LintFinding } from '../../model/lint.ts';
import type { VrrpInstance } from '../../model/vrrp.ts';
import { lintPeers } from './lint-peers.ts';

/** Of the first VRRP instance; further ones count upwards. */
const FIRST_ROUTER_ID = 51;

/** @param configs one for each controller, or one for all */
export function lintK0s(configs: readonly K0sConfig[]): readonly LintFinding[] {
  // k0s gives all controllers the same priority, which is worth no note.
  const mistakes = lintPeers(configs.flatMap(instancesOf), ({ host }) => host)
    .filter(({ severity }) => severity !== 'note')
    .map((finding) => ({ ...finding, remedy: withKeysOfK0s(finding.remedy) }));
  return bySeverity([...configs.flatMap(lintController), ...mistakes]);
}

function lintController({ file: where, spec, controllers }: K0sConfig): readonly LintFinding[] {
  const { api, network, storage } = spec ?? {};
  const hasAddress = Boolean(api?.externalAddress);
  const hasOwnBalancers = network?.nodeLocalLoadBalancing?.enabled === true;
  const { enabled, keepalived } = network?.controlPlaneLoadBalancing ?? {};
  const findings: LintFinding[] = [];
  if (hasAddress && hasOwnBalancers) {
    findings.push({
      ...{ id: 'k0s-two-ways-to-the-api', severity: 'mistake', where },
      what: 'spec.api.externalAddress is set, and nodeLocalLoadBalancing is enabled',
      consequence: 'k0s rejects this configuration and does not start',
      remedy: 'remove one of them',
    });
  }
  if (!hasAddress && !hasOwnBalancers && controllers !== 1) {
    findings.push({
      ...{ id: 'k0s-workers-use-one-controller', severity: 'weakness', where },
      what: 'neither spec.api.externalAddress nor nodeLocalLoadBalancing is set',
      consequence:
        'each worker uses only the controller through which it joined, and becomes NotReady when that fails',
      remedy: 'set spec.network.nodeLocalLoadBalancing.enabled to true, and restart the workers',
    });
  }
  if (storage?.type === 'kine' && /^(sqlite:|$)/.test(storage.kine?.dataSource ?? '')) {
    findings.push({
      ...{ id: 'k0s-sqlite', severity: 'weakness', where },
      what: 'the cluster is stored in SQLite',
      consequence: 'no other controller can join, so the API fails with this one',
      remedy: 'set spec.storage.type to etcd, in a new cluster',
    });
  }
  if (enabled && keepalived?.vrrpInstances?.length && !keepalived.virtualServers?.length) {
    findings.push({
      ...{ id: 'k0s-proxy-keeps-lost-apiserver', severity: 'weakness', where },
      what: `the proxy behind the VIP uses the apiserver of a silent controller for up to ${DISTRIBUTIONS.k0s.proxyNoticeMs / 1000} s`,
      consequence:
        'after a power cut or a network failure, some new connections hang although the VIP has moved',
      remedy: 'let clients retry for that long, or use a load balancer whose health checks have a timeout',
    });
  }
  return findings;
}

function instancesOf({ file, spec }: K0sConfig): readonly VrrpInstance[] {
  const { enabled, keepalived } = spec?.network?.controlPlaneLoadBalancing ?? {};
  return ((enabled && keepalived?.vrrpInstances) || []).map((one, index) => ({
    ...{ host: file, address: '0.0.0.0', name: `vrrpInstances[${index}]` },
    ...{ state: 'BACKUP', priority: 200, preempt: true, trackScripts: [] },
    virtualRouterId: one.virtualRouterID || FIRST_ROUTER_ID + index,
    advertIntervalS: one.advertIntervalSeconds || 1,
    virtualAddresses: one.virtualIPs ?? [],
    authentication: String(one.authPass ?? ''),
    ...(one.unicastSourceIP && { sourceAddress: one.unicastSourceIP }),
    ...(one.unicastPeers?.length && { unicastPeers: one.unicastPeers }),
  }));
}

/** Keyword of keepalived.conf → key of k0s.yaml. */
const KEYS: Readonly<Record<string, string>> = {
  virtual_router_id: 'virtualRouterID',
  advert_int: 'advertIntervalSeconds',
  authentication: 'authPass',
  virtual_ipaddress: 'virtualIPs',
  unicast_peer: 'unicastPeers',
  unicast_src_ip: 'unicastSourceIP',
};

function withKeysOfK0s(remedy: string): string {
  return remedy.replaceAll(
    new RegExp(Object.keys(KEYS).join('|'), 'g'),
    (keyword) => KEYS[keyword] ?? keyword,
  );
}
