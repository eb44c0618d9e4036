// The design settings that `--change` and `predict --changes` can try, and how each change is applied to a design.
import type { z } from 'zod';
import { durationOf } from '../../util/duration.ts';
import { UsageError } from '../../util/errors.ts';
import { oneOf } from '../../util/suggest.ts';
import { type ClusterDescription, type Description, hostsWithRole } from '../description.ts';
import { etcdMembers, withEtcdMembers, withPredictedMembers } from '../etcd-members.ts';
import { hasVrrp, timerOf } from '../facts.ts';
import { type KubeVipTimes, wrongTimeOf } from '../kube-vip.ts';
import type { ClusterState } from '../snapshot.ts';
import { needsVersion3, type TrackScript, type VrrpInstance } from '../vrrp.ts';
import { etcd, keepalived, kubeVip } from './schema.ts';
import { describePlan, type EtcdPlan, type KeepalivedPlan, planIn, type Topology } from './topology.ts';

/** The settings and the state that determine a cluster's outages. */
export interface Design {
  readonly topology: Description;
  /** The VRRP instances from each host's keepalived.conf, or the instances that `holdfast up` would write. */
  readonly instances: readonly VrrpInstance[];
  /** The state of a running cluster. If it is absent, everything is assumed to work. */
  readonly state?: ClusterState | undefined;
}

interface Setting {
  /** The unit in which the design stores the value. Absent for plain numbers. */
  readonly unit?: 's' | 'ms';
  readonly example: string;
  readonly schema: z.ZodType;
  /**
   * Returns the setting's present values: one in total, or one for each host. Empty if the value is unknown or the design does not use it.
   */
  readonly of: (design: Design) => readonly number[];
  /** Applies a new value to the topology of a planned cluster. */
  readonly plan: (topology: Topology, value: number) => Topology;
  /** Applies a new value to the VRRP instances or to the cluster's description, and returns the changed parts. */
  readonly change: (design: Design, value: number) => Partial<Design>;
}

const { advertIntervalS, garpMasterRefreshS, check } = keepalived.shape;
const { electionTimeoutMs, heartbeatIntervalMs } = etcd.shape;
const ofKubeVip = kubeVip.shape;

const SETTINGS = {
  'keepalived.advertInterval': ofInstance('advertIntervalS', { example: '500ms', schema: advertIntervalS }),
  'keepalived.garpMasterRefresh': ofInstance('garpMasterRefreshS', {
    example: '10s',
    schema: garpMasterRefreshS,
  }),
  'keepalived.check.interval': ofCheck('intervalS', {
    unit: 's',
    example: '1s',
    schema: check.shape.intervalS,
  }),
  'keepalived.check.fall': ofCheck('fall', { example: '2', schema: check.shape.fall }),
  'keepalived.check.rise': ofCheck('rise', { example: '2', schema: check.shape.rise }),
  'keepalived.check.weight': ofCheck('weight', { example: '-20', schema: check.shape.weight }),
  'vip.leaseDuration': ofLease('durationS', { example: '18s', schema: ofKubeVip.leaseDurationS }),
  'vip.renewDeadline': ofLease('renewDeadlineS', { example: '8s', schema: ofKubeVip.renewDeadlineS }),
  'vip.retryPeriod': ofLease('retryPeriodS', { example: '1s', schema: ofKubeVip.retryPeriodS }),
  'etcd.electionTimeout': ofEtcd('electionTimeoutMs', { example: '500ms', schema: electionTimeoutMs }),
  'etcd.heartbeatInterval': ofEtcd('heartbeatIntervalMs', { example: '50ms', schema: heartbeatIntervalMs }),
  'etcd.members': {
    example: '3',
    schema: etcdMembers,
    of: ({ topology }) => [hostsWithRole(topology, 'etcd').length],
    plan: (topology, value) => withEtcdMembers(topology, value),
    change: ({ topology }, value) => ({ topology: withPredictedMembers(topology, value) }),
  },
} satisfies Readonly<Record<string, Setting>>;

export type SettingName = keyof typeof SETTINGS;

export const SETTING_NAMES = Object.keys(SETTINGS) as readonly SettingName[];

type Kind = Pick<Setting, 'unit' | 'example' | 'schema'>;

