// Turns a YAML scenario whose fault has a `repair` into a drill.
import type { WrittenCommand } from '../../config/lab-files/commands.ts';
import type { DrillStage } from '../../record/events.ts';
import { type DeclaredFaults, leftToRepair } from '../declared-faults.ts';
import type { ScenarioDefinition } from '../definition.ts';

/** For the estimate of a preview: a usual runbook, and the examination. */
const USUAL_DRILL_MS = 120_000;

type KeyPath = readonly (string | number)[];

interface WrittenDrill {
  readonly before?: readonly WrittenCommand[];
  readonly after?: readonly WrittenCommand[];
  readonly without?: readonly string[];
  readonly faults: readonly {
    readonly for?: string;
    readonly repair?: readonly WrittenCommand[];
    readonly meanwhile?: readonly { readonly after?: string; readonly for?: string }[];
  }[];
}

export function drillProblemsOf(
  written: WrittenDrill,
): readonly { readonly path: KeyPath; readonly text: string }[] {
  const { faults } = written;
  const isDrill = faults.some(({ repair }) => repair);
  const ofFaults = faults.flatMap(({ for: lasts, repair, meanwhile = [] }, index) => {
    const path = ['faults', index];
    if (!repair)
      return lasts === undefined
        ? {
            path: [...path, 'for'],
            text: 'missing, expected a duration such as 15s, or "repair" with the commands that end the fault',
          }
        : [];
    if (lasts !== undefined) return { path, text: 'found both "for" and "repair", expected one of them' };
    if (faults.length > 1)
      return {
        path,
        text: 'found "repair" in one of several faults, expected a single one; list the others under its "meanwhile"',
      };
    return meanwhile.flatMap((one, place) =>
      (one.after ?? one.for) === undefined
        ? []
        : {
            path: [...path, 'meanwhile', place],
            text: 'found "after" or "for", expected neither: the faults of a drill last until its repair',
          },
    );
  });
  const strays = (['before', 'after', 'without'] as const).filter((key) => !isDrill && written[key]);
  return [
    ...ofFaults,
    ...strays.map((key) => ({
      path: [key],
      text: 'found a key of a drill, expected "repair" in the fault too',
    })),
  ];
}

/** Returns nothing for a scenario that is no drill. */
export function drillFieldsOf(
  { before = [], after = [], without = [], faults: [first] }: WrittenDrill,
  declared: DeclaredFaults,
  file: { readonly folder: string; readonly placeOf: (keys: KeyPath) => string },
): Partial<ScenarioDefinition> {
  if (!first?.repair) return {};
  const placeOf = (stage: DrillStage, index: number): string =>
    file.placeOf(stage === 'repair' ? ['faults', 0, stage, index] : [stage, index]);
  const names = Object.keys(declared);
  return {
    drill: { without, runbook: { folder: file.folder, placeOf, before, repair: first.repair, after } },
    faults: leftToRepair(declared),
    order: names.map((inject) => ({ inject })),
    plannedMs: (durationMs = 0) => durationMs + USUAL_DRILL_MS,
    async body({ inject }) {
      for (const name of names) await inject(name);
    },
  };
}
