// Finds what speaks against the sudden loss of nodes, for workloads, their disruption budgets and their Services.
import type { AcceptedFinding } from '../../domain/finding.ts';
import type { ServiceFacts } from '../../domain/workloads/pods.ts';
import { isBudgetAtFullStrength } from '../../model/pods/drain.ts';
import { type ExposedBudget, isBudgetBroken, type PodExposure } from '../../model/pods/exposure.ts';
import { describeWorkloadLossReason } from '../../model/pods/loss-texts.ts';
import type { Recovery } from '../../model/pods/recovery.ts';
import {
  type EmptiedService,
  servicesWithoutAddress,
  servicesWithoutEndpoints,
} from '../../model/pods/services.ts';
import { type AffectedWorkload, affectedWorkloads, isWorkloadStopped } from '../../model/pods/workloads.ts';
import { formatNameList, pluralize } from '../../util/text.ts';
import { WORKLOAD_ON_ONE_NODE_ID } from '../cluster/applications.ts';
import { BUDGET_BLOCKS_DRAIN_ID } from '../cluster/workloads.ts';
import { acceptable, type RemovalObstacle } from './obstacle.ts';

export interface RemovalContext {
  readonly services: readonly ServiceFacts[];
  readonly accept: readonly AcceptedFinding[];
}

/** This is cheap, because it does not simulate scheduling. */
export function obstaclesToSuddenLoss(
  exposure: PodExposure,
  context: RemovalContext,
): readonly RemovalObstacle[] {
  const { accept } = context;
  const stopped = affectedWorkloads(exposure).filter(isWorkloadStopped);
  return [
    ...stopped.map((one) =>
      acceptable(
        { problem: 'stops', where: one.name, because: describeWorkloadLossReason(one), isCertain: true },
        WORKLOAD_ON_ONE_NODE_ID,
        accept,
      ),
    ),
    ...exposure.budgets.filter(isBudgetBroken).map((one) => brokenBudgetObstacle(one, accept)),
    ...emptiedServices(exposure, context, stopped).map((one) => endpointObstacle(one, accept)),
    ...addressObstacles(exposure, context),
  ];
}

export function budgetPlace({ fullName }: ExposedBudget): string {
  return `PodDisruptionBudget ${fullName}`;
}

/** An accepted budget lets one pod go while all its pods are ready, and never a second one. */
function brokenBudgetObstacle(budget: ExposedBudget, accept: readonly AcceptedFinding[]): RemovalObstacle {
  const { ready, left, desiredHealthy } = budget;
  const obstacle: RemovalObstacle = {
    problem: 'below-budget',
    where: budgetPlace(budget),
    because: `it needs ${pluralize(desiredHealthy, 'ready pod')}, and would have ${left}`,
    isCertain: true,
  };
  return isBudgetAtFullStrength(budget) && ready - left === 1
    ? acceptable(obstacle, BUDGET_BLOCKS_DRAIN_ID, accept)
    : obstacle;
}

/** Leaves out the Services of workloads that lose all their pods, because these workloads are reported themselves. */
export function emptiedServices(
  exposure: PodExposure,
  { services }: RemovalContext,
  stopped: readonly AffectedWorkload[],
): readonly EmptiedService[] {
  const reported = new Set(stopped.flatMap(({ workload, left }) => (left === 0 ? workload : [])));
  return servicesWithoutEndpoints(services, exposure).filter(
    ({ pods }) => pods.length === 0 || pods.some(({ workload }) => !reported.has(workload)),
  );
}

export function describeEndpoints({ pods }: EmptiedService): string {
  if (pods.length === 0) return 'all its endpoints are addresses of these nodes';
  const names = formatNameList(pods.map(({ pod }) => pod.name));
  return pods.length === 1 ? `its only endpoint is ${names}` : `its only endpoints are ${names}`;
}

/** @param move why a drain does not move the endpoints, or may not */
export function endpointObstacle(
  service: EmptiedService,
  accept: readonly AcceptedFinding[],
  move?: Pick<Recovery, 'returns' | 'because'>,
): RemovalObstacle {
  const { name, mayFailOver } = service;
  const rest = mayFailOver ? 'only the application can give that role to another pod' : move?.because;
  return acceptable(
    {
      problem: 'no-endpoint',
      where: `Service ${name}`,
      because: `${describeEndpoints(service)}${rest === undefined ? '' : `, and ${rest}`}`,
      isCertain: !mayFailOver && (!move || move.returns === false),
    },
    WORKLOAD_ON_ONE_NODE_ID,
    accept,
    service.pods.map(({ workload }) => workload.name),
  );
}

export function addressObstacles(
  exposure: PodExposure,
  { services, accept }: RemovalContext,
): readonly RemovalObstacle[] {
  return servicesWithoutAddress(services, exposure).map(({ name, exposedBy = [] }) =>
    acceptable(
      {
        problem: 'no-address',
        where: `Service ${name}`,
        because: `clients outside the cluster reach it only at ${formatNameList(exposedBy)}`,
        isCertain: true,
      },
      WORKLOAD_ON_ONE_NODE_ID,
      accept,
    ),
  );
}
