// Lists what the verdict of a scenario does not cover.
import { capabilityMeasuredBy } from '../../model/prediction.ts';
import type { ProbedCapability, ScenarioRecord } from '../../record/events.ts';
import { formatVerdictTime } from '../../util/text.ts';
import { drillPlanOf } from '../timeline/drill-view.ts';
import { unaffectedNodes } from '../timeline/heartbeats.ts';
import { compareScheduling } from './expectations/comparison-of-states.ts';
import { notReadyDetectionMs } from './expectations/other-nodes.ts';
import { faultPhases } from './expectations/predictions.ts';
import { clientName, isClientProbe } from '../timeline/clients.ts';
import { limitsInForce } from './limits-in-force.ts';
import { limitAppliesTo } from './limits.ts';
import type { CheckResult } from '../result/result.ts';
import { eventsOfType, probeSeriesOf } from '../timeline/scenario-view.ts';
import { type JudgedPromise, judgedPromises } from './judged.ts';
import type { UnjudgedSubject } from '../result/promises.ts';

const PARTS_OF_API: readonly (ProbedCapability | undefined)[] = ['api-read', 'api-write', 'api-watch'];

/** Returns what the verdict does not cover, with one entry for each subject. */
export function listUnjudgedSubjects(
  record: ScenarioRecord,
  checks: readonly CheckResult[],
): readonly UnjudgedSubject[] {
  const limited = limitsInForce(record).map(({ subject }) => subject);
  const promises = judgedPromises(record);
  const broken = promises.flatMap(({ verdict, part }) => (verdict === 'fail' ? part.definition : []));
  const ofClients = promises
    .filter(({ part }) => !broken.includes(part.definition))
    .filter(({ part }) => !limited.some((subject) => limitAppliesTo(subject, part.definition)))
    .toSorted((one, other) => (other.figure?.lowerMs ?? 0) - (one.figure?.lowerMs ?? 0))
    .flatMap(unjudgedPromise);
  const all = [
    ...ofClients,
    ...unannouncedSeries(record),
    ...unjudgedScheduling(record, promises),
    ...unjudgedNodes(record, checks),
    ...unjudgedSurvivorRequests(record),
    ...unjudgedSlowAnswers(promises),
  ];
  const hasApi = all.some(({ capability }) => capability === 'api');
  return all
    .filter(({ what }, index) => all.findIndex((one) => one.what === what) === index)
    .filter(({ capability }) => !hasApi || !PARTS_OF_API.includes(capability));
}

function unannouncedSeries(record: ScenarioRecord): UnjudgedSubject[] {
  const names = new Set(eventsOfType(record.events, 'sample').map(({ probe }) => probe));
  for (const { definition } of probeSeriesOf(record)) names.delete(definition.name);
  return [...names].map((what) => ({ what, why: 'the record has its samples, but not what they measure' }));
}

/**
 * Reports a promise that was not judged, or had only a fallback limit. It is reported only if clients saw failures, because otherwise any
 * limit would have been met.
 */
