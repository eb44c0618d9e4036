// Lists the edits that a design change needs in the files of an existing cluster, and predicts the gain. The cluster is not modified.
import { type Description, hostsWithRole } from '../domain/description.ts';
import { etcdHostsUsedBy, keepalivedConfPath, supervisorOf, systemdUnitOf } from '../domain/facts.ts';
import {
  type SettingChange,
  type Design,
  parseChanges,
  presentSettingValues,
  requireApplicableChanges,
  type SettingName,
  applySettingChanges,
} from '../domain/topology/settings.ts';
import { hasCompatibleAdverts, type TrackScript, type VrrpInstance } from '../domain/vrrp.ts';
import type { DesignChange } from '../record/design-change.ts';
import { resolveScenarioNames } from '../run/options/complete-request.ts';
import { readClusterDesign, predictBeforeAndAfter } from './predict.ts';

export interface ChangePlan {
  readonly cluster: string;
  readonly changes: readonly string[];
  readonly hosts: readonly HostFileEdit[];
  /** Precautions for making the edits, such as the order of the hosts. */
  readonly advice: readonly string[];
  /** The longest outages that the design allows, without and with the change. */
  readonly predicted: DesignChange['predicted'];
}

interface HostFileEdit {
  readonly host: string;
  /** The path of the file, or a description such as "static pod manifest of etcd". */
  readonly file: string;
  readonly lines: readonly LineEdit[];
  /** The command or step that makes the edit take effect. */
  readonly apply: string;
}

interface LineEdit {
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
  const chosen = resolveScenarioNames(scenarios);
  const current = await readClusterDesign(cluster, note);
  return planChangeOfDesign(current, changes, chosen);
}

export async function planChangeOfDesign(
  current: Design,
  changes: readonly SettingChange[],
  scenarios: readonly string[],
): Promise<ChangePlan> {
  const { topology } = current;
  requireApplicableChanges(current, changes);
  const proposed = applySettingChanges(current, changes);
  const pairs = current.instances.map(
    (instance, index) => [instance, proposed.instances[index] ?? instance] as const,
  );
  return {
    cluster: topology.name,
    changes: changes.map(({ text }) => text),
    hosts: [
      ...pairs.flatMap(([instance, changed]) => keepalivedEdits(topology, instance, changed)),
      ...kubeVipLeaseEdits(current, changes),
      ...etcdTimerEdits(current, changes),
      ...newEtcdMemberEdits(topology, proposed.topology),
      ...etcdServersFlagEdits(topology, proposed.topology),
    ],
    advice: [
      ...(pairs.some(([instance, changed]) => !hasCompatibleAdverts(instance, changed))
        ? [CHANGE_ALL_HOSTS_ADVICE]
        : []),
      ...(changes.some(({ name }) => name.startsWith('vip.')) ? [VIP_HOLDER_LAST_ADVICE] : []),
      ...(changes.some(({ name }) => name.startsWith('etcd.')) ? [ONE_MEMBER_AT_A_TIME_ADVICE] : []),
    ],
    predicted: await predictBeforeAndAfter(current, proposed, scenarios),
  };
}

const CHANGE_ALL_HOSTS_ADVICE =
  'Change keepalived on all hosts within seconds: until then, they ignore the adverts of each other, and several can have the VIP.';
const VIP_HOLDER_LAST_ADVICE =
  'Change the holder of the VIP last, and wait each time until kube-vip runs again: the VIP moves when it restarts there.';
const ONE_MEMBER_AT_A_TIME_ADVICE =
  'Change one etcd member after the other, and wait each time until all are healthy (etcdctl endpoint health).';

