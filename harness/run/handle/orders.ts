// Validates what a handle asks for, and turns it into the request of a run and the orders for its scenarios.
import { inspect } from 'node:util';
import { isMapping } from '../../config/yaml-documents.ts';
import type { CheckName } from '../../judge/verdict/checks/index.ts';
import { MAX_RETURN_MS } from '../../judge/verdict/checks/outages-ended.ts';
import { parseLimit, requireMeasuredSubjects } from '../../judge/promise/limits.ts';
import type { FunctionProbes } from '../../measure/functions/protocol.ts';
import { WORKLOAD_SCENARIO_PROBES } from '../../measure/probes/probe.ts';
import { limitSubjectsOfCluster } from '../../measure/probes/selection.ts';
import { BYSTANDERS_LIMIT_SUBJECT } from '../../record/capabilities.ts';
import type { DeclaredFault } from '../../scenario/declared-faults.ts';
import { scenariosOfSuite } from '../../scenario/files.ts';
import { type CallbackFault, callbackScenario } from '../../scenario/one-fault.ts';
import { needsConsent } from '../../scenario/safety/policy.ts';
import { UsageError } from '../../util/errors.ts';
import {
  previewRequestOf,
  requireScenariosPermitted,
  type ResolvedRunRequest,
  resolveRunRequest,
  resolveScenarioNames,
} from '../options/complete-request.ts';
import { withDurationsInMs } from '../options/durations.ts';
import { type RequestOf, requireValidOptions } from '../options/request.ts';
import { fromYamlKeys, type WithYamlKeys } from '../options/yaml-keys.ts';
import type { ScenarioOrder } from '../plan.ts';
import { requireTargetHostsExist } from '../possible-scenarios.ts';
import { previewScenarioDefinition } from '../scenario-preview.ts';
import {
  COMMAND_CHECK_OPTIONS,
  DURING_OPTIONS,
  type DuringOptions,
  type LabRequest,
  type LabScenarioOptions,
  SCENARIO_OPTIONS,
  START_LAB_OPTIONS,
} from './options.ts';
import type { FromTest } from './protocol.ts';

/** Long enough to judge a fault whose callback returns immediately. */
const DEFAULT_LEAST_MS = 5_000;
const DEFAULT_CALLBACK_TIMEOUT_MS = 120_000;
const DEFAULT_CHECK_TIMEOUT_MS = 60_000;
/** The time for an outage to begin, which can take the grace period of a node, and for its end to be certain. */
const AROUND_OUTAGE_MS = 90_000;
/** With the longest callback, a scenario must still end before its probes do. */
const MAX_HOLD_MS = 600_000;
/** At the full rate, holdfast's own probes take CPU time that an application needs on a small machine. */
const BESIDE_APPLICATION = { ...WORKLOAD_SCENARIO_PROBES, intervalMs: 250 };
const DURING_DURATION_KEYS = { for: 'durationMs', timeout: 'timeoutMs' };

export type WantedScenario = Omit<ScenarioOrder, 'iteration'>;

/** @throws UsageError or EnvironmentError if the request cannot be carried out */
export async function resolveLabRequest(
  given: WithYamlKeys<LabRequest>,
  note: (text: string) => void,
): Promise<ResolvedRunRequest> {
  const request = fromYamlKeys<LabRequest>('startLab', given);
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
  { options: written, functions }: FromTest<WithYamlKeys<LabScenarioOptions>>,
): Promise<WantedScenario> {
  const options = fromYamlKeys<LabScenarioOptions>('lab.run', written);
  requireValidOptions('lab.run', SCENARIO_OPTIONS, options, { for: 'durationMs' });
  if (typeof given !== 'string')
    throw new UsageError(`lab.run(): expected the name or the file of one scenario, not ${inspect(given)}`);
  const scenarios = resolveScenarioNames([given]);
  if (scenariosOfSuite(given))
    throw new UsageError(`lab.run(): ${given} is a suite`, {
      hint: `run its scenarios one by one: ${scenarios.join(', ')}`,
    });
  const { durationMs } = options;
  await requireScenariosPermitted({ ...run, scenarios, durationMs });
  const limits = limitsWith(run, options.limits, functions);
  return { scenario: scenarios[0] ?? given, durationMs, limits, test: { functions } };
}

