// Groups the installation plan by host for `holdfast up --dry-run`, and lists the steps that are not performed, with the reasons.
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import type { PlannedInstallAction, V145InstallPlan } from './plan.ts';
import type { InstallStep } from './row.ts';
import { INSTALL_STEPS } from './rows.ts';

export type DryRunAction = Pick<InstallStep, 'chapter' | 'fate'> & {
  readonly row: string;
} & PlannedInstallAction;

export interface DryRunPlan {
  readonly hosts: readonly {
    readonly name: string;
    readonly address: string;
    readonly actions: readonly DryRunAction[];
    /** These actions are performed only if the error that they repair occurs. */
    readonly repairs: readonly DryRunAction[];
  }[];
  /** The steps of the design document that are not performed, each with the reason. */
  readonly notDone: readonly Pick<InstallStep, 'id' | 'chapter' | 'seed' | 'fate' | 'note' | 'finding'>[];
  /** The mistakes in the design document. Each note says what holdfast does instead. */
  readonly findings: readonly {
    readonly row: string;
    readonly chapter: string;
    readonly finding: string;
    readonly note?: string;
  }[];
}

export function groupPlanByHost(plan: V145InstallPlan, topology: DescribedTopology): DryRunPlan {
  const shown = (name: string, rows: V145InstallPlan['rows']): readonly DryRunAction[] =>
    rows.flatMap(({ row: { id, chapter, fate }, hosts }) =>
      hosts
        .filter((host) => host.name === name)
        .flatMap(({ actions }) =>
          actions.map((action): DryRunAction => ({ row: id, chapter, fate, ...action })),
        ),
    );
  const planned = new Set([...plan.rows, ...plan.repairs].map(({ row }) => row.id));
  return {
    hosts: topology.hosts.map(({ name, address }) => ({
      ...{ name, address },
      actions: shown(name, plan.rows),
      repairs: shown(name, plan.repairs),
    })),
    notDone: INSTALL_STEPS.filter(({ id }) => !planned.has(id)).map(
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
    findings: INSTALL_STEPS.flatMap(({ id, chapter, finding, note }) =>
      finding === undefined ? [] : [{ row: id, chapter, finding, ...(note !== undefined && { note }) }],
    ),
  };
}
