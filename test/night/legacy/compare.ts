// Compares the actions that were run on a host with its planned ones, including their order.
import { type BundleFolder, matchingBundleFiles } from '../../../harness/lab/v1.4.5/install/bundle-folder.ts';
import {
  type PlannedInstallAction,
  type PlannedInstallStep,
  type V145InstallPlan,
  withJoinToken,
} from '../../../harness/lab/v1.4.5/plan/plan.ts';
import type { Recorded } from './recorder.ts';

export interface Comparison {
  /** One description per difference from the plan. */
  readonly deviations: readonly string[];
  /** Commands of repairs, in order. */
  readonly repairs: readonly string[];
  /** Number of compared actions. */
  readonly compared: number;
}

interface Expected {
  readonly row: string;
  readonly action: string;
  /** 0 for optional actions. */
  readonly atLeast: 0 | 1;
  readonly mayRepeat: boolean;
}

export function compareWithPlan(
  log: readonly Recorded[],
  host: string,
  plan: V145InstallPlan,
  { bundle, token }: { readonly bundle: BundleFolder; readonly token: string },
): Comparison {
  const actionsOn = (rows: readonly PlannedInstallStep[]): readonly Expected[] =>
    rows.flatMap(({ row, hosts }) =>
      hosts
        .filter(({ name }) => name === host)
        .flatMap(({ actions }) => actions.flatMap((action) => expected(row.id, action, bundle, token))),
    );
  const repairActions = new Set(actionsOn(plan.repairs).map(({ action }) => action));
  const deviations: string[] = [];
  const repairs: string[] = [];
  let at = 0;
  for (const { row, action, atLeast, mayRepeat } of actionsOn(plan.rows)) {
    // Skipped, because the preceding check found it done.
    if (!action.startsWith('unless ') && log[at]?.action !== action && wasDone(log, at)) continue;
    // Repairs may run in between. An action that is both planned and a repair counts as planned.
    while (at < log.length && log[at]?.action !== action && repairActions.has(log[at]?.action ?? '')) {
      repairs.push(log[at]?.action ?? '');
      at += 1;
    }
    if (log[at]?.action !== action) {
      if (atLeast === 1)
        deviations.push(`${row}: expected "${action}", found "${log[at]?.action ?? 'nothing'}"`);
      continue;
    }
    at += 1;
    while (mayRepeat && at < log.length) {
      const next = log[at]?.action ?? '';
      if (next === action) at += 1;
      else if (repairActions.has(next)) {
        repairs.push(next);
        at += 1;
      } else break;
    }
  }
  while (at < log.length && repairActions.has(log[at]?.action ?? '')) repairs.push(log[at++]?.action ?? '');
  if (at < log.length)
    deviations.push(
      `not planned: ${log
        .slice(at)
        .map(({ action }) => action)
        .join(' | ')}`,
    );
  return {
    deviations,
    repairs: repairs.filter((action) => !action.startsWith('unless ')),
    compared: log.length,
  };
}

/** Whether the preceding check succeeded, so that the action was skipped. */
function wasDone(log: readonly Recorded[], at: number): boolean {
  const before = log[at - 1];
  return before !== undefined && /^(unless|there\?) /.test(before.action) && before.exitCode === 0;
}

function expected(
  row: string,
  action: PlannedInstallAction,
  bundle: BundleFolder,
  token: string,
): readonly Expected[] {
  const once = (text: string, more: Partial<Expected> = {}): Expected => ({
    ...{ row, action: text, atLeast: 1, mayRepeat: false },
    ...more,
  });
  switch (action.kind) {
    case 'command':
      return [
        ...(action.unless === undefined ? [] : [once(`unless ${action.unless}`)]),
        // Commands with known errors run again after a repair.
        once(withJoinToken(action.command, token), {
          mayRepeat: action.repeated === true || row === 'init' || row === 'join',
        }),
        ...(action.keepIn === undefined ? [] : [once(`write ${action.keepIn}`)]),
      ];
    case 'write':
    case 'hand-over':
      return [once(`write ${action.path}`)];
    case 'edit':
      return [once(`write ${action.path}`, { atLeast: 0 })];
    case 'bring':
      return matchingBundleFiles(bundle, action.files).flatMap((file) => [
        once(`there? ${action.to}/${file}`),
        once(`bring ${action.to}/${file}`),
      ]);
  }
}