function unjudgedPromise({ part, promised, verdict, text }: JudgedPromise): UnjudgedSubject[] {
  const { definition, phase, samples } = part;
  const { capability, cached, intervalMs, timeoutMs } = definition;
  const name = definition.partOf ?? definition.name;
  const what = capability === 'scheduling' ? capability : clientName({ name, capability });
  const failedMs = samples.filter(({ ok }) => !ok).length * intervalMs;
  if (!isClientProbe(definition) || capability === 'api-latency' || cached || promised.kind === 'loss')
    return [];
  const limit = `${capability === 'own' ? name : capability} outage 10s`;
  if (verdict === undefined) {
    const open: UnjudgedSubject = {
      what,
      ...(capability !== 'own' && { capability }),
      ...(capability === 'dns' && { check: 'dns-answered' }),
      why: text,
      limit,
    };
    if (promised.kind === 'limits') return failedMs > 0 ? [open] : [];
    // While etcd refuses writes, a watch has no changes to deliver. The failed writes are judged separately.
    const isIdle =
      capability === 'api-watch' && phase.inForce.some(({ effect }) => effect?.etcdRefusesWrites);
    // A single new pod that fails is significant, because it has waited for a whole timeout.
    const isNoticed = failedMs > timeoutMs || (capability === 'scheduling' && part.open !== undefined);
    return isNoticed && !isIdle ? [open] : [];
  }
  const atWorst = phase.predictions.find(
    (one) => one.capability === capabilityMeasuredBy(definition),
  )?.atWorst;
  const hadFallbackLimit = atWorst?.kind === 'unknown' && capability === 'api' && failedMs > timeoutMs;
  return hadFallbackLimit && verdict === 'pass'
    ? [
        {
          what: 'speed of the failover',
          why: `${atWorst.because}, so it had ${formatVerdictTime(atWorst.ms)}`,
          limit,
        },
      ]
    : [];
}

/**
 * Reports scheduling as not judged if its leases could not be compared. Leases stand in for scheduling in records that do not measure new
 * pods.
 */
function unjudgedScheduling(record: ScenarioRecord, promises: readonly JudgedPromise[]): UnjudgedSubject[] {
  if (promises.some(({ part }) => part.definition.capability === 'scheduling')) return [];
  const compared = faultPhases(record).flatMap((phase) =>
    phase.predictions.flatMap((one) =>
      one.capability === 'scheduling' ? compareScheduling(record, one, phase) : [],
    ),
  );
  const [first] = compared;
  return first && compared.every(({ verdict }) => verdict === undefined)
    ? [{ what: 'scheduling', capability: 'scheduling', why: first.text }]
    : [];
}

/**
 * Reports the unaffected nodes as not judged if the fault was too short. This matters only after the loss of an apiserver, which can cut
 * off a node while other clients are served.
 */
function unjudgedNodes(record: ScenarioRecord, checks: readonly CheckResult[]): UnjudgedSubject[] {
  if (checks.some(({ name }) => name === 'other-nodes-ready')) return [];
  const isAtRisk = faultPhases(record).some(({ predictions }) => {
    const lost = predictions.filter(({ works }) => works === false).map(({ capability }) => capability);
    return lost.some((name) => name.startsWith('apiserver ')) && !lost.includes('api-write');
  });
  if (!isAtRisk || unaffectedNodes(record).length === 0) return [];
  const neededMs = notReadyDetectionMs(record);
  const needed =
    neededMs < Infinity ? `takes a fault of ${formatVerdictTime(neededMs)}` : 'takes an unknown time';
  return [
    {
      what: 'other nodes',
      check: 'other-nodes-ready',
      why: `it ${needed} to show whether a node that lost its apiserver stays Ready`,
    },
  ];
}

/** A drill tries these in its own way. */
function unjudgedSurvivorRequests(record: ScenarioRecord): UnjudgedSubject[] {
  const asked = eventsOfType(record.events, 'survivor.asked');
  if (drillPlanOf(record) || asked.length === 0 || asked.some(({ answers }) => answers.length > 0)) return [];
  return [
    {
      what: 'tokens, Secrets and kubelets',
      check: 'survivor-did-its-job',
      why: 'they could not be tried after the failover: the API was down, or holdfast lacks the rights',
    },
  ];
}

function unjudgedSlowAnswers(promises: readonly JudgedPromise[]): UnjudgedSubject[] {
  const lengthsMs = promises.flatMap(({ stalls = [], part: { definition } }) =>
    stalls.map(({ lowerMs }) => lowerMs + definition.timeoutMs),
  );
  if (lengthsMs.length === 0) return [];
  const why = `answers were slow for up to ${formatVerdictTime(Math.max(...lengthsMs))} while no core of the machine was free; use more cores`;
  return [{ what: 'slow answers', why }];
}
