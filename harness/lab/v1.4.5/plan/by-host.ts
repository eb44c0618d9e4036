// Groups the installation plan by host for `holdfast up --dry-run`, and lists the steps that are not performed, with the reasons.
import type { Plan } from '../../../domain/topology/topology.ts';
import type { PlannedAction, SeedPlan } from './plan.ts';
import type { Row } from './row.ts';
import { ROWS } from './rows.ts';

export type ShownAction = Pick<Row, 'chapter' | 'fate'> & { readonly row: string } & PlannedAction;

export interface ShownPlan {
  readonly hosts: readonly {
    readonly name: string;
    readonly address: string;
    readonly actions: readonly ShownAction[];
    /** These actions are performed only if the error that they repair occurs. */
    readonly repairs: readonly ShownAction[];
  }[];
  /** The steps of the design document that are not performed, each with the reason. */
  readonly notDone: readonly Pick<Row, 'id' | 'chapter' | 'seed' | 'fate' | 'note' | 'finding'>[];
  /** The mistakes in the design document. Each note says what holdfast does instead. */
  readonly findings: readonly {
    readonly row: string;
    readonly chapter: string;
    readonly finding: string;
    readonly note?: string;
  }[];
}

export function planByHost(plan: SeedPlan, topology: Plan): ShownPlan {
  const shown = (name: string, rows: SeedPlan['rows']): readonly ShownAction[] =>
    rows.flatMap(({ row: { id, chapter, fate }, hosts }) =>
      hosts
        .filter((host) => host.name === name)
        .flatMap(({ actions }) =>
          actions.map((action): ShownAction => ({ row: id, chapter, fate, ...action })),
        ),
    );
  const planned = new Set([...plan.rows, ...plan.repairs].map(({ row }) => row.id));
  return {
    hosts: topology.hosts.map(({ name, address }) => ({
      ...{ name, address },
      actions: shown(name, plan.rows),
      repairs: shown(name, plan.repairs),
    })),
    notDone: ROWS.filter(({ id }) => !planned.has(id)).map(
      ({ id, chapter, seed, fate, note, finding, when }) => ({
        ...{ id, chapter, seed, fate },
        ...(note !== undefined && { note }),
        ...(finding !== undefined && { finding }),
        ...(when !== undefined && {
          note: `alternative that was not chosen (${Object.entries(when)
            .map(([choice, value]) => `${choice}: ${value}`)
            .join(', ')})`,
        }),
      }),
    ),
    findings: ROWS.flatMap(({ id, chapter, finding, note }) =>
      finding === undefined ? [] : [{ row: id, chapter, finding, ...(note !== undefined && { note }) }],
    ),
  };
}
