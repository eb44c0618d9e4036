// What a record says about the user's own application in a lab.
import { hasOwnDesign } from '../../domain/facts.ts';
import { hasUserPodNetwork } from '../../domain/topology/user-files.ts';
import { isUserWorkload } from '../../domain/workloads/application.ts';
import type { UnreadyApplication } from '../../record/application.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { workloadName, workloadOf } from './bystanders/harms.ts';
import { eventsOfType, type ProbeSeries, probeSeriesOf } from './scenario-view.ts';

/** Whether the user tests an application on a cluster that holdfast has designed. Advice on that design would be of no use. */
export function isApplicationOnOwnDesign(record: ScenarioRecord): boolean {
  const { topology } = record.run;
  const hasFunction = probeSeriesOf(record).some(({ definition }) => definition.kind === 'function');
  return hasOwnDesign(topology) && (topology.application !== undefined || hasFunction);
}

/** Returns names such as "StatefulSet shop/db". The DaemonSet of a pod network is installed like an application, but is none. */
export function applicationWorkloads({ run: { topology }, events }: ScenarioRecord): readonly string[] {
  if (!topology.application) return [];
  const pods = eventsOfType(events, 'pod').filter((pod) => {
    const { kind, namespace, name } = workloadOf(pod);
    const isNetwork = hasUserPodNetwork(topology) && (kind === 'DaemonSet' || namespace === 'kube-system');
    return pod.owner !== undefined && isUserWorkload(`${namespace}/${name}`) && !isNetwork;
  });
  return [...new Set(pods.map(workloadName))];
}

/** Returns the state of the application if it alone kept the scenario from starting. */
export function applicationUnreadyBefore({ events }: ScenarioRecord): UnreadyApplication | undefined {
  return eventsOfType(events, 'steady').find(({ when }) => when === 'before')?.application;
}

/** Returns a text such as "shop/db-0", or "shop/db-0 and 2 more". */
export function nameUnreadyParts({ parts: [first, ...others] }: UnreadyApplication): string {
  return `${first?.name ?? 'the application'}${others.length > 0 ? ` and ${others.length} more` : ''}`;
}

export function describeUnreadyBefore(application: UnreadyApplication): string {
  const { since, parts } = application;
  const what = since === undefined ? `: ${parts[0]?.reason ?? ''}` : ` again after ${since}`;
  return `The scenario cannot start, because ${nameUnreadyParts(application)} did not become ready${what}.`;
}

/** Leaves out the series of a Service's probe that run on a fault's targets, unless all do: they do not show whether the application works. */
export function withoutSeriesFromHosts(
  all: readonly ProbeSeries[],
  hit: readonly string[],
): readonly ProbeSeries[] {
  const unharmed = all.filter(
    ({ definition: { partOf, from = '' } }) => partOf === undefined || !hit.includes(from),
  );
  return all.filter(
    (one) =>
      unharmed.includes(one) ||
      unharmed.every(({ definition }) => definition.partOf !== one.definition.partOf),
  );
}