/** @throws UsageError for an unknown fault, target, parameter or check, or for invalid options */
export async function orderOfFault(
  run: ResolvedRunRequest,
  { options, title = '', functions, folder = process.cwd() }: FromTest<DuringOptions>,
): Promise<WantedScenario> {
  const request = fromYamlKeys<RequestOf<typeof DURING_OPTIONS>>(
    'during',
    withDurationsInMs('during()', options, DURING_DURATION_KEYS),
  );
  requireValidOptions('during', DURING_OPTIONS, request, DURING_DURATION_KEYS);
  const { fault, target, hypothesis, durationMs, timeoutMs = DEFAULT_CALLBACK_TIMEOUT_MS } = request;
  const limits = limitsWith(run, request.limits, functions);
  const hold = { mostMs: longestHoldMs(limits), awaitsLateOutage: durationMs === undefined };
  const during = {
    ...(run.topology.application && run.intervalMs === undefined && { probes: BESIDE_APPLICATION }),
    ...{ declared: declaredFaultOf(request), hypothesis, ...splitChecks(request.checks ?? [], folder) },
    ...{ leastMs: durationMs ?? DEFAULT_LEAST_MS, timeoutMs, holdMs: hold.mostMs },
  };
  const scenario =
    toScenarioName(request.name ?? '') ||
    (fault === undefined
      ? toScenarioName(title) || 'during-change'
      : toScenarioName(['during', fault, target].join()));
  const preview = await previewScenarioDefinition(scenario, callbackScenario(during), previewRequestOf(run));
  requireTargetHostsExist([preview]);
  return { scenario, during, limits, test: { functions, hold } };
}

/** The preview validates the fault, its target and its parameters. */
function declaredFaultOf({
  fault,
  target,
  params,
}: RequestOf<typeof DURING_OPTIONS>): DeclaredFault | undefined {
  if (fault === undefined && (target ?? params) === undefined) return undefined;
  if (fault !== undefined && target !== undefined)
    return { fault, target, ...(params && { params }) } as DeclaredFault;
  throw new UsageError(`during(): ${fault === undefined ? 'fault' : 'target'} is missing`, {
    hint: "for example: during({ fault: 'power-off', target: 'vip-holder' })",
  });
}

/** The preview validates the names of checks. */
function splitChecks(
  entries: readonly unknown[],
  folder: string,
): Pick<CallbackFault, 'checks' | 'commandChecks'> {
  const commandChecks = entries.filter(isMapping).map((entry) => {
    const keys = { timeout: 'timeoutMs' };
    const check = withDurationsInMs('a check of during()', entry, keys);
    requireValidOptions('a check of during', COMMAND_CHECK_OPTIONS, check, keys);
    return { timeoutMs: DEFAULT_CHECK_TIMEOUT_MS, ...(check as { name: string; command: string }), folder };
  });
  const twice = commandChecks.find(
    ({ name }, index) => commandChecks.findIndex((one) => one.name === name) < index,
  );
  if (twice)
    throw new UsageError(`during(): found the check "${twice.name}" twice, expected a name of its own`);
  const checks = entries.flatMap((entry) => (isMapping(entry) ? [] : (String(entry) as CheckName)));
  return { checks, ...(commandChecks.length > 0 && { commandChecks }) };
}

/** An outage may begin late, and then last for as long as its limit allows. */
function longestHoldMs(limits: readonly string[]): number {
  if (limits.length === 0) return 0;
  const allowedMs = limits
    .map(parseLimit)
    .map(({ kind, value }) => (kind === 'outage' ? value : MAX_RETURN_MS));
  return Math.min(MAX_HOLD_MS, Math.max(...allowedMs) + AROUND_OUTAGE_MS);
}

/** Reports use the name of a scenario in file names and links. */
function toScenarioName(text: string): string {
  return (text.toLowerCase().match(/[a-z0-9]+/g) ?? []).join('-').slice(0, 80);
}

/** Returns the subjects that a limit can have without the functions of a test. */
export function limitSubjectsOf({ topology, ownProbes }: ResolvedRunRequest): readonly string[] {
  return [...limitSubjectsOfCluster(topology, ownProbes), BYSTANDERS_LIMIT_SUBJECT];
}

function limitsWith(
  run: ResolvedRunRequest,
  more: readonly string[] = [],
  functions: FunctionProbes | undefined,
): readonly string[] {
  const own = functions?.definitions.map(({ name }) => name) ?? [];
  requireMeasuredSubjects(more, [...own, ...limitSubjectsOf(run)]);
  return [...run.limits, ...more];
}
