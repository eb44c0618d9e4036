// Adds the keys that JSON output had in holdfast 0.1, so that scripts which read them keep working.
import type { ShownPlan } from '../../lab/v1.4.5/plan/by-host.ts';
import type { Description } from '../../domain/description.ts';
import { supervisorOf } from '../../domain/facts.ts';
import type { ScenarioPreview } from '../../run/scenario-preview.ts';
import type { FaultPreview } from '../../scenario/safety/preview.ts';

/** Of `holdfast compare`. */
export function comparisonJson(comparison: { readonly runs: readonly unknown[] }): object {
  const [one, other] = comparison.runs;
  return { ...comparison, one, other };
}

/** Of `holdfast attach`: the description of the cluster was called `found`. */
export function attachedJson(topology: Description): object {
  const { cluster } = topology;
  const electionTimeoutMs = cluster.timers.etcdElection?.value;
  const etcd = { ...cluster.etcd, supervisor: supervisorOf('etcd', topology), electionTimeoutMs };
  const vip = { ...cluster.vip, supervisor: supervisorOf('keepalived', topology) };
  return { ...topology, found: { ...cluster, etcd, vip } };
}

/** Of `holdfast inject --dry-run`. */
export function faultJson(preview: FaultPreview): object {
  return { ...preview, hosts: preview.hosts.map((action) => ({ ...action, deed: action.inject })) };
}

/** Of `holdfast run --dry-run`. */
export function runJson(preview: {
  readonly needsConsent: boolean;
  readonly roles: string;
  readonly scenarios: readonly ScenarioPreview[];
}): object {
  const { needsConsent: somebodys, roles: asked, scenarios } = preview;
  return { ...preview, somebodys, asked, scenarios: scenarios.map(scenarioJson) };
}

function scenarioJson(preview: ScenarioPreview): object {
  const faults = preview.faults.map((fault) =>
    'preview' in fault ? { ...fault, preview: faultJson(fault.preview) } : fault,
  );
  const steps = preview.faults.flatMap((fault): object[] => {
    if ('unresolved' in fault)
      return [{ type: 'inject', target: '', unreached: true, fault: fault.unresolved }];
    const { fault: kind, targets: hosts } = fault.preview;
    return [
      { type: 'inject', target: fault.target, preview: faultJson(fault.preview) },
      { type: 'heal', fault: kind, hosts },
    ];
  });
  return { ...preview, faults, besides: preview.otherChanges, steps };
}

/** Of `holdfast up --dry-run`. */
export function planJson(plan: ShownPlan): object {
  return { ...plan, hosts: plan.hosts.map((host) => ({ ...host, deeds: host.actions })) };
}
