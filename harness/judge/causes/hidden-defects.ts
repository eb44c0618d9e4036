// Turns the defects that were found before the run, and that a scenario has triggered, into causes. Each cause has the id of its lint
// finding.
import type { ScenarioRecord } from '../../record/events.ts';
import { groupedBy } from '../../util/grouped.ts';
import { named } from '../../util/text.ts';
import { triggeredDefects } from '../triggered-defects.ts';
import { eventsOfType, recordEndMs } from '../scenario-view.ts';
import { ANY_AVAILABILITY, type Cause, injection } from './cause.ts';

/** Matches the ids of the defects that probes can notice. Other defects explain no outage, unless they show at a boot. */
const MEASURABLE = /^(path-|certificate-|pinned-|apiserver-|vip-|standby-|login-|dns-)/;

export function hiddenDefects(record: ScenarioRecord): readonly Cause[] {
  return [...groupedBy(triggeredDefects(record), ({ defect }) => defect.id)].flatMap(
    ([name, same]): Cause[] => {
      const [first] = same;
      if (!first) return [];
      const { defect, fault, untilMs } = first;
      const isBoot = defect.shows?.when === 'boot';
      const asked = eventsOfType(record.events, 'survivor.asked').find(
        ({ fromMs }) => fromMs >= fault.beganMs && fromMs <= untilMs,
      );
      const isMeasurable = isBoot || MEASURABLE.test(name);
      const atMs = isMeasurable ? fault.injected.fromMs : (asked?.fromMs ?? untilMs - 1);
      const proof = {
        steps: same.map((one) => ({
          atMs,
          text: `${injection(one.fault, one.how).text}; found beforehand: ${one.defect.proof}`,
        })),
        remedy: same.map(({ defect: { where, remedy } }) => `${where}: ${remedy}.`).join(' '),
        effectMs: (isBoot ? recordEndMs(record) : untilMs) - fault.injected.fromMs,
      };
      const explanation = `This shows only after a failure: ${named(same.map((one) => one.defect.consequence))}.`;
      return [
        {
          name,
          title: same.map((one) => one.defect.what).join('; '),
          explanation,
          explains: isMeasurable ? ANY_AVAILABILITY : ['survivor'],
          wasThereBefore: true,
          prove: () => proof,
        },
      ];
    },
  );
}
