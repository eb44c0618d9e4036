// Finds weaknesses and mistakes in keepalived configurations.
import { type ConfSource, readKeepalivedConf } from '../../config/keepalived/keepalived-conf.ts';
import type { LintFinding } from '../../model/finding.ts';
import { isOfK0s, PRIORITY_OF_OWNER, type VrrpInstance } from '../../model/vrrp.ts';
import { type Known, withCondition } from './known.ts';
import { lintIgnoredChecks, lintScript, lintWeights, type PlaceOf } from './lint-keepalived-checks.ts';
import { lintPeers, virtualRouters } from './lint-peers.ts';
import { CURL_CERTIFICATE, lintTarget } from './lint-requests.ts';

const CANNOT_FAIL = /^(\S*\/)?(echo [\w ]*|true)$/;

export interface ConfFile extends ConfSource {
  readonly text: string;
}

/**
 * Checks the configuration files of one or more virtual routers.
 * @throws UsageError "<file>:<line>: …" for a file with which keepalived does not start
 */
export function lintConfFiles(files: readonly ConfFile[], known: Known = {}): LintFinding[] {
  const confs = files
    .flatMap((file) => confsByHost(file, files.length === 1))
    .map(({ text, ...source }) => ({ host: source.host, ...readKeepalivedConf(text, source) }));
  const places = new Map(confs.map((conf) => [conf.host, conf.places]));
  const placeOf: PlaceOf = ({ host, name }, script) =>
    places.get(host)?.get(script ? `vrrp_script ${script.name}` : `vrrp_instance ${name}`) ?? host;
  return [
    ...confs.flatMap(({ findings }) => findings),
    ...lintInstances(
      confs.flatMap(({ instances }) => instances),
      placeOf,
      known,
    ),
  ];
}

/** A file with "@ID" lines describes several hosts. They are all checked, unless the file's path names one of them. */
export function confsByHost(file: ConfFile, isOnly: boolean): readonly ConfFile[] {
  const named = [...file.text.matchAll(/^\s*@\^?(\S+)\s/gm)].map(([, id = '']) => id);
  const ids = [...new Set(named)];
  const own = file.configId ?? ids.find((id) => file.host.split(/[/.]/).includes(id));
  if (own !== undefined) return [{ ...file, configId: own }];
  if (ids.length === 0) return [file];
  // "@^ID" lines are those of all other hosts.
  const hosts = ids.length === 1 ? [...ids, `not ${ids.join()}`] : ids;
  return hosts.map((id) => ({ ...file, configId: id, host: isOnly ? id : `${file.host} (${id})` }));
}

/** Checks instances that were read from hosts. */
export function lintInstances(
  instances: readonly VrrpInstance[],
  placeOf: PlaceOf = ({ host }) => host,
  known: Known = {},
): LintFinding[] {
  return [
    ...instances.flatMap((instance) => [
      ...lintInstance(instance, instances, placeOf(instance), known),
      ...lintIgnoredChecks(instance, placeOf(instance)),
      ...instance.trackScripts.flatMap((script) =>
        [...lintScript(script, instance, known), ...lintTarget(script, instance, instances)].map((one) => ({
          ...one,
          where: placeOf(instance, script),
        })),
      ),
    ]),
    ...lintPeers(instances, placeOf),
    ...virtualRouters(instances.filter(isElectionKnown)).flatMap((peers) => lintWeights(peers, placeOf)),
  ];
}

function isElectionKnown({ incomplete = false, placeholders = [] }: VrrpInstance): boolean {
  return (
    !incomplete && !['priority', 'weight', 'virtual_router_id'].some((one) => placeholders.includes(one))
  );
}

