// Lists the edits that a design change needs in the files of an existing cluster, and predicts the gain. The cluster is not modified.
import { type Description, hostsWithRole } from '../domain/description.ts';
import { etcdMembersOf, keepalivedConf, supervisorOf, unitOf } from '../domain/facts.ts';
import {
  type Change,
  type Design,
  parseChanges,
  presentValues,
  requireUsable,
  type SettingName,
  withChanges,
} from '../domain/topology/settings.ts';
import { speaksWith, type TrackScript, type VrrpInstance } from '../domain/vrrp.ts';
import type { DesignChange } from '../record/design-change.ts';
import { chosenScenarios } from '../run/options/complete-request.ts';
import { designOfCluster, predictGain } from './predict.ts';

export interface ChangePlan {
  readonly cluster: string;
  readonly changes: readonly string[];
  readonly hosts: readonly HostChange[];
  /** Precautions for making the edits, such as the order of the hosts. */
  readonly advice: readonly string[];
  /** The longest outages that the design allows, without and with the change. */
  readonly predicted: DesignChange['predicted'];
}

interface HostChange {
  readonly host: string;
  /** The path of the file, or a description such as "static pod manifest of etcd". */
  readonly file: string;
  readonly lines: readonly LineChange[];
  /** The command or step that makes the edit take effect. */
  readonly apply: string;
}

interface LineChange {
  /** The configuration block that contains the line, such as "vrrp_instance VI_1". */
  readonly block?: string;
  /** The current line. Absent if the line must be added. */
  readonly now?: string;
  /** The line after the change. Absent if the line must be removed. */
  readonly then?: string;
}

export interface ChangePlanRequest {
  readonly cluster: string;
  readonly changes: readonly string[];
  /** The scenarios for which the gain is predicted. An empty list selects the suite `quick`. */
  readonly scenarios: readonly string[];
}

/** @throws UsageError if the cluster is unknown, or if a change does not apply to the cluster */
export async function planChange(
  { cluster, changes: texts, scenarios }: ChangePlanRequest,
  note: (text: string) => void,
): Promise<ChangePlan> {
  const changes = parseChanges(texts);
  const chosen = chosenScenarios(scenarios);
  const now = await designOfCluster(cluster, note);
  return changePlan(now, changes, chosen);
}

export async function changePlan(
  now: Design,
  changes: readonly Change[],
  scenarios: readonly string[],
): Promise<ChangePlan> {
  const { topology } = now;
  requireUsable(now, changes);
  const then = withChanges(now, changes);
  const pairs = now.instances.map(
    (instance, index) => [instance, then.instances[index] ?? instance] as const,
  );
  return {
    cluster: topology.name,
    changes: changes.map(({ text }) => text),
    hosts: [
      ...pairs.flatMap(([instance, changed]) => keepalivedChange(topology, instance, changed)),
      ...leaseChanges(now, changes),
      ...etcdChanges(now, changes),
      ...newMembers(topology, then.topology),
      ...newServers(topology, then.topology),
    ],
    advice: [
      ...(pairs.some(([instance, changed]) => !speaksWith(instance, changed)) ? [ALL_AT_ONCE] : []),
      ...(changes.some(({ name }) => name.startsWith('vip.')) ? [HOLDER_LAST] : []),
      ...(changes.some(({ name }) => name.startsWith('etcd.')) ? [ONE_BY_ONE] : []),
    ],
    predicted: await predictGain(now, then, scenarios),
  };
}

const ALL_AT_ONCE =
  'Change keepalived on all hosts within seconds: until then, they ignore the adverts of each other, and several can have the VIP.';
const HOLDER_LAST =
  'Change the holder of the VIP last, and wait each time until kube-vip runs again: the VIP moves when it restarts there.';
const ONE_BY_ONE =
  'Change one etcd member after the other, and wait each time until all are healthy (etcdctl endpoint health).';

function keepalivedChange(topology: Description, now: VrrpInstance, then: VrrpInstance): HostChange[] {
  const isOtherVersion = then.version !== now.version;
  const block = `vrrp_instance ${now.name}`;
  const lines = [
    ...(isOtherVersion ? [{ block: 'global_defs', then: `vrrp_version ${then.version ?? 2}` }] : []),
    // VRRP version 3 has no authentication, so the block must be removed.
    ...(isOtherVersion && now.authentication !== undefined ? [{ block, now: 'authentication { … }' }] : []),
    ...lineOf(block, 'advert_int', now.advertIntervalS, then.advertIntervalS),
    ...lineOf(block, 'garp_master_refresh', now.garpMasterRefreshS, then.garpMasterRefreshS),
    ...now.trackScripts.flatMap((script, index) => scriptLines(script, then.trackScripts[index] ?? script)),
  ];
  if (lines.length === 0) return [];
  const unit = unitOf('keepalived', topology);
  const apply =
    supervisorOf('keepalived', topology) === 'systemd'
      ? `systemctl ${isOtherVersion ? 'restart' : 'reload'} ${unit}`
      : // A container can still see the former file after a reload.
        'pkill -o -x keepalived, which kubelet then starts again';
  return [{ host: now.host, file: keepalivedConf(topology), lines, apply }];
}