function ofInstance(key: 'advertIntervalS' | 'garpMasterRefreshS', kind: Omit<Kind, 'unit'>): Setting {
  return {
    ...kind,
    unit: 's',
    of: ({ instances }) => instances.map((instance) => instance[key] ?? 0),
    plan: (topology, value) => withKeepalived(topology, { [key]: value }),
    change: ({ instances }, value) => ({
      instances: instances.map((instance) => ({
        ...instance,
        ...{ [key]: value },
        ...(key === 'advertIntervalS' && needsVersion3(value) && { version: 3 }),
      })),
    }),
  };
}

function ofCheck(key: 'intervalS' | 'fall' | 'rise' | 'weight', kind: Kind): Setting {
  const changed = (script: TrackScript, value: number): TrackScript => {
    // A script without its own timeout uses its interval as the timeout.
    const hasOwnTimeout = key !== 'intervalS' || script.timeoutS !== script.intervalS;
    return { ...script, [key]: value, ...(!hasOwnTimeout && { timeoutS: value }) };
  };
  return {
    ...kind,
    of: ({ instances }) => instances.flatMap(({ trackScripts }) => trackScripts.map((script) => script[key])),
    plan: (topology, value) =>
      withKeepalived(topology, { check: { ...topology.keepalived.check, [key]: value } }),
    change: ({ instances }, value) => ({
      instances: instances.map((instance) => ({
        ...instance,
        trackScripts: instance.trackScripts.map((script) => changed(script, value)),
      })),
    }),
  };
}

function withKeepalived(topology: Topology, changed: Partial<KeepalivedPlan>): Topology {
  return { ...topology, keepalived: { ...topology.keepalived, ...changed } };
}

function ofLease(key: keyof KubeVipTimes, kind: Omit<Kind, 'unit'>): Setting {
  return {
    ...kind,
    unit: 's',
    of: ({ topology }) => {
      const lease = topology.cluster.vip.lease;
      const value = lease?.isGuess ? undefined : lease?.[key];
      return value === undefined ? [] : [value];
    },
    plan: (topology, value) => ({
      ...topology,
      ...(topology.kubeVip && { kubeVip: { ...topology.kubeVip, [key]: value } }),
    }),
    change: ({ topology }, value) => {
      const { vip } = topology.cluster;
      return vip.lease
        ? withCluster(topology, { vip: { ...vip, lease: { ...vip.lease, [key]: value } } })
        : {};
    },
  };
}

function ofEtcd(key: keyof EtcdPlan, kind: Omit<Kind, 'unit'>): Setting {
  const name = key === 'electionTimeoutMs' ? 'etcdElection' : 'etcdHeartbeat';
  return {
    ...kind,
    unit: 'ms',
    of: ({ topology }) => [timerOf(topology, name)?.value ?? []].flat(),
    plan: (topology, value) => ({ ...topology, etcd: { ...topology.etcd, [key]: value } }),
    change: ({ topology }, value) =>
      withCluster(topology, {
        timers: { ...topology.cluster.timers, [name]: { value, from: 'the change' } },
      }),
  };
}

function withCluster(topology: Description, changed: Partial<ClusterDescription>): Partial<Design> {
  return { topology: { ...topology, cluster: { ...topology.cluster, ...changed } } };
}

export interface Change {
  readonly name: SettingName;
  /** The new value, in the unit in which the design stores it. */
  readonly value: number;
  /** The change as the user writes it, such as "keepalived.advertInterval=500ms". */
  readonly text: string;
}

/**
 * @param texts texts that each contain one or more changes, separated by commas
 * @throws UsageError for an unknown setting, an invalid value, or two values for one setting
 */
export function parseChanges(texts: readonly string[]): readonly Change[] {
  const changes = texts.flatMap((text) => text.split(',')).map((text) => parseChange(text.trim()));
  const twice = changes.find(({ name }, index) => changes.findIndex((one) => one.name === name) < index);
  if (twice) throw new UsageError(`${twice.name} has two values; expected one`);
  if (changes.length > 0) return changes;
  throw new UsageError('no change given', { hint: 'example: keepalived.advertInterval=500ms' });
}

