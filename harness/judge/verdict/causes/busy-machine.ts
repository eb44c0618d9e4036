// Other work on the machine disturbed the lab, which shares the machine's cores.
//
// Most checks detect that themselves and are inconclusive. Checks of states, such as who holds the VIP, still fail: a program that waits
// for a core misses adverts and lease renewals just like a program that has stopped.
import { formatDuration } from '../../../util/text.ts';
import { overloadPeriods } from '../../timeline/measurement/machine.ts';
import { slowOrFailedControlSamples } from '../../timeline/measurement/noise-problems.ts';
import { recordEndMs } from '../../timeline/scenario-view.ts';
import { spanLengthMs, spansOverlap, totalSpanMs } from '../../timeline/span.ts';
import { AVAILABILITY_SUBJECTS, type Cause } from './cause.ts';

/** The machine must have been overloaded for at least this share of a failure to count as its cause. */
const MIN_OVERLOADED_SHARE = 1 / 2;

export const busyMachine: Cause = {
  name: 'busy-machine',
  title: 'Other work on the machine disturbed the cluster',
  explanation:
    'The whole lab runs on this machine. Programs that wait for a CPU core answer late, and other hosts treat them as failed.',
  setting: undefined,
  explains: AVAILABILITY_SUBJECTS,
  prove(record, { checks }) {
    // Slow control samples prove that programs waited for a core: their server runs inside the prober.
    const slow = slowOrFailedControlSamples(record, undefined);
    const starved = overloadPeriods(record).filter((time) =>
      slow.some(({ atMs, durationMs }) => spansOverlap(time, { fromMs: atMs, toMs: atMs + durationMs })),
    );
    const disturbed = checks.flatMap(({ verdict, moment }) => {
      if (verdict !== 'fail' || !moment) return [];
      const { fromMs, toMs = recordEndMs(record) } = moment;
      const busy = starved.filter((one) => spansOverlap(one, { fromMs, toMs }));
      const busyMs = busy.map((one) => ({
        fromMs: Math.max(one.fromMs, fromMs),
        toMs: Math.min(one.toMs, toMs),
      }));
      return totalSpanMs(busyMs) >= MIN_OVERLOADED_SHARE * (toMs - fromMs) ? busy : [];
    });
    const [first] = disturbed;
    if (!first) return undefined;
    const times = [...new Set(disturbed)];
    return {
      steps: times.map(({ fromMs, toMs, otherCores, cores }) => ({
        atMs: fromMs,
        text: `other work takes ${otherCores.toFixed(1)} of ${cores} cores for ${formatDuration(toMs - fromMs)}, and none is free`,
      })),
      remedy: `Run the scenario again while nothing else runs on the machine: the lab then has ${first.otherCores.toFixed(1)} more cores.`,
      effectMs: times.reduce((sum, time) => sum + spanLengthMs(time), 0),
    };
  },
};
