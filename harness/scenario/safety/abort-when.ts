// Parses the conditions of --abort-when, and checks them against the live state of a scenario.
import { clusterMembers, type Description } from '../../domain/description.ts';
import { missingRequirement } from '../../domain/facts.ts';
import type { LiveState } from '../../record/live-state.ts';
import { durationOf } from '../../util/duration.ts';
import { UsageError } from '../../util/errors.ts';
import { formatDuration } from '../../util/text.ts';

/** A shorter condition could be met by the normal pause between two samples. */
const SHORTEST_MS = 1_000;
const GRAMMAR = ['api down 60s', 'vip lost 20s', 'etcd unhealthy 30s', '2 nodes not ready 90s'] as const;

export interface AbortCondition {
  /** The condition as the user wrote it, in lower case and with single spaces. */
  readonly text: string;
  readonly subject: 'api' | 'vip' | 'etcd' | 'nodes';
  /** How many nodes must be not Ready. Only conditions about nodes use this field. */
  readonly least: number;
  readonly durationMs: number;
}

/** @throws UsageError for an invalid condition; the hint lists the valid forms */
export function parseAbortCondition(text: string): AbortCondition {
  const said = text.trim().toLowerCase().replaceAll(/\s+/g, ' ');
  const [, count, subject = '', duration = ''] =
    /^(?:(\d+) )?(api down|vip lost|etcd unhealthy|nodes? not ready) (\S+)$/.exec(said) ?? [];
  const isNodes = subject.startsWith('node');
  const durationMs = durationOf(duration);
  if (subject === '' || durationMs === undefined || isNodes !== (count !== undefined) || count === '0') {
    throw new UsageError(`invalid --abort-when "${text}"`, {
      hint: `Use ${GRAMMAR.map((one) => `"${one}"`).join(', ')}, with any duration such as 30s or 2m`,
    });
  }
  if (durationMs < SHORTEST_MS) {
    throw new UsageError(`--abort-when "${text}" is too short: the minimum is 1s`);
  }
  const [first] = isNodes ? (['nodes'] as const) : [subject.split(' ')[0] as 'api' | 'vip' | 'etcd'];
  return { text: said, subject: first, least: Number(count ?? 1), durationMs };
}

/** Returns the reason why a condition can never be met on this cluster, or undefined if it can be met. */
export function unobservableReason(
  { subject, text, least }: AbortCondition,
  topology: Description,
): string | undefined {
  const missing = subject === 'vip' ? missingRequirement(topology, ['vip']) : undefined;
  if (missing !== undefined) return `"${text}" cannot be observed: ${missing}`;
  const nodes = clusterMembers(topology).length;
  return subject === 'nodes' && least > nodes
    ? `"${text}" can never happen: the cluster has only ${nodes} nodes`
    : undefined;
}

export interface ConditionMet {
  readonly condition: string;
  /** The time since which the condition has been true without interruption. */
  readonly sinceMs: number;
  /** A description for the journal and the error message. */
  readonly detail: string;
}

/** Returns the first condition that has been true for its full duration, or undefined if there is none. */
export function metCondition(
  conditions: readonly AbortCondition[],
  live: LiveState,
  nowMs: number,
): ConditionMet | undefined {
  for (const condition of conditions) {
    const sinceMs = heldSinceMs(condition, live);
    if (sinceMs === undefined || nowMs - sinceMs < condition.durationMs) continue;
    const detail = `${describe(condition, live)} for ${formatDuration(nowMs - sinceMs)}`;
    return { condition: condition.text, sinceMs, detail };
  }
  return undefined;
}

/** Returns the conditions that no running probe measures. */
export function unmeasured(conditions: readonly AbortCondition[], live: LiveState): readonly string[] {
  return conditions
    .filter(({ subject }) => subject === 'api' || subject === 'etcd')
    .filter((condition) => heldSinceMs(condition, live) === undefined)
    .map(({ text }) => text);
}

/** The API and etcd count as down since their last successful response, so probes that hang count as failures too. */
function heldSinceMs({ subject, least }: AbortCondition, live: LiveState): number | undefined {
  if (subject === 'vip') return live.vipLostSinceMs;
  return subject === 'nodes' ? live.notReadySinceMs(least) : live.answeredMs(subject);
}

function describe({ subject }: AbortCondition, live: LiveState): string {
  switch (subject) {
    case 'api':
      return 'no request to the API through the VIP succeeded';
    case 'etcd':
      return 'no etcd member was healthy';
    case 'vip':
      return 'no master held the VIP';
    case 'nodes':
      return `${live.nodesNotReady.join(', ')} ${live.nodesNotReady.length === 1 ? 'was' : 'were'} not Ready`;
  }
}
