// Lets a recorded run be judged by what holdfast.yaml says today.
import type { AcceptedFinding } from '../../domain/finding.ts';
import { type AcceptedWeakness, replaceUserWeaknesses } from '../../domain/weakness.ts';
import type { JournalEvent, ScenarioStarted, SettingsOfRun } from '../../record/events.ts';
import { limitsKept } from './checks/limits-kept.ts';
import { appliesToWatch, WATCH_CHECKS } from '../promise/limits.ts';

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
  return (event) => {
    if (event.type === 'scenario.started' && settings) return withLimits(event, former, settings.limits);
    if (event.type !== 'run.started') return event;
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
): ScenarioStarted {
  const { limits: recorded = [], changedByOthers: isWatch, checks } = started;
  // A scenario may have a limit of its own that the file had too.
  const own = recorded.filter((limit, index) => !former.includes(limit) || recorded.indexOf(limit) < index);
  const limits = [...new Set([...own, ...(isWatch ? present.filter(appliesToWatch) : present)])];
  const needed = isWatch ? WATCH_CHECKS : [limitsKept.name];
  return limits.length > 0
    ? { ...started, limits, checks: [...new Set([...checks, ...needed])] }
    : {
        ...started,
        limits,
        checks: checks.filter((name) => recorded.length === 0 || !needed.includes(name)),
      };
}