function keepalivedEdits(
  topology: Description,
  current: VrrpInstance,
  proposed: VrrpInstance,
): HostFileEdit[] {
  const isOtherVersion = proposed.version !== current.version;
  const block = `vrrp_instance ${current.name}`;
  const lines = [
    ...(isOtherVersion ? [{ block: 'global_defs', then: `vrrp_version ${proposed.version ?? 2}` }] : []),
    // VRRP version 3 has no authentication, so the block must be removed.
    ...(isOtherVersion && current.authentication !== undefined
      ? [{ block, now: 'authentication { … }' }]
      : []),
    ...settingEdit(block, 'advert_int', current.advertIntervalS, proposed.advertIntervalS),
    ...settingEdit(block, 'garp_master_refresh', current.garpMasterRefreshS, proposed.garpMasterRefreshS),
    ...current.trackScripts.flatMap((script, index) =>
      trackScriptEdits(script, proposed.trackScripts[index] ?? script),
    ),
  ];
  if (lines.length === 0) return [];
  const unit = systemdUnitOf('keepalived', topology);
  const apply =
    supervisorOf('keepalived', topology) === 'systemd'
      ? `systemctl ${isOtherVersion ? 'restart' : 'reload'} ${unit}`
      : // A container can still see the former file after a reload.
        'pkill -o -x keepalived, which kubelet then starts again';
  return [{ host: current.host, file: keepalivedConfPath(topology), lines, apply }];
}

function trackScriptEdits(current: TrackScript, proposed: TrackScript): LineEdit[] {
  const block = `vrrp_script ${current.name}`;
  return [
    ...settingEdit(block, 'interval', current.intervalS, proposed.intervalS),
    ...settingEdit(block, 'fall', current.fall, proposed.fall),
    ...settingEdit(block, 'rise', current.rise, proposed.rise),
    ...settingEdit(block, 'weight', current.weight, proposed.weight),
  ];
}

function settingEdit(
  block: string,
  keyword: string,
  current: number | undefined,
  proposed: number | undefined,
): LineEdit[] {
  if (current === proposed || proposed === undefined) return [];
  return [
    { block, ...(current !== undefined && { now: `${keyword} ${current}` }), then: `${keyword} ${proposed}` },
  ];
}

const KUBE_VIP_LEASE_VARIABLES: Readonly<Partial<Record<SettingName, string>>> = {
  'vip.leaseDuration': 'vip_leaseduration',
  'vip.renewDeadline': 'vip_renewdeadline',
  'vip.retryPeriod': 'vip_retryperiod',
};

/** Edits the lease times in kube-vip's environment variables, because the variables take precedence over its flags. */
function kubeVipLeaseEdits(current: Design, changes: readonly SettingChange[]): HostFileEdit[] {
  const { topology } = current;
  const lines = changes.flatMap(({ name, value }): LineEdit[] => {
    const variable = KUBE_VIP_LEASE_VARIABLES[name];
    const [present] = presentSettingValues(current, name);
    return variable === undefined ? [] : settingEdit('env', `${variable}:`, present, value);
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
function etcdTimerEdits(current: Design, changes: readonly SettingChange[]): HostFileEdit[] {
  const { topology } = current;
  const isUnit = supervisorOf('etcd', topology) === 'systemd';
  const unit = systemdUnitOf('etcd', topology);
  const lines = changes.flatMap(({ name, value }): LineEdit[] => {
    const flag = ETCD_FLAGS[name];
    if (flag === undefined) return [];
    const setting = isUnit ? `ETCD_${flag.toUpperCase().replaceAll('-', '_')}` : `--${flag}`;
    const [present] = presentSettingValues(current, name);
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

function newEtcdMemberEdits(current: Description, proposed: Description): HostFileEdit[] {
  return proposed.hosts.slice(current.hosts.length).map(({ etcdName = '' }) => ({
    host: 'a new host',
    file: 'configuration of etcd',
    lines: [{ then: `ETCD_NAME=${etcdName}` }, { then: 'ETCD_INITIAL_CLUSTER_STATE=existing' }],
    apply: `etcdctl member add ${etcdName} --peer-urls=<its URL>, then start etcd there`,
  }));
}

/** Adds the new etcd members to `--etcd-servers`, because an apiserver does not discover members by itself. */
function etcdServersFlagEdits(current: Description, proposed: Description): HostFileEdit[] {
  const urls = proposed.hosts.slice(current.hosts.length).map(({ etcdName = '' }) => `<URL of ${etcdName}>`);
  return hostsWithRole(current, 'master')
    .filter(({ name }) => etcdHostsUsedBy(proposed, name)?.length !== etcdHostsUsedBy(current, name)?.length)
    .map(({ name: host }) => ({
      host,
      file: 'flags of kube-apiserver',
      lines: [{ now: '--etcd-servers=…', then: `--etcd-servers=…,${urls.join()}` }],
      apply: 'restart one apiserver after the other, once all members are healthy',
    }));
}