function parseChange(text: string): Change {
  const [typed = '', value = ''] = text.split('=', 2);
  const name = oneOf(SETTING_NAMES, 'setting', typed);
  const { unit, example, schema }: Setting = SETTINGS[name];
  const number = numberIn(value, unit);
  const checked = schema.safeParse(number);
  if (number !== undefined && checked.success) return { name, value: number, text };
  const kind = unit ? 'a duration' : 'a whole number';
  const expected = number === undefined ? kind : checked.error?.issues[0]?.message;
  throw new UsageError(`${name}: found ${value || 'no value'}, expected ${expected ?? kind}`, {
    hint: `example: ${name}=${example}`,
  });
}

function numberIn(text: string, unit: Setting['unit']): number | undefined {
  if (!unit) return /^[-+]?\d+$/.test(text) ? Number(text) : undefined;
  const durationMs = durationOf(text);
  return durationMs !== undefined && unit === 's' ? durationMs / 1000 : durationMs;
}

/** @throws UsageError if a change does not apply to this cluster, or if kube-vip would not start with the new values */
export function requireUsable(design: Design, changes: readonly Change[]): void {
  const { topology } = design;
  const keeperOf = ({ name }: Change): string | undefined => {
    if (name.startsWith('keepalived.') && !hasVrrp(topology)) return 'keepalived';
    return name.startsWith('vip.') && !topology.cluster.vip.lease ? 'kube-vip' : undefined;
  };
  for (const change of changes) {
    const keeper = keeperOf(change);
    if (keeper) throw new UsageError(`${change.text}: ${keeper} does not manage the VIP of ${topology.name}`);
  }
  const members = changes.find(({ name }) => name === 'etcd.members');
  if (members && hostsWithRole(topology, 'etcd').length === 0) {
    throw new UsageError(`${members.text}: no known host of ${topology.name} runs etcd`, {
      hint: 'attach the cluster again, with the hosts of etcd',
    });
  }
  const { durationS, renewDeadlineS, retryPeriodS } =
    withChanges(design, changes).topology.cluster.vip.lease ?? {};
  if (durationS === undefined || renewDeadlineS === undefined || retryPeriodS === undefined) return;
  const wrong = wrongTimeOf({ durationS, renewDeadlineS, retryPeriodS });
  if (!wrong) return;
  const name = wrong.time === 'durationS' ? 'vip.leaseDuration' : 'vip.renewDeadline';
  throw new UsageError(`${name}: ${wrong.text}`, {
    hint: 'change several times at once, separated by commas',
  });
}

/** Applies the changes to a design. If the cluster is only planned, its description is derived again from the changed topology. */
export function withChanges(design: Design, changes: readonly Change[]): Design {
  const changed = changes.reduce(
    (one, { name, value }) => ({ ...one, ...SETTINGS[name].change(one, value) }),
    design,
  );
  if (!design.topology.cluster.isPlanned) return changed;
  const planned = changes.reduce<Topology>(
    (one, { name, value }) => SETTINGS[name].plan(one, value),
    planIn(design.topology),
  );
  return { ...changed, topology: describePlan(planned) };
}

/** Returns the distinct present values of a setting. Empty if the value is unknown or the design does not use the setting. */
export function presentValues(design: Design, name: SettingName): readonly number[] {
  return [...new Set(SETTINGS[name].of(design))];
}

/** Returns the changes that lower the design's settings to these values. Settings that are already low enough are left out. */
export function reducedTo(
  values: Readonly<Partial<Record<SettingName, number>>>,
  design: Design,
): readonly Change[] {
  return SETTING_NAMES.flatMap((name) => {
    const value = values[name];
    if (value === undefined || !presentValues(design, name).some((present) => present > value)) return [];
    return [{ name, value, text: `${name}=${valueText(name, value)}` }];
  });
}

/** Formats a value as it is written in a change, such as "500ms", "2s" or "3". */
export function valueText(name: SettingName, value: number): string {
  const { unit }: Setting = SETTINGS[name];
  if (unit === undefined) return String(value);
  return unit === 's' && (value >= 1 || value === 0)
    ? `${value}s`
    : `${Math.round(unit === 's' ? 1000 * value : value)}ms`;
}
