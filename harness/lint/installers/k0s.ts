// Finds k0s settings that make workers or clients depend on a single controller.
import ipaddr from 'ipaddr.js';
import { hasK0sProxy, k0sVrrpInstances, k0sKeepalivedSettings } from '../../config/k0s-config.ts';
import { isPlaceholderValue } from '../../config/placeholders.ts';
import { isMapping } from '../../config/yaml-documents.ts';
import { DISTRIBUTIONS } from '../../domain/distributions.ts';
import { atLocations, type LintFinding } from '../../domain/finding.ts';
import type { K0sConfig, K0sHost } from '../../domain/k0s.ts';
import { lintElectionTimeout, lintEtcdMemberCount } from '../cluster/topology.ts';
import { pluralize } from '../../util/text.ts';
import { lintVrrpPeers, type VrrpSettingNames } from '../keepalived/peers.ts';
import { fatalRule, type RuleSetResult, defineRuleSet, weaknessRule } from '../rule.ts';

export const K0S_RULES = defineRuleSet({
  subject: 'k0s',
  needs: ['k0s'],
  rules: {
    'k0s-does-not-start': fatalRule('k0s refuses a setting of its VIP.', 'Correct the setting.'),
    'k0s-two-ways-to-the-api': fatalRule(
      'externalAddress and nodeLocalLoadBalancing are both set.',
      'Remove one of the two settings.',
    ),
    'k0s-address-is-vip': fatalRule(
      'All controllers announce the VIP as their own address.',
      'Leave spec.api.address empty.',
    ),
    'k0s-one-unicast-source': fatalRule(
      'k0sctl gives all controllers the same unicast addresses.',
      'Give each controller its own k0s.yaml, or use multicast.',
    ),
    'k0s-virtual-servers-on-workers': fatalRule(
      'virtualServers are set on controllers that are workers too.',
      'Use pure controllers, or a balancer outside the cluster.',
    ),
    'k0s-workers-use-one-controller': weaknessRule(
      'Each worker depends on one controller.',
      'Enable nodeLocalLoadBalancing, or set externalAddress to a balancer.',
    ),
    'k0s-one-address': weaknessRule(
      'All controllers get the same spec.api.address.',
      'Leave spec.api.address empty.',
    ),
    'k0s-sqlite': weaknessRule(
      'The cluster is stored in SQLite, so no other controller can join.',
      'Use etcd, in a new cluster.',
    ),
    'k0s-proxy-keeps-lost-apiserver': weaknessRule(
      'The proxy of k0s uses a silent controller for up to 25 s.',
      'Let clients retry, or use another balancer.',
    ),
  },
  borrows: [
    'etcd-tolerates-nothing',
    'etcd-even',
    'etcd-elects-slowly',
    'router-ids-differ',
    'router-id-twice',
    'advert-intervals-differ',
    'passwords-differ',
    'addresses-differ',
    'unicast-and-multicast',
    'unicast-peer-missing',
  ],
  check: ({ k0s }) => lintK0s(k0s),
});

type UnlocatedK0sFinding = Omit<LintFinding, 'where'>;

const K0S_SETTING_NAMES: VrrpSettingNames = {
  routerId: 'virtualRouterID',
  advertInterval: 'advertIntervalSeconds',
  password: 'authPass',
  addresses: 'virtualIPs',
  unicastPeers: 'unicastPeers',
  unicastSource: 'unicastSourceIP',
};

const CLEAR_API_ADDRESS_REMEDY = 'set spec.api.address to "", so that each controller uses its own';

/** @param configs one configuration for each controller, or a single configuration for all controllers */
function lintK0s(configs: readonly K0sConfig[]): RuleSetResult {
  const ofControllers = configs.filter(({ hosts }) => !hosts);
  // Notes are dropped, because k0s always gives all controllers the same priority.
  const mistakes = lintVrrpPeers(
    ofControllers.flatMap((one) => k0sVrrpInstances(one, one.files.join())),
    ({ host }) => host,
    K0S_SETTING_NAMES,
  ).filter(({ severity }) => severity !== 'note');
  const own = configs.flatMap((one) =>
    [...lintK0sController(one), ...lintK0sVrrp(one), ...lintK0sctlHosts(one)].map((finding) => ({
      ...finding,
      ...atLocations(one.files),
    })),
  );
  return {
    files: configs.flatMap(({ files }) => files),
    findings: [...own, ...mistakes],
    checked: configs.map(
      (one) =>
        `${one.files.join(', ')}: ${one.hosts ? `k0sctl with ${pluralize(controllersOf(one).length, 'controller')}` : 'k0s'}`,
    ),
    notChecked: [
      ...configs.flatMap(({ files, spec }) =>
        describePlaceholders(spec, 'spec').map((text) => `${files.join(', ')}: ${text}`),
      ),
      ...(ofControllers.length === 1 ? ['the other controllers, and how many there are'] : []),
    ],
  };
}

