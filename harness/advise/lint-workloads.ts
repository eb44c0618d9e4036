// Reads the leases and disruption budgets of a cluster's workloads for lint.
import type * as k8s from '@kubernetes/client-node';
import { lintDisruptionBudgets, lintHeldLeases } from '../judge/lint/lint-workloads.ts';
import { listAt, unless } from '../kube/calls.ts';
import type { Api } from '../kube/client.ts';
import type { LintFinding } from '../model/finding.ts';
import { ALL_LEASES, isWorkloadLease, type RenewedObject } from '../model/heartbeats.ts';
import { count } from '../util/text.ts';

interface Lease {
  readonly metadata: k8s.V1ObjectMeta;
  readonly spec?: RenewedObject['spec'];
}

/** Older ones have no holder any more. */
const RENEWED_MS = 600_000;

function nameOf({ namespace = '', name = '' }: k8s.V1ObjectMeta = {}): string {
  return `${namespace}/${name}`;
}

/** @param failoverMs as predicted, if the hosts are known */
export async function lintWorkloads(
  api: Api,
  failoverMs?: number,
): Promise<{ readonly checked: string; readonly findings: readonly LintFinding[] }> {
  // Old releases have neither.
  const [leases = [], budgets = []] = await Promise.all([
    listAt<Lease>(api, ALL_LEASES).catch(unless(404)),
    listAt<k8s.V1PodDisruptionBudget>(api, '/apis/policy/v1/poddisruptionbudgets').catch(unless(404)),
  ]);
  const held = leases.flatMap(({ metadata, spec = {} }) => {
    const { holderIdentity, renewTime = '', leaseDurationSeconds: durationS } = spec;
    const isHeld = holderIdentity && Date.now() - Date.parse(renewTime) < RENEWED_MS;
    return isHeld && durationS && isWorkloadLease(metadata.name ?? '')
      ? { name: nameOf(metadata), durationS }
      : [];
  });
  const known = budgets.flatMap(({ metadata, status }) =>
    status ? Object.assign(status, { name: nameOf(metadata) }) : [],
  );
  return {
    checked: `${count(held.length, 'lease')} and ${count(budgets.length, 'disruption budget')} of workloads`,
    findings: [...lintHeldLeases(held, failoverMs), ...lintDisruptionBudgets(known)],
  };
}
