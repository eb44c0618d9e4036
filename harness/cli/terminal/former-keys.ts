// Adds the keys that JSON output had in holdfast 0.1, so that scripts which read them keep working.
import type { DryRunPlan } from '../../lab/v1.4.5/plan/by-host.ts';
import type { Description } from '../../domain/description.ts';
import { supervisorOf } from '../../domain/facts.ts';
import type { ScenarioPreview } from '../../run/scenario-preview.ts';
import type { FaultPreview } from '../../scenario/safety/preview.ts';

/** Builds the JSON output of `holdfast compare`, with the first two runs also under the legacy keys `one` and `other`. */
export function comparisonWithLegacyKeys(comparison: { readonly runs: readonly unknown[] }): object {
  const [one, other] = comparison.runs;
  return { ...comparison, one, other };
}

/** Builds the JSON output of `holdfast attach`, with the cluster description also under the legacy key `found`. */
export function descriptionWithLegacyKeys(topology: Description): object {
  const { cluster } = topology;
  const electionTimeoutMs = cluster.timers.etcdElection?.value;
  const etcd = { ...cluster.etcd, supervisor: supervisorOf('etcd', topology), electionTimeoutMs };
  const vip = { ...cluster.vip, supervisor: supervisorOf('keepalived', topology) };
  return { ...topology, found: { ...cluster, etcd, vip } };
}

/** Builds the JSON output of `holdfast inject --dry-run`, with `inject` also under the legacy key `deed`. */
export function faultPreviewWithLegacyKeys(preview: FaultPreview): object {
  return { ...preview, hosts: preview.hosts.map((action) => ({ ...action, deed: action.inject })) };
}

/** Builds the JSON output of `holdfast run --dry-run`, including the keys of holdfast 0.1. */
export function runPreviewWithLegacyKeys(preview: {
  readonly needsConsent: boolean;
  readonly roles: string;
  readonly scenarios: readonly ScenarioPreview[];
}): object {
  const { needsConsent: somebodys, roles: asked, scenarios } = preview;
  return { ...preview, somebodys, asked, scenarios: scenarios.map(scenarioPreviewWithLegacyKeys) };
}

function scenarioPreviewWithLegacyKeys(preview: ScenarioPreview): object {
  const faults = preview.faults.map((fault) =>
    'preview' in fault ? { ...fault, preview: faultPreviewWithLegacyKeys(fault.preview) } : fault,
  );
  const steps = preview.faults.flatMap((fault): object[] => {
    if ('unresolved' in fault)
      return [{ type: 'inject', target: '', unreached: true, fault: fault.unresolved }];
    const { fault: kind, targets: hosts } = fault.preview;
    return [
      { type: 'inject', target: fault.target, preview: faultPreviewWithLegacyKeys(fault.preview) },
      { type: 'heal', fault: kind, hosts },
    ];
  });
  return { ...preview, faults, besides: preview.otherChanges, steps };
}

/** Builds the JSON output of `holdfast up --dry-run`, with `actions` also under the legacy key `deeds`. */
export function installPlanWithLegacyKeys(plan: DryRunPlan): object {
  return { ...plan, hosts: plan.hosts.map((host) => ({ ...host, deeds: host.actions })) };
}