function scriptLines(now: TrackScript, then: TrackScript): LineChange[] {
  const block = `vrrp_script ${now.name}`;
  return [
    ...lineOf(block, 'interval', now.intervalS, then.intervalS),
    ...lineOf(block, 'fall', now.fall, then.fall),
    ...lineOf(block, 'rise', now.rise, then.rise),
    ...lineOf(block, 'weight', now.weight, then.weight),
  ];
}

function lineOf(
  block: string,
  keyword: string,
  now: number | undefined,
  then: number | undefined,
): LineChange[] {
  if (now === then || then === undefined) return [];
  return [{ block, ...(now !== undefined && { now: `${keyword} ${now}` }), then: `${keyword} ${then}` }];
}

const LEASE_VARIABLES: Readonly<Partial<Record<SettingName, string>>> = {
  'vip.leaseDuration': 'vip_leaseduration',
  'vip.renewDeadline': 'vip_renewdeadline',
  'vip.retryPeriod': 'vip_retryperiod',
};

/** Edits the lease times in kube-vip's environment variables, because the variables take precedence over its flags. */
function leaseChanges(now: Design, changes: readonly Change[]): HostChange[] {
  const { topology } = now;
  const lines = changes.flatMap(({ name, value }): LineChange[] => {
    const variable = LEASE_VARIABLES[name];
    const [present] = presentValues(now, name);
    return variable === undefined ? [] : lineOf('env', `${variable}:`, present, value);
  });
  if (lines.length === 0) return [];
  if (supervisorOf('kube-vip', topology) !== 'static-pod') {
    const apply = 'kubectl apply, which restarts its pods';
    return [{ host: 'every control-plane node', file: 'DaemonSet of kube-vip', lines, apply }];
  }
  return hostsWithRole(topology, 'master').map(({ name: host }) => ({
    host,
    file: 'static pod manifest of kube-vip',
    lines,
    apply: 'kubelet restarts kube-vip when the manifest changes',
  }));
}

const ETCD_FLAGS: Readonly<Partial<Record<SettingName, string>>> = {
  'etcd.electionTimeout': 'election-timeout',
  'etcd.heartbeatInterval': 'heartbeat-interval',
};

/** Lists the same edit for every etcd member, because all members need the same election timeout and heartbeat interval. */
function etcdChanges(now: Design, changes: readonly Change[]): HostChange[] {
  const { topology } = now;
  const isUnit = supervisorOf('etcd', topology) === 'systemd';
  const unit = unitOf('etcd', topology);
  const lines = changes.flatMap(({ name, value }): LineChange[] => {
    const flag = ETCD_FLAGS[name];
    if (flag === undefined) return [];
    const setting = isUnit ? `ETCD_${flag.toUpperCase().replaceAll('-', '_')}` : `--${flag}`;
    const [present] = presentValues(now, name);
    if (present === value) return [];
    return [{ ...(present !== undefined && { now: `${setting}=${present}` }), then: `${setting}=${value}` }];
  });
  if (lines.length === 0) return [];
  return hostsWithRole(topology, 'etcd').map(({ name: host }) => ({
    host,
    file: isUnit ? `environment of ${unit}.service (systemctl cat ${unit})` : 'static pod manifest of etcd',
    lines,
    apply: isUnit ? `systemctl restart ${unit}` : 'kubelet restarts etcd when the manifest changes',
  }));
}

function newMembers(now: Description, then: Description): HostChange[] {
  return then.hosts.slice(now.hosts.length).map(({ etcdName = '' }) => ({
    host: 'a new host',
    file: 'configuration of etcd',
    lines: [{ then: `ETCD_NAME=${etcdName}` }, { then: 'ETCD_INITIAL_CLUSTER_STATE=existing' }],
    apply: `etcdctl member add ${etcdName} --peer-urls=<its URL>, then start etcd there`,
  }));
}

/** Adds the new etcd members to `--etcd-servers`, because an apiserver does not discover members by itself. */
function newServers(now: Description, then: Description): HostChange[] {
  const urls = then.hosts.slice(now.hosts.length).map(({ etcdName = '' }) => `<URL of ${etcdName}>`);
  return hostsWithRole(now, 'master')
    .filter(({ name }) => etcdMembersOf(then, name)?.length !== etcdMembersOf(now, name)?.length)
    .map(({ name: host }) => ({
      host,
      file: 'flags of kube-apiserver',
      lines: [{ now: '--etcd-servers=…', then: `--etcd-servers=…,${urls.join()}` }],
      apply: 'restart one apiserver after the other, once all members are healthy',
    }));
}
