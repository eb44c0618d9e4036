// Turns the defects that were found before the run, and that a scenario has triggered, into causes. Each cause has the id of its lint
// finding.
import type { ScenarioRecord } from '../../../record/events.ts';
import { formatNameList } from '../../../util/text.ts';
import { triggeredDefects } from '../../timeline/triggered-defects.ts';
import { eventsOfType, recordEndMs } from '../../timeline/scenario-view.ts';
import { AVAILABILITY_SUBJECTS, type Cause, injectionStep } from './cause.ts';

/** Matches the ids of the defects that probes can notice. Other defects explain no outage, unless they show at a boot. */
const MEASURABLE_DEFECT_PATTERN = /^(path-|certificate-|pinned-|apiserver-|vip-|standby-|login-|dns-)/;

export function hiddenDefectCauses(record: ScenarioRecord): readonly Cause[] {
  return [...Map.groupBy(triggeredDefects(record), ({ defect }) => defect.id)].flatMap(
    ([name, same]): Cause[] => {
      const [first] = same;
      if (!first) return [];
      const { defect, fault, untilMs } = first;
      const isBoot = defect.shows?.when === 'boot';
      const asked = eventsOfType(record.events, 'survivor.asked').find(
        ({ fromMs }) => fromMs >= fault.beganMs && fromMs <= untilMs,
      );
      const isMeasurable = isBoot || MEASURABLE_DEFECT_PATTERN.test(name);
      const atMs = isMeasurable ? fault.injected.fromMs : (asked?.fromMs ?? untilMs - 1);
      const proof = {
        steps: same.map((one) => ({
          atMs,
          text: `${injectionStep(one.fault, one.how).text}; found beforehand: ${one.defect.proof}`,
        })),
        remedy: same.map(({ defect: { where, remedy } }) => `${where}: ${remedy}.`).join(' '),
        effectMs: (isBoot ? recordEndMs(record) : untilMs) - fault.injected.fromMs,
      };
      const explanation = `This shows only after a failure: ${formatNameList(same.map((one) => one.defect.consequence))}.`;
      return [
        {
          name,
          title: same.map((one) => one.defect.what).join('; '),
          explanation,
          setting: undefined,
          explains: isMeasurable ? AVAILABILITY_SUBJECTS : ['survivor'],
          wasThereBefore: true,
          prove: () => proof,
        },
      ];
    },
  );
}
