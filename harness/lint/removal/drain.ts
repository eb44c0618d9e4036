// Finds what speaks against a drain: it would not end, something would run nowhere afterwards, or the cluster has not recovered yet.
import type { AcceptedFinding } from '../../domain/finding.ts';
import { type SnapshotWithDesign, valueIfRead } from '../../domain/snapshot.ts';
import type { PodFacts } from '../../domain/workloads/pods.ts';
import {
  budgetObstacleToDrain,
  isBudgetAtFullStrength,
  isEvictedKind,
  podsWithoutController,
} from '../../model/pods/drain.ts';
import type { ExposedBudget } from '../../model/pods/exposure.ts';
import type { PodRecovery } from '../../model/pods/recovery.ts';
import { type EmptiedService, servicesWithoutEndpoints } from '../../model/pods/services.ts';
import { findShortfalls } from '../../model/pods/shortfalls.ts';
import { type AffectedWorkload, affectedWorkloads, isWorkloadStopped } from '../../model/pods/workloads.ts';
import { pluralize } from '../../util/text.ts';
import { WORKLOAD_ON_ONE_NODE_ID } from '../cluster/applications.ts';
import { BUDGET_BLOCKS_DRAIN_ID } from '../cluster/workloads.ts';
import { admissionObstacle } from './admission.ts';
import { acceptable, acceptedReason, type RemovalObstacle } from './obstacle.ts';
import {
  addressObstacles,
  budgetPlace,
  describeEndpoints,
  emptiedServices,
  endpointObstacle,
  type RemovalContext,
} from './sudden-loss.ts';

export interface DrainContext extends RemovalContext {
  readonly hosts: readonly string[];
  /** The other hosts that are down. */
  readonly down: readonly string[];
}

export interface DrainAssessment {
  readonly obstacles: readonly RemovalObstacle[];
  /** What the user should know, although it does not change the answer. */
  readonly notes: readonly { readonly where: string; readonly text: string }[];
}

export function assessDrain(recovery: PodRecovery, context: DrainContext): DrainAssessment {
  const { accept } = context;
  const affected = affectedWorkloads(recovery);
  const present = assessPresentState(recovery, context);
  const services = emptiedServices(recovery, context, affected.filter(isWorkloadStopped)).map((service) => ({
    service,
    obstacle: serviceObstacle(service, recovery, accept),
  }));
  return {
    obstacles: [
      ...present.obstacles,
      ...podObstacles(recovery, context.hosts),
      ...recovery.budgets.flatMap((one) => budgetObstacle(one, recovery, accept) ?? []),
      ...affected.flatMap((one) => {
        const [obstacle, admission] = [workloadObstacle(one, recovery), admissionObstacle(one, accept)];
        const isRepeated = admission !== undefined && obstacle?.because.endsWith(admission.because);
        return [
          ...(obstacle && !isRepeated ? [acceptable(obstacle, WORKLOAD_ON_ONE_NODE_ID, accept)] : []),
          ...(admission ? [admission] : []),
        ];
      }),
      ...services.flatMap(({ obstacle }) => obstacle ?? []),
      ...addressObstacles(recovery, context),
    ],
    notes: [
      ...services.flatMap(({ service, obstacle }) =>
        obstacle
          ? []
          : {
              where: `Service ${service.name}`,
              text: `${describeEndpoints(service)}, so it is down during the move`,
            },
      ),
      ...present.notes,
    ],
  };
}

/** A workload that has long been short of pods does not matter, unless this drain takes another of its pods. */
function assessPresentState(recovery: PodRecovery, { hosts, down, accept }: DrainContext): DrainAssessment {
  const nodes = down.map((where) => {
    const id = acceptedReason(accept, 'host-down', where) === undefined ? 'node-not-ready' : 'host-down';
    return acceptable(
      { problem: 'not-recovered', where, because: 'it is down', isCertain: true },
      id,
      accept,
    );
  });
  // The pods that belong to a node that is down are not reported, because that node is.
  const shortfalls = findShortfalls(recovery, [
    ...down,
    ...hosts.filter((host) => recovery.nodes.down.has(host)),
  ]).map(({ name: where, ready, wanted, isExposed, isOld }) => ({
    where,
    text: `${ready} of its ${pluralize(wanted, 'pod')} ${ready === 1 ? 'is' : 'are'} ready`,
    matters: isExposed || !isOld,
  }));
  return {
    obstacles: [
      ...nodes,
      ...shortfalls
        .filter(({ matters }) => matters)
        .map(({ where, text: because }) =>
          acceptable(
            { problem: 'not-recovered', where, because, isCertain: true },
            WORKLOAD_ON_ONE_NODE_ID,
            accept,
          ),
        ),
    ],
    notes: shortfalls.flatMap(({ where, text, matters }) =>
      matters ? [] : { where, text: `${text}, but that is not new, and the drain takes none of them` },
    ),
  };
}

