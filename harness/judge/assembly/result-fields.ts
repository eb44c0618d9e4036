// The groups of optional keys in a scenario's result.
import type { ScenarioRecord } from '../../record/events.ts';
import { describeMispredictions, promiseResults } from '../promise/judged.ts';
import { listUnjudgedSubjects } from '../promise/not-judged.ts';
import type { CheckResult, ScenarioResult } from '../result/result.ts';
import { applicationWorkloads } from '../timeline/application.ts';
import { applicationResults } from '../timeline/bystanders/applications.ts';
import { bystandersOf, workloadLossesOf } from '../timeline/bystanders/bystanders.ts';
import { heartbeatsOf } from '../timeline/heartbeats.ts';
import { findApiDegradations } from './conditions.ts';
import { outageResults } from './outage-results.ts';

export function outageFieldsOf(
  record: ScenarioRecord,
): Pick<ScenarioResult, 'outages' | 'heartbeats' | 'conditions'> {
  const conditions = findApiDegradations(record);
  return {
    outages: outageResults(record),
    heartbeats: heartbeatsOf(record),
    ...(conditions.length > 0 && { conditions }),
  };
}

export function promiseFieldsOf(
  record: ScenarioRecord,
  checks: readonly CheckResult[],
  verdict: ScenarioResult['verdict'],
): Pick<ScenarioResult, 'promises' | 'notJudged' | 'mispredicted'> {
  const [promises, notJudged] = [promiseResults(record), listUnjudgedSubjects(record, checks)];
  // The predictions do not apply after a failure, or after a fault that did not work as declared.
  const mispredicted = verdict === 'pass' ? describeMispredictions(record) : [];
  return {
    ...(promises.length > 0 && { promises }),
    ...(notJudged.length > 0 && { notJudged }),
    ...(mispredicted.length > 0 && { mispredicted }),
  };
}

export function workloadFieldsOf(
  record: ScenarioRecord,
): Pick<ScenarioResult, 'bystanders' | 'applications' | 'workloads' | 'applicationWorkloads'> {
  const [bystanders, applications] = [bystandersOf(record), applicationResults(record)];
  const [workloads, own] = [workloadLossesOf(record), applicationWorkloads(record)];
  return {
    ...(own.length > 0 && { applicationWorkloads: own }),
    ...(bystanders && { bystanders }),
    ...(workloads.length > 0 && { workloads }),
    ...(applications.length > 0 && { applications }),
  };
}
