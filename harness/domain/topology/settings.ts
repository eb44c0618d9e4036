// The design settings that `--change` and `predict --changes` can try, and how each change is applied to a design.
import type { z } from 'zod';
import { parseDurationMs } from '../../util/duration.ts';
import { UsageError } from '../../util/errors.ts';
import { requireKnownName } from '../../util/suggest.ts';
import { type ClusterDescription, type Description, hostsWithRole } from '../description.ts';
import { etcdMemberCountSchema, withEtcdMembers, withPredictedEtcdMembers } from '../etcd-members.ts';
import { hasVrrp, clusterTimerOf } from '../facts.ts';
import { type KubeVipTimes, findInvalidLeaseTime } from '../kube-vip.ts';
import type { ClusterState } from '../snapshot.ts';
import { needsVrrpVersion3, type TrackScript, type VrrpInstance } from '../vrrp.ts';
import { etcdTimesSchema, keepalivedSchema, kubeVipSchema } from './schema.ts';
import {
  describePlan,
  type EtcdPlan,
  type KeepalivedPlan,
  requireDescribedTopology,
  type Topology,
} from './topology.ts';

/** The settings and the state that determine a cluster's outages. */
export interface Design {
  readonly topology: Description;
  /** The VRRP instances from each host's keepalived.conf, or the instances that `holdfast up` would write. */
  readonly instances: readonly VrrpInstance[];
  /** The state of a running cluster. If it is absent, everything is assumed to work. */
  readonly state?: ClusterState | undefined;
}

interface DesignSetting {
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

const { advertIntervalS, garpMasterRefreshS, check } = keepalivedSchema.shape;
const { electionTimeoutMs, heartbeatIntervalMs } = etcdTimesSchema.shape;
const kubeVipFieldSchemas = kubeVipSchema.shape;

const DESIGN_SETTINGS = {
  'keepalived.advertInterval': vrrpInstanceSetting('advertIntervalS', {
    example: '500ms',
    schema: advertIntervalS,
  }),
  'keepalived.garpMasterRefresh': vrrpInstanceSetting('garpMasterRefreshS', {
    example: '10s',
    schema: garpMasterRefreshS,
  }),
  'keepalived.check.interval': trackScriptSetting('intervalS', {
    unit: 's',
    example: '1s',
    schema: check.shape.intervalS,
  }),
  'keepalived.check.fall': trackScriptSetting('fall', { example: '2', schema: check.shape.fall }),
  'keepalived.check.rise': trackScriptSetting('rise', { example: '2', schema: check.shape.rise }),
  'keepalived.check.weight': trackScriptSetting('weight', { example: '-20', schema: check.shape.weight }),
  'vip.leaseDuration': kubeVipLeaseSetting('durationS', {
    example: '18s',
    schema: kubeVipFieldSchemas.leaseDurationS,
  }),
  'vip.renewDeadline': kubeVipLeaseSetting('renewDeadlineS', {
    example: '8s',
    schema: kubeVipFieldSchemas.renewDeadlineS,
  }),
  'vip.retryPeriod': kubeVipLeaseSetting('retryPeriodS', {
    example: '1s',
    schema: kubeVipFieldSchemas.retryPeriodS,
  }),
  'etcd.electionTimeout': etcdTimerSetting('electionTimeoutMs', {
    example: '500ms',
    schema: electionTimeoutMs,
  }),
  'etcd.heartbeatInterval': etcdTimerSetting('heartbeatIntervalMs', {
    example: '50ms',
    schema: heartbeatIntervalMs,
  }),
  'etcd.members': {
    example: '3',
    schema: etcdMemberCountSchema,
    of: ({ topology }) => [hostsWithRole(topology, 'etcd').length],
    plan: (topology, value) => withEtcdMembers(topology, value),
    change: ({ topology }, value) => ({ topology: withPredictedEtcdMembers(topology, value) }),
  },
} satisfies Readonly<Record<string, DesignSetting>>;

export type SettingName = keyof typeof DESIGN_SETTINGS;

export const SETTING_NAMES = Object.keys(DESIGN_SETTINGS) as readonly SettingName[];

type SettingFormat = Pick<DesignSetting, 'unit' | 'example' | 'schema'>;

function vrrpInstanceSetting(
  key: 'advertIntervalS' | 'garpMasterRefreshS',
  kind: Omit<SettingFormat, 'unit'>,
): DesignSetting {
  return {
    ...kind,
    unit: 's',
    of: ({ instances }) => instances.map((instance) => instance[key] ?? 0),
    plan: (topology, value) => withKeepalivedSettings(topology, { [key]: value }),
    change: ({ instances }, value) => ({
      instances: instances.map((instance) => ({
        ...instance,
        ...{ [key]: value },
        ...(key === 'advertIntervalS' && needsVrrpVersion3(value) && { version: 3 }),
      })),
    }),
  };
}

function trackScriptSetting(
  key: 'intervalS' | 'fall' | 'rise' | 'weight',
  kind: SettingFormat,
): DesignSetting {
  const changed = (script: TrackScript, value: number): TrackScript => {
    // A script without its own timeout uses its interval as the timeout.
    const hasOwnTimeout = key !== 'intervalS' || script.timeoutS !== script.intervalS;
    return { ...script, [key]: value, ...(!hasOwnTimeout && { timeoutS: value }) };
  };
  return {
    ...kind,
    of: ({ instances }) => instances.flatMap(({ trackScripts }) => trackScripts.map((script) => script[key])),
    plan: (topology, value) =>
      withKeepalivedSettings(topology, { check: { ...topology.keepalived.check, [key]: value } }),
    change: ({ instances }, value) => ({
      instances: instances.map((instance) => ({
        ...instance,
        trackScripts: instance.trackScripts.map((script) => changed(script, value)),
      })),
    }),
  };
}

function withKeepalivedSettings(topology: Topology, changed: Partial<KeepalivedPlan>): Topology {
  return { ...topology, keepalived: { ...topology.keepalived, ...changed } };
}

function kubeVipLeaseSetting(key: keyof KubeVipTimes, kind: Omit<SettingFormat, 'unit'>): DesignSetting {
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
        ? withClusterFields(topology, { vip: { ...vip, lease: { ...vip.lease, [key]: value } } })
        : {};
    },
  };
}