function describePlaceholders(value: unknown, key: string): readonly string[] {
  if (isPlaceholderValue(value)) return [`${key}, which is the placeholder ${String(value)}`];
  if (Array.isArray(value)) return value.flatMap((one) => describePlaceholders(one, key));
  return isMapping(value)
    ? Object.entries(value).flatMap(([name, one]) => describePlaceholders(one, name))
    : [];
}

function controllersOf({ hosts = [] }: K0sConfig): readonly K0sHost[] {
  return hosts.filter(({ isController }) => isController);
}

function lintK0sController(config: K0sConfig): readonly UnlocatedK0sFinding[] {
  const { api, network, storage } = config.spec ?? {};
  const hasAddress = Boolean(api?.externalAddress);
  const hasOwnBalancers = network?.nodeLocalLoadBalancing?.enabled;
  const electionMs = Number(storage?.etcd?.extraArgs?.['election-timeout']) || undefined;
  const findings: UnlocatedK0sFinding[] = lintElectionTimeout(electionMs);
  if (hasAddress && hasOwnBalancers === true) {
    findings.push({
      ...{ id: 'k0s-two-ways-to-the-api', severity: 'mistake' },
      what: 'spec.api.externalAddress is set, and nodeLocalLoadBalancing is enabled',
      consequence: 'k0s rejects this configuration and does not start',
      remedy: 'set nodeLocalLoadBalancing.enabled to false, if the external address leads to all controllers',
    });
  }
  if (!hasAddress && !hasOwnBalancers && controllersOf(config).length !== 1) {
    findings.push({
      ...{ id: 'k0s-workers-use-one-controller', severity: 'weakness' },
      what: 'neither spec.api.externalAddress nor nodeLocalLoadBalancing is set',
      consequence:
        'each worker uses only the controller through which it joined, and becomes NotReady when that fails',
      remedy:
        'with k0s v1.26 or newer, set spec.network.nodeLocalLoadBalancing.enabled to true, and restart the workers',
    });
  }
  if (storage?.type === 'kine' && /^(sqlite:|$)/.test(storage.kine?.dataSource ?? '')) {
    findings.push({
      ...{ id: 'k0s-sqlite', severity: 'weakness' },
      what: 'the cluster is stored in SQLite',
      consequence: 'no other controller can join, so the API fails with this one',
      remedy: 'set spec.storage.type to etcd, in a new cluster',
    });
  }
  if (hasK0sProxy(config)) {
    findings.push({
      ...{ id: 'k0s-proxy-keeps-lost-apiserver', severity: 'weakness' },
      what: `the proxy behind the VIP uses the apiserver of a silent controller for up to ${DISTRIBUTIONS.k0s.proxyNoticeMs / 1000} s`,
      consequence:
        'after a power cut or a network failure, some new connections hang although the VIP has moved',
      remedy: 'let clients retry for that long, or use a load balancer whose health checks have a timeout',
    });
  }
  return findings;
}

