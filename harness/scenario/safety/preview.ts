// Describes what a fault would do on each host, for --dry-run.
import type { Fault, FaultParams, FaultPlan, HostFaultScripts } from '../../faults/fault.ts';
import { isUnread, type SnapshotSection } from '../../domain/snapshot.ts';
import type { FaultEffect } from '../../record/events.ts';
import { formatDuration } from '../../util/text.ts';
import { planFault, type SafetyRefusal, refusalText } from './refusals.ts';

export interface FaultPreview {
  readonly fault: string;
  readonly targets: readonly string[];
  readonly params: FaultParams;
  /** How long after the injection holdfast heals the fault. Undefined if the scenario decides that. */
  readonly forMs?: number;
  readonly limitMs: number;
  readonly effect: FaultEffect;
  readonly hosts: readonly HostFaultScripts[];
  /** Whether `hosts` contains scripts that the hosts run. If false, it contains only descriptions. */
  readonly onHosts: boolean;
  /** The workloads that would be left without a ready pod. Only the preview of `holdfast inject` sets this field. */
  readonly stops?: SnapshotSection<readonly string[]>;
  /** The reasons why the fault would be refused. */
  readonly refused: readonly SafetyRefusal[];
}

/**
 * Has no side effects.
 * @throws UsageError if the targets or parameters are invalid
 */
export function buildFaultPreview(
  fault: Fault,
  { plan, ...given }: Pick<FaultPreview, 'forMs' | 'limitMs' | 'refused'> & { readonly plan: FaultPlan },
): FaultPreview {
  const { actions, effect } = planFault(fault, plan);
  const { targets, params } = plan;
  const hosts = actions ?? fault.outside?.(plan) ?? [];
  return { fault: fault.name, targets, params, ...given, effect, hosts, onHosts: actions !== undefined };
}

/** Returns a text such as "kill-process (process=kubelet, stays=true) on 10-10-102-91.master". */
export function faultHeadline(fault: string, targets: readonly string[], params: FaultParams): string {
  const values = Object.entries(params).map(([name, value]) => `${name}=${String(value)}`);
  return `${fault}${values.length === 0 ? '' : ` (${values.join(', ')})`} on ${targets.join(', ')}`;
}

export const VERBOSE_HINT = '→ --verbose shows the commands for each host';

interface FaultPreviewDisplay {
  readonly showsScripts?: boolean | undefined;
  readonly mayBeRefused?: readonly SafetyRefusal[] | undefined;
}

export function renderFaultPreview(
  preview: FaultPreview,
  { showsScripts = false, mayBeRefused = [] }: FaultPreviewDisplay = {},
): string {
  const { fault, targets, params, forMs, limitMs, hosts, onHosts, refused } = preview;
  const healed = forMs === undefined ? 'by the scenario' : `after ${formatDuration(forMs)}`;
  const last = onHosts ? 'by the hosts themselves' : 'by a process on this machine';
  const end = preview.effect.isForGood
    ? 'only your repair ends it'
    : `healed ${healed}; if holdfast dies, ${last} after ${formatDuration(limitMs)}`;
  const head = `would inject ${faultHeadline(fault, targets, params)}; ${end}\n`;
  const text = (script: string): string => script.trim().replaceAll(/^/gm, '    ');
  const actions = (showsScripts ? hosts : []).map(({ host, inject, undo }) => {
    const who = onHosts ? `${host} would run` : `${host}, from outside the host`;
    return `${who}:\n${text(inject)}\n  to undo it:\n${text(undo)}\n`;
  });
  const reasons = refused.map((one) => `would be REFUSED: ${refusalText(one)}\n`);
  const possibleRefusals = mayBeRefused.map((one) => `may be refused: ${refusalText(one)}\n`);
  const stops = preview.stops
    ? [`applications that would stop: ${describeStoppedWorkloads(preview.stops)}\n`]
    : [];
  return [head, ...stops, ...reasons, ...possibleRefusals, ...actions].join('\n');
}

export function describeStoppedWorkloads(stops: SnapshotSection<readonly string[]>): string {
  return isUnread(stops) ? `unknown (${stops.unread})` : stops.join(', ') || 'none';
}
