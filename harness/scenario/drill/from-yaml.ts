// Turns a YAML scenario that has `apply`, or whose fault has a `repair`, into a drill.
import type { WrittenCommand } from '../../config/lab-files/commands.ts';
import type { DrillStage } from '../../record/events.ts';
import type { DeclaredFaults } from '../declared-faults.ts';
import type { ScenarioDefinition } from '../definition.ts';

/** For the estimate of a preview: a usual runbook, and the examination. */
const USUAL_DRILL_MS = 120_000;

type KeyPath = readonly (string | number)[];

interface WrittenDrill {
  readonly before?: readonly WrittenCommand[];
  readonly apply?: readonly WrittenCommand[];
  readonly after?: readonly WrittenCommand[];
  readonly without?: readonly string[];
  readonly faults: readonly {
    readonly for?: string;
    readonly repair?: readonly WrittenCommand[];
    readonly meanwhile?: readonly { readonly after?: string; readonly for?: string }[];
  }[];
}

interface Problem {
  readonly path: KeyPath;
  readonly text: string;
}

function applyProblemsOf({ faults }: WrittenDrill): readonly Problem[] {
  return faults.flatMap((fault, index) =>
    (['for', 'repair', 'meanwhile'] as const)
      .filter((key) => fault[key] !== undefined)
      .map((key) => ({
        path: ['faults', index, key],
        text: `found "${key}" beside "apply", expected only fault, target and params: all faults last while the commands run`,
      })),
  );
}

export function drillProblemsOf(written: WrittenDrill): readonly Problem[] {
  const { faults, apply } = written;
  if (apply) return applyProblemsOf(written);
  if (faults.length === 0)
    return [
      { path: ['faults'], text: 'missing, expected at least one fault, or "apply" with your commands' },
    ];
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
      text: 'found a key of a drill, expected "repair" in the fault too, or "apply"',
    })),
  ];
}

/** Returns nothing for a scenario that is no drill. */
export function drillFieldsOf(
  { before = [], apply, after = [], without = [], faults: [first] }: WrittenDrill,
  declared: DeclaredFaults,
  file: { readonly folder: string; readonly placeOf: (keys: KeyPath) => string },
): Partial<ScenarioDefinition> {
  const commands = apply ? { apply } : first?.repair && { repair: first.repair };
  if (!commands) return {};
  const placeOf = (stage: DrillStage, index: number): string =>
    file.placeOf(stage === 'repair' ? ['faults', 0, stage, index] : [stage, index]);
  const names = Object.keys(declared);
  return {
    drill: { without, runbook: { folder: file.folder, placeOf, before, ...commands, after } },
    order: names.map((inject) => ({ inject })),
    plannedMs: (durationMs = 0) => durationMs + USUAL_DRILL_MS,
    async body({ inject }) {
      for (const name of names) await inject(name);
    },
  };
}