/** Finds VRRP settings that k0s rejects (pkg/apis/k0s/v1beta1/cplb.go), and a spec.api.address that is set to the VIP. */
function lintK0sVrrp(config: K0sConfig): readonly UnlocatedK0sFinding[] {
  const instances = k0sVrrpInstances(config, '');
  const refused = instances.flatMap(
    ({ name, authentication = '', virtualAddresses, virtualRouterId, unicastPeers, sourceAddress = '' }) => {
      const isCidr = (address: string): boolean => isPlaceholderValue(address) || ipaddr.isValidCIDR(address);
      const rules = [
        [
          isPlaceholderValue(authentication) || /^.{1,8}$/.test(authentication),
          'authPass',
          '1 to 8 characters, the same on every controller',
        ],
        [
          virtualAddresses.length > 0 && virtualAddresses.every(isCidr),
          'virtualIPs',
          'addresses with their prefix length, such as 10.0.0.10/24',
        ],
        [virtualRouterId >= 1 && virtualRouterId <= 255, 'virtualRouterID', 'a number from 1 to 255'],
        [
          !unicastPeers || isPlaceholderValue(sourceAddress) || ipaddr.isValid(sourceAddress),
          'unicastSourceIP',
          "the controller's own address",
        ],
        [
          !unicastPeers?.includes(sourceAddress),
          'unicastPeers',
          'the addresses of the other controllers only',
        ],
      ] as const;
      return rules
        .filter(([isValid]) => !isValid)
        .map(([, key, expected]): UnlocatedK0sFinding => ({
          ...{ id: 'k0s-does-not-start', severity: 'mistake' },
          what: `${name} has no valid ${key}`,
          consequence: 'k0s rejects this configuration and does not start',
          remedy: `set ${key} to ${expected}`,
        }));
    },
  );
  if (!isApiAddressTheVip(config)) return refused;
  return [
    ...refused,
    {
      ...{ id: 'k0s-address-is-vip', severity: 'mistake' },
      what: 'spec.api.address is the VIP',
      consequence:
        'all controllers announce one address, so load balancers and konnectivity find only one of them',
      remedy: `${CLEAR_API_ADDRESS_REMEDY}, and list the VIP in spec.api.sans`,
    },
  ];
}

function isApiAddressTheVip(config: K0sConfig): boolean {
  const vips = k0sVrrpInstances(config, '').flatMap(({ virtualAddresses }) => virtualAddresses);
  return vips.some((one) => one.split('/')[0] === config.spec?.api?.address);
}

/** Checks the settings against the list of hosts, which only a k0sctl.yaml has. */
function lintK0sctlHosts(config: K0sConfig): readonly UnlocatedK0sFinding[] {
  const controllers = controllersOf(config);
  const { api, storage } = config.spec ?? {};
  const { vrrpInstances, virtualServers } = k0sKeepalivedSettings(config);
  const hasOwnEtcd =
    controllers.length > 0 && (storage?.type ?? 'etcd') === 'etcd' && !storage?.etcd?.externalCluster;
  const findings: UnlocatedK0sFinding[] = hasOwnEtcd
    ? lintEtcdMemberCount(controllers.length, 'controllers')
    : [];
  if (controllers.length < 2) return findings;
  if (controllers.some(({ addresses }) => addresses.includes(api?.externalAddress ?? ''))) {
    findings.push({
      ...{ id: 'k0s-workers-use-one-controller', severity: 'weakness' },
      what: 'spec.api.externalAddress is the address of one controller',
      consequence: 'all workers lose the API with that controller',
      remedy: 'set it to a load balancer that leads to ports 6443, 8132 and 9443 of all controllers',
    });
  }
  if (ipaddr.isValid(api?.address ?? '') && !isApiAddressTheVip(config)) {
    findings.push({
      ...{ id: 'k0s-one-address', severity: 'weakness' },
      what: 'all controllers get the same spec.api.address, which only older releases of k0sctl replace',
      consequence: 'their own programs and checks then depend on that address',
      remedy: `${CLEAR_API_ADDRESS_REMEDY}, and list the present one in spec.api.sans`,
    });
  }
  if (vrrpInstances?.some(({ unicastSourceIP }) => unicastSourceIP)) {
    findings.push({
      ...{ id: 'k0s-one-unicast-source', severity: 'mistake' },
      what: 'k0sctl gives all controllers the same unicastSourceIP and unicastPeers',
      consequence: "the others have one controller's address as their source, and none sends adverts to it",
      remedy:
        'give each controller its own k0s.yaml; or, if the network carries multicast, set unicastSourceIP to "" and unicastPeers to []',
    });
  }
  if (virtualServers?.length && controllers.some(({ isWorker }) => isWorker)) {
    findings.push({
      ...{ id: 'k0s-virtual-servers-on-workers', severity: 'mistake' },
      what: 'virtualServers are set, and controllers are workers too',
      consequence: 'k0s does not support this, and clients of the VIP may not reach the API',
      remedy: 'use hosts with the role controller, or a load balancer outside the cluster',
    });
  }
  return findings;
}
