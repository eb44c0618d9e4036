// Validates what a handle asks for, and turns it into the request of a run and the orders for its scenarios.
import { inspect } from 'node:util';
import { requireMeasuredSubjects } from '../../judge/limits.ts';
import { limitSubjectsOfCluster } from '../../measure/probes/selection.ts';
import { BYSTANDERS_LIMIT_SUBJECT } from '../../record/capabilities.ts';
import type { DeclaredFault } from '../../scenario/declared-faults.ts';
import { scenariosOfSuite } from '../../scenario/files.ts';
import { callbackScenario } from '../../scenario/one-fault.ts';
import { needsConsent } from '../../scenario/safety/policy.ts';
import { UsageError } from '../../util/errors.ts';
import {
  previewRequestOf,
  requireScenariosPermitted,
  type ResolvedRunRequest,
  resolveRunRequest,
  resolveScenarioNames,
} from '../options/complete-request.ts';
import { requireValidOptions } from '../options/request.ts';
import type { ScenarioOrder } from '../plan.ts';
import { requireTargetHostsExist } from '../possible-scenarios.ts';
import { previewScenarioDefinition } from '../scenario-preview.ts';
import {
  DURING_OPTIONS,
  type DuringRequest,
  type LabRequest,
  type LabScenarioOptions,
  SCENARIO_OPTIONS,
  START_LAB_OPTIONS,
} from './options.ts';

/** Long enough to judge a fault whose callback returns immediately. */
const DEFAULT_LEAST_MS = 5_000;
const DEFAULT_CALLBACK_TIMEOUT_MS = 120_000;

export type WantedScenario = Omit<ScenarioOrder, 'iteration'>;

/** @throws UsageError or EnvironmentError if the request cannot be carried out */
export async function resolveLabRequest(
  request: LabRequest,
  note: (text: string) => void,
): Promise<ResolvedRunRequest> {
  if (Object(request) !== request)
    throw new UsageError(
      `startLab(): expected options such as { topology: 'shop.yaml' }, not ${inspect(request)}`,
    );
  requireValidOptions('startLab', START_LAB_OPTIONS, request);
  const resolved = await resolveRunRequest(request, note);
  if (needsConsent(previewRequestOf(resolved).clusterRecord))
    throw new UsageError(`startLab(): the hosts of ${resolved.topology.name} are not disposable`, {
      hint: 'use run() for an attached cluster or existing hosts',
    });
  // Lists are left out, because the headers of probes may be secret.
  const shown = Object.entries({ ...request, seed: resolved.seed }).filter(
    ([, value]) => typeof value !== 'object',
  );
  const command =
    request.command ?? `startLab(${inspect(Object.fromEntries(shown), { breakLength: Infinity })})`;
  return { ...resolved, scenarios: [], retries: 0, command };
}

/** @throws UsageError for an unknown scenario or invalid options */
export async function orderOfScenario(
  run: ResolvedRunRequest,
  given: string,
  options: LabScenarioOptions,
): Promise<WantedScenario> {
  requireValidOptions('lab.run', SCENARIO_OPTIONS, options);
  if (typeof given !== 'string')
    throw new UsageError(`lab.run(): expected the name or the file of one scenario, not ${inspect(given)}`);
  const scenarios = resolveScenarioNames([given]);
  if (scenariosOfSuite(given))
    throw new UsageError(`lab.run(): ${given} is a suite`, {
      hint: `run its scenarios one by one: ${scenarios.join(', ')}`,
    });
  const { durationMs } = options;
  await requireScenariosPermitted({ ...run, scenarios, durationMs });
  return { scenario: scenarios[0] ?? given, durationMs, limits: limitsWith(run, options.limits) };
}

/** @throws UsageError for an unknown fault, target, parameter or check, or for invalid options */
export async function orderOfFault(run: ResolvedRunRequest, request: DuringRequest): Promise<WantedScenario> {
  requireValidOptions('during', DURING_OPTIONS, request);
  const { fault, target, params, checks = [] } = request;
  const { durationMs: leastMs = DEFAULT_LEAST_MS, timeoutMs = DEFAULT_CALLBACK_TIMEOUT_MS } = request;
  // The preview validates the fault, its target and its parameters.
  const declared = { fault, target, ...(params && { params }) } as DeclaredFault;
  const during = { declared, checks, leastMs, timeoutMs };
  const scenario = toScenarioName(request.name ?? '') || toScenarioName(['during', fault, target].join());
  const preview = await previewScenarioDefinition(scenario, callbackScenario(during), previewRequestOf(run));
  requireTargetHostsExist([preview]);
  return { scenario, during, limits: limitsWith(run, request.limits) };
}

/** Reports use the name of a scenario in file names and links. */
function toScenarioName(text: string): string {
  return (text.toLowerCase().match(/[a-z0-9]+/g) ?? []).join('-').slice(0, 80);
}

function limitsWith(
  { limits, topology, ownProbes }: ResolvedRunRequest,
  more: readonly string[] = [],
): readonly string[] {
  requireMeasuredSubjects(more, [...limitSubjectsOfCluster(topology, ownProbes), BYSTANDERS_LIMIT_SUBJECT]);
  return [...limits, ...more];
}