function lintInstance(
  instance: VrrpInstance,
  all: readonly VrrpInstance[],
  where: string,
  known: Known,
): LintFinding[] {
  const { name, garpMasterRefreshS = 0, dropsPackets, incomplete = false } = instance;
  const findings = lintPreemption(instance, where);
  const found = (finding: Omit<LintFinding, 'where'>): number => findings.push({ ...finding, where });
  // keepalived.conf(5), "accept": without it, a firewall rule drops what is sent to the VIP.
  if (dropsPackets) {
    found({
      id: 'vip-drops-packets',
      severity: 'mistake',
      what: `with ${dropsPackets}, the host that holds the VIP of vrrp_instance ${name} drops all packets to it`,
      consequence: 'no client reaches the API through the VIP',
      remedy: `remove ${dropsPackets}`,
    });
  }
  if (incomplete || isOfK0s(name)) return findings;
  // keepalived.conf(5): "garp_master_refresh"; vrrp_state_master_rx sends none when a lower advert has been heard.
  if (garpMasterRefreshS === 0) {
    found({
      id: 'no-garp-refresh',
      severity: 'note',
      what: `vrrp_instance ${name} does not repeat its gratuitous ARP`,
      consequence: 'after two hosts have held the VIP, clients may keep sending to the one that released it',
      remedy: 'add garp_master_refresh 10',
    });
  }
  if (!isChecked(instance, all)) {
    found({
      id: 'no-check',
      severity: 'weakness',
      what: `vrrp_instance ${name} has no check script${instance.trackScripts.length > 0 ? ' that can fail' : ''}`,
      consequence:
        'the VIP stays on a host whose apiserver or load balancer is down, as long as keepalived is running there',
      remedy: withCondition(
        'add a vrrp_script that checks what serves this VIP on its host (the apiserver, or the load balancer), and list it in track_script',
        CURL_CERTIFICATE,
        known,
      ),
    });
  }
  return findings;
}

/** Whether anything but the network is checked, also by another instance of its sync group. Ignored checks have their own finding. */
function isChecked(instance: VrrpInstance, all: readonly VrrpInstance[]): boolean {
  const group = all.filter(
    (one) => one === instance || (one.host === instance.host && one.syncGroup === (instance.syncGroup ?? '')),
  );
  return group.some(
    ({ trackScripts, otherChecks = [], ignoredChecks = [], balances = false }) =>
      balances ||
      trackScripts.some(({ command }) => !CANNOT_FAIL.test(command)) ||
      ignoredChecks.length > 0 ||
      otherChecks.some(({ kind }) => kind !== 'interface'),
  );
}

/** The settings that keep a better host from taking the VIP. They matter if a failed check only lowers a priority. */
function lintPreemption(instance: VrrpInstance, where: string): LintFinding[] {
  const { name, preempt, preemptDelayS = 0, state, priority, trackScripts, otherChecks = [] } = instance;
  const hasWeights = [...trackScripts, ...otherChecks].some(({ weight }) => weight !== 0);
  // keepalived.conf(5): "nopreempt … for this to work, the initial state must not be MASTER".
  if (!preempt && state === 'MASTER') {
    return [
      {
        id: 'nopreempt-master',
        severity: 'mistake',
        where,
        what: `vrrp_instance ${name} has nopreempt with state MASTER`,
        consequence:
          'keepalived ignores nopreempt when the initial state is MASTER, so the host takes the VIP back',
        // Once nopreempt works, a check with a weight no longer moves the VIP.
        remedy: hasWeights ? 'remove nopreempt on every host' : 'set state BACKUP on every host',
      },
    ];
  }
  if (!hasWeights || priority === PRIORITY_OF_OWNER) return [];
  const remedy = 'or remove the weight of the check so that a failure releases the VIP';
  if (!preempt) {
    return [
      {
        id: 'nopreempt',
        severity: 'weakness',
        where,
        what: `vrrp_instance ${name} has nopreempt`,
        consequence: 'the host does not take the VIP when a failed check lowers the priority of its holder',
        remedy: `remove nopreempt, ${remedy}`,
      },
    ];
  }
  if (preemptDelayS === 0) return [];
  return [
    {
      id: 'preempt-delay',
      severity: 'weakness',
      where,
      what: `vrrp_instance ${name} has a preempt_delay of ${preemptDelayS} s`,
      consequence: `when a failed check lowers the priority of the VIP's holder, the host waits ${preemptDelayS} s before it takes over`,
      remedy: `remove preempt_delay, ${remedy}`,
    },
  ];
}