function podObstacles(recovery: PodRecovery, hosts: readonly string[]): readonly RemovalObstacle[] {
  const blocked = (where: string, because: string): RemovalObstacle => ({
    problem: 'blocks-drain',
    where,
    because,
    isCertain: true,
  });
  const hasPodsToEvict = (host: string): boolean =>
    recovery.pods.workloads.some(
      ({ kind, pods }) => isEvictedKind(kind) && pods.some(({ node }) => node === host),
    );
  return [
    ...hosts
      .filter((host) => recovery.nodes.down.has(host) && hasPodsToEvict(host))
      .map((host) => blocked(host, 'it is not Ready, so its pods cannot terminate')),
    ...podsWithoutController(recovery).map((name) =>
      blocked(`Pod ${name}`, 'it has no controller, so kubectl refuses the drain; delete it first'),
    ),
  ];
}

/** An accepted budget still holds while one of its pods is missing. */
function budgetObstacle(
  budget: ExposedBudget,
  recovery: PodRecovery,
  accept: readonly AcceptedFinding[],
): RemovalObstacle | undefined {
  const found = budgetObstacleToDrain(budget, recovery);
  if (!found) return undefined;
  const obstacle: RemovalObstacle = { problem: 'blocks-drain', where: budgetPlace(budget), ...found };
  const canBeLifted = isBudgetAtFullStrength(budget) && !budgetObstacleToDrain(budget, recovery, true);
  return canBeLifted ? acceptable(obstacle, BUDGET_BLOCKS_DRAIN_ID, accept) : obstacle;
}

/**
 * A pod that its own constraints keep from the other nodes may wait for its node, if its workload keeps serving. A lack of room is an
 * obstacle in any case.
 */
function workloadObstacle(affected: AffectedWorkload, recovery: PodRecovery): RemovalObstacle | undefined {
  const { name: where, hit, left } = affected;
  const all = recovery.of(hit, hit.length, 'drain');
  if (isWorkloadStopped(affected)) {
    const { returns, because = '' } = left === 0 ? recovery.of(hit, 1, 'drain') : all;
    const minority = left === 0 ? '' : 'it may need a majority of its pods, and ';
    if (!returns)
      return { problem: 'stops', where, because: minority + because, isCertain: returns === false };
  }
  if (all.preempts)
    return { problem: 'no-room', where, because: 'it may preempt other workloads', isCertain: false };
  if (!all.lacksRoom) return undefined;
  const isCertain = all.returns === false;
  const because = isCertain
    ? 'no other node has room for all its pods'
    : 'the other nodes may have no room for it';
  return { problem: 'no-room', where, because, isCertain };
}

function serviceObstacle(
  service: EmptiedService,
  recovery: PodRecovery,
  accept: readonly AcceptedFinding[],
): RemovalObstacle | undefined {
  if (service.pods.length === 0) return endpointObstacle(service, accept);
  const pods = service.pods.map(({ pod }) => pod);
  const move = recovery.of(pods, 1, 'drain');
  return move.returns ? undefined : endpointObstacle(service, accept, move);
}

/**
 * Takes the DNS and the webhooks out of the snapshot if the drain moves their pods, so that the model does not lose them with the nodes.
 * Where a move is uncertain, the workload is an obstacle.
 */
export function withoutMovingAddOns(snapshot: SnapshotWithDesign, recovery: PodRecovery): SnapshotWithDesign {
  const mayMove = (pods: readonly PodFacts[]): boolean =>
    pods.length > 0 && recovery.of(pods, 1, 'drain').returns !== false;
  const moving = servicesWithoutEndpoints(valueIfRead(snapshot.routes)?.services ?? [], recovery)
    .filter(({ pods }) => mayMove(pods.map(({ pod }) => pod)))
    .map(({ name }) => name);
  const { specs, workloads } = recovery.pods;
  const isDns = ({ spec }: PodFacts): boolean =>
    specs[spec]?.namespace === 'kube-system' &&
    ['kube-dns', 'coredns'].includes(specs[spec].labels['k8s-app'] ?? '');
  const dnsPods = workloads.flatMap(({ pods }) => pods.filter((pod) => recovery.isHit(pod) && isDns(pod)));
  const { dns, ...others } = snapshot;
  const webhooks = valueIfRead(snapshot.webhooks);
  return {
    ...others,
    ...(dns && !mayMove(dnsPods) && !moving.includes('kube-system/kube-dns') && { dns }),
    ...(webhooks && {
      webhooks: {
        ...webhooks,
        required: webhooks.required.filter(({ service = '' }) => !moving.includes(service)),
      },
    }),
  };
}