function etcdTimerSetting(key: keyof EtcdPlan, kind: Omit<SettingFormat, 'unit'>): DesignSetting {
  const name = key === 'electionTimeoutMs' ? 'etcdElection' : 'etcdHeartbeat';
  return {
    ...kind,
    unit: 'ms',
    of: ({ topology }) => [clusterTimerOf(topology, name)?.value ?? []].flat(),
    plan: (topology, value) => ({ ...topology, etcd: { ...topology.etcd, [key]: value } }),
    change: ({ topology }, value) =>
      withClusterFields(topology, {
        timers: { ...topology.cluster.timers, [name]: { value, from: 'the change' } },
      }),
  };
}

function withClusterFields(topology: Description, changed: Partial<ClusterDescription>): Partial<Design> {
  return { topology: { ...topology, cluster: { ...topology.cluster, ...changed } } };
}

export interface SettingChange {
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
export function parseChanges(texts: readonly string[]): readonly SettingChange[] {
  const changes = texts.flatMap((text) => text.split(',')).map((text) => parseChange(text.trim()));
  const twice = changes.find(({ name }, index) => changes.findIndex((one) => one.name === name) < index);
  if (twice) throw new UsageError(`${twice.name} has two values; expected one`);
  if (changes.length > 0) return changes;
  throw new UsageError('no change given', { hint: 'example: keepalived.advertInterval=500ms' });
}

function parseChange(text: string): SettingChange {
  const [typed = '', value = ''] = text.split('=', 2);
  const name = requireKnownName(SETTING_NAMES, 'setting', typed);
  const { unit, example, schema }: DesignSetting = DESIGN_SETTINGS[name];
  const number = parseSettingValue(value, unit);
  const checked = schema.safeParse(number);
  if (number !== undefined && checked.success) return { name, value: number, text };
  const kind = unit ? 'a duration' : 'a whole number';
  const expected = number === undefined ? kind : checked.error?.issues[0]?.message;
  throw new UsageError(`${name}: found ${value || 'no value'}, expected ${expected ?? kind}`, {
    hint: `example: ${name}=${example}`,
  });
}

function parseSettingValue(text: string, unit: DesignSetting['unit']): number | undefined {
  if (!unit) return /^[-+]?\d+$/.test(text) ? Number(text) : undefined;
  const durationMs = parseDurationMs(text);
  return durationMs !== undefined && unit === 's' ? durationMs / 1000 : durationMs;
}

/** @throws UsageError if a change does not apply to this cluster, or if kube-vip would not start with the new values */
export function requireApplicableChanges(design: Design, changes: readonly SettingChange[]): void {
  const { topology } = design;
  const missingVipManagerFor = ({ name }: SettingChange): string | undefined => {
    if (name.startsWith('keepalived.') && !hasVrrp(topology)) return 'keepalived';
    return name.startsWith('vip.') && !topology.cluster.vip.lease ? 'kube-vip' : undefined;
  };
  for (const change of changes) {
    const vipManager = missingVipManagerFor(change);
    if (vipManager)
      throw new UsageError(`${change.text}: ${vipManager} does not manage the VIP of ${topology.name}`);
  }
  const members = changes.find(({ name }) => name === 'etcd.members');
  if (members && hostsWithRole(topology, 'etcd').length === 0) {
    throw new UsageError(`${members.text}: no known host of ${topology.name} runs etcd`, {
      hint: 'attach the cluster again, with the hosts of etcd',
    });
  }
  const { durationS, renewDeadlineS, retryPeriodS } =
    applySettingChanges(design, changes).topology.cluster.vip.lease ?? {};
  if (durationS === undefined || renewDeadlineS === undefined || retryPeriodS === undefined) return;
  const wrong = findInvalidLeaseTime({ durationS, renewDeadlineS, retryPeriodS });
  if (!wrong) return;
  const name = wrong.time === 'durationS' ? 'vip.leaseDuration' : 'vip.renewDeadline';
  throw new UsageError(`${name}: ${wrong.text}`, {
    hint: 'change several times at once, separated by commas',
  });
}

/** Applies the changes to a design. If the cluster is only planned, its description is derived again from the changed topology. */
export function applySettingChanges(design: Design, changes: readonly SettingChange[]): Design {
  const changed = changes.reduce(
    (one, { name, value }) => ({ ...one, ...DESIGN_SETTINGS[name].change(one, value) }),
    design,
  );
  if (!design.topology.cluster.isPlanned) return changed;
  const planned = changes.reduce<Topology>(
    (one, { name, value }) => DESIGN_SETTINGS[name].plan(one, value),
    requireDescribedTopology(design.topology),
  );
  return { ...changed, topology: describePlan(planned) };
}

/** Returns the distinct present values of a setting. Empty if the value is unknown or the design does not use the setting. */
export function presentSettingValues(design: Design, name: SettingName): readonly number[] {
  return [...new Set(DESIGN_SETTINGS[name].of(design))];
}

/** Returns the changes that lower the design's settings to these values. Settings that are already low enough are left out. */
export function changesThatLowerTo(
  values: Readonly<Partial<Record<SettingName, number>>>,
  design: Design,
): readonly SettingChange[] {
  return SETTING_NAMES.flatMap((name) => {
    const value = values[name];
    if (value === undefined || !presentSettingValues(design, name).some((present) => present > value))
      return [];
    return [{ name, value, text: `${name}=${formatSettingValue(name, value)}` }];
  });
}

/** Formats a value as it is written in a change, such as "500ms", "2s" or "3". */
export function formatSettingValue(name: SettingName, value: number): string {
  const { unit }: DesignSetting = DESIGN_SETTINGS[name];
  if (unit === undefined) return String(value);
  return unit === 's' && (value >= 1 || value === 0)
    ? `${value}s`
    : `${Math.round(unit === 's' ? 1000 * value : value)}ms`;
}
