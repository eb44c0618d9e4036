// Lets a recorded run be judged by what holdfast.yaml says today.
import type { Description } from '../../domain/description.ts';
import type { AcceptedFinding } from '../../domain/finding.ts';
import { type AcceptedWeakness, replaceUserWeaknesses } from '../../domain/weakness.ts';
import type { JournalEvent, ScenarioStarted, SettingsOfRun } from '../../record/events.ts';
import { limitsKept } from './checks/limits-kept.ts';
import { appliesToWatch, WATCH_CHECKS, DEFAULT_LIMIT, defaultLimitFor } from '../promise/limits.ts';
import { outcomeAsExpected } from './checks/outcome-as-expected.ts';

/** What is undefined stays as the run recorded it. */
export interface LaterSettings {
  readonly accept?: readonly AcceptedWeakness[] | undefined;
  readonly acceptFindings?: readonly AcceptedFinding[] | undefined;
  readonly settings?: SettingsOfRun | undefined;
}

/** Returns a function that edits the events of one journal, in their order. The limits from flags and scenarios stay. */
export function createSettingsReplacer({
  accept,
  acceptFindings,
  settings,
}: LaterSettings): (event: JournalEvent) => JournalEvent {
  let former: readonly string[] = [];
  let topology: Description | undefined;
  return (event) => {
    if (event.type === 'scenario.started' && settings)
      return withLimits(event, former, settings.limits, topology);
    if (event.type !== 'run.started') return event;
    ({ topology } = event);
    former = event.settings?.limits ?? [];
    return {
      ...event,
      ...(settings && { settings }),
      ...(accept && { accept: replaceUserWeaknesses(event.accept, accept) }),
      ...(event.lint && acceptFindings && { lint: { accept: acceptFindings } }),
    };
  };
}

function withLimits(
  started: ScenarioStarted,
  former: readonly string[],
  present: readonly string[],
  topology: Description | undefined,
): ScenarioStarted {
  const { limits: recorded = [], changedByOthers: isWatch, checks } = started;
  // A scenario may have a limit of its own that the file had too.
  const own = recorded
    .filter((limit, index) => !former.includes(limit) || recorded.indexOf(limit) < index)
    .filter((limit) => !started.hasDefaultLimit || limit !== DEFAULT_LIMIT);
  const set = [...new Set([...own, ...(isWatch ? present.filter(appliesToWatch) : present)])];
  const hasDefault = started.applies ?? (checks.includes(outcomeAsExpected.name) && !started.faultless);
  const byDefault = topology && hasDefault ? defaultLimitFor(topology, set, started) : undefined;
  const limits = byDefault === undefined ? set : [...set, byDefault];
  const hasDefaultLimit = byDefault === undefined ? undefined : true;
  const needed = isWatch ? WATCH_CHECKS : [limitsKept.name];
  return limits.length > 0
    ? { ...started, limits, hasDefaultLimit, checks: [...new Set([...checks, ...needed])] }
    : {
        ...started,
        limits,
        checks: checks.filter((name) => recorded.length === 0 || !needed.includes(name)),
      };
}
