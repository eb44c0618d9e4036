// Judges a promise so that each allowance covers only the failures in its own window.
import type { Sample } from '../../record/events.ts';
import { isInWindow } from '../timeline/window.ts';
import { deadlineEndMs, type DesignPromise, type PromiseVerdict } from './promise.ts';
import { judgePromise } from './promise-verdict.ts';
import { type SeriesInPhase, withoutFailures } from './series-in-phase.ts';

export function judgePromiseInWindows(part: SeriesInPhase, promised: DesignPromise): PromiseVerdict {
  const whole = judgePromise(part, promised);
  if (promised.kind !== 'limits' || part.streaks.length === 0) return whole;
  const dueMs = promised.deadline ? deadlineEndMs(promised.deadline) : -Infinity;
  const reported = failuresOf(whole).flatMap(({ moment }) =>
    moment ? { fromMs: moment.fromMs, toMs: moment.toMs ?? Infinity } : [],
  );
  const isJudged = ({ atMs, uncertaintyMs = 0 }: Sample): boolean =>
    atMs - uncertaintyMs <= dueMs || reported.some((time) => isInWindow(atMs, time));
  const further = promised.inTime.flatMap(({ appliesAt, ...limits }) => {
    const own = withoutFailures(part, (sample) => isJudged(sample) || !appliesAt(sample.atMs));
    return failuresOf(judgePromise(own, { ...limits, kind: 'limits', inTime: [] }));
  });
  const [first] = further;
  if (!first) return whole;
  return { ...(whole.verdict === 'fail' ? whole : first), broken: [...(whole.broken ?? []), ...further] };
}

function failuresOf({ broken = [] }: PromiseVerdict): readonly PromiseVerdict[] {
  return broken.filter(({ verdict }) => verdict === 'fail');
}
