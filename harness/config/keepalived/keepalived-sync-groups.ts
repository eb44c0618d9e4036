// Applies the vrrp_sync_group blocks of keepalived.conf. All instances of a group change their state together.
import type { TrackedCheck, VrrpInstance } from '../../domain/vrrp.ts';
import { readTrackedChecks } from './keepalived-checks.ts';
import {
  type ReportConfFinding,
  KeepalivedBlockSettings,
  requireFirstArgument,
} from './keepalived-settings.ts';
import type { KeepalivedConfNode } from './keepalived-syntax.ts';

/** Adds the group's name and checks to each instance that is a member of a sync group. */
export function applySyncGroups(
  instances: readonly VrrpInstance[],
  groups: readonly KeepalivedConfNode[],
  nodes: readonly KeepalivedConfNode[],
  remark: ReportConfFinding,
): readonly VrrpInstance[] {
  return groups.reduce((all, group) => {
    const settings = new KeepalivedBlockSettings(group.children, remark);
    const members = settings.in('group').nodes.flatMap(({ keyword, words }) => [keyword, ...words]);
    const checks = readTrackedChecks(settings, nodes, nodes.indexOf(group), remark);
    const keepsWeights = settings.has('sync_group_tracking_weight') || settings.has('global_tracking');
    return all.map((instance): VrrpInstance => {
      if (!members.includes(instance.name) || instance.syncGroup !== undefined) return instance;
      const own = keepsWeights ? instance : dropWeightedChecks(instance);
      const otherChecks = [...(own.otherChecks ?? []), ...checks.otherChecks];
      const ignoredChecks = [...(own.ignoredChecks ?? []), ...checks.ignoredChecks];
      return {
        ...own,
        syncGroup: requireFirstArgument(group),
        trackScripts: [...own.trackScripts, ...checks.trackScripts],
        ...(otherChecks.length > 0 && { otherChecks }),
        ...(ignoredChecks.length > 0 && { ignoredChecks }),
      };
    });
  }, instances);
}

/** In a sync group, keepalived ignores an instance's own weighted checks, except that it still tracks interfaces, without their weight. */
function dropWeightedChecks(instance: VrrpInstance): VrrpInstance {
  const { trackScripts, otherChecks = [], ignoredChecks = [] } = instance;
  const others = otherChecks.map((check) => (check.kind === 'interface' ? { ...check, weight: 0 } : check));
  const ignored = [...trackScripts, ...others].filter(hasWeight);
  return {
    ...instance,
    trackScripts: trackScripts.filter((check) => !hasWeight(check)),
    otherChecks: others.filter((check) => !hasWeight(check)),
    ignoredChecks: [
      ...ignoredChecks,
      ...ignored.map(({ name }) => ({ name, reason: 'sync group' as const })),
    ],
  };
}

function hasWeight({ weight }: TrackedCheck): boolean {
  return weight !== 0;
}
