// Validates the request for a run and fills in its defaults, before any cluster is changed.
import { randomInt } from 'node:crypto';
import { DEFAULT_SUITE, SUBSTITUTES, SUITES } from '../../../scenarios/suites.ts';
import { loadTopology } from '../../config/read-topology.ts';
import { requireMeasured } from '../../judge/limits.ts';
import { findNextRelease, requireNext } from '../../lab/images/next-release.ts';
import { providerKind, purposeOf } from '../../lab/providers/providers.ts';
import { type Load, loadFrom } from '../../measure/load/levels.ts';
import { ownProbe } from '../../measure/probes/own-probes.ts';
import { subjectsOf } from '../../measure/probes/selection.ts';
import type { TestbedDescriptor } from '../../domain/description.ts';
import { missingRequirement } from '../../domain/facts.ts';
import { describePlan, type Plan, planIn } from '../../domain/topology/topology.ts';
import { BYSTANDERS } from '../../record/capabilities.ts';
import type { DesignChange } from '../../record/design-change.ts';
import type { ProbeDefinition, ShardOfRun } from '../../record/events.ts';
import { rolesByDesign } from '../../scenario/by-design.ts';
import {
  loadScenario,
  scenarioFile,
  scenarioName,
  scenarioNames,
  scenariosOf,
} from '../../scenario/files.ts';
import { parseAbortCondition, unobservableReason } from '../../scenario/safety/abort-when.ts';
import { loadLimit, requireConsent, type SafetyPolicy } from '../../scenario/safety/policy.ts';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { unknownName } from '../../util/suggest.ts';
import { type Construction, constructionFrom } from '../labs/construction.ts';
import { requirePossible, selectPossible } from '../possible-scenarios.ts';
import { type PreviewRequest } from '../scenario-preview.ts';
import { scenariosOfShard } from '../shards/shards.ts';
import { attachedCluster } from '../testbeds/find.ts';
import { REPORTS, RUN_OPTIONS, type RunRequest, SAFETY_OPTIONS } from './options.ts';
import { commandFor, partOf, requireOptions } from './request.ts';

/** A run request with all defaults filled in, and all names resolved. */
export interface CompleteRequest extends Omit<RunRequest, 'topology' | 'load' | 'shard'> {
  /** The names of built-in scenarios, or the absolute paths of scenario files. */
  readonly scenarios: readonly string[];
  /** Set if `scenarios` contains only one shard of the whole run. */
  readonly shard?: ShardOfRun | undefined;
  readonly repeat: number;
  readonly retries: number;
  readonly topology: Plan;
  /** Builds a new cluster if no existing cluster can be used. */
  readonly build: Construction;
  readonly providerName: string;
  /** The attached cluster to run on, if the user named one. */
  readonly attached?: TestbedDescriptor;
  readonly seed: number;
  readonly safety: SafetyPolicy;
  readonly ownProbes: readonly ProbeDefinition[];
  readonly limits: readonly string[];
  /** The background load that runs during the scenarios (--load). */
  readonly load?: Load | undefined;
  readonly reports: string;
  /** Whether the run must create a new lab instead of reusing an idle one. Unlike `fresh`, this still allows booting from saved disks. */
  readonly isOnOwnLab?: boolean;
  /** The design change that the run tests (--change). */
  readonly change?: DesignChange;
  readonly command: string;
  /** Notes that tell the user which scenarios were left out, and why. */
  readonly selection: readonly string[];
  /** Warnings that the user sees before a cluster is created. */
  readonly warnings: readonly string[];
}

const SEED_LIMIT = 2 ** 31;
const ALL = 'all';

/**
 * @param isPreview true for a dry run, which creates no cluster
 * @throws UsageError or EnvironmentError if the request cannot be carried out
 */
export async function completeRequest(
  request: RunRequest,
  note: (text: string) => void,
  isPreview = false,
): Promise<CompleteRequest> {
  requireOptions('run', RUN_OPTIONS, request);
  const { scenarios: names = [], shard, cluster } = request;
  const attached = cluster === undefined ? undefined : await attachedCluster(cluster, note);
  const whole = await complete(request, attached, isPreview);
  const isSelected = attached && (names.length === 0 || names.includes(ALL));
  const selected = isSelected
    ? await possibleOf(names.length === 0 ? await withSubstitutes(whole) : whole)
    : whole;
  if (!shard) return selected;
  const wholePlan = planOf(selected).map(scenarioName);
  const own = scenariosOfShard(selected.scenarios, shard);
  return { ...selected, scenarios: own, shard: { ...shard, wholePlan } };
}

async function complete(
  request: RunRequest,
  attached: TestbedDescriptor | undefined,
  isPreview: boolean,
): Promise<CompleteRequest> {
  const { scenarios = [], limits = [], reports = REPORTS } = request;
  if (request.objects !== undefined && request.load === undefined)
    throw new UsageError('--objects requires --load', { hint: 'for example: --load light --objects 50k' });
  const ownProbes = (request.probes ?? []).map(ownProbe);
  const kind = providerKind(attached?.provider ?? request.provider ?? RUN_OPTIONS.provider.default);
  const { topology, warnings } = attached
    ? { topology: planIn(attached.topology), warnings: [] }
    : loadTopology(request.topology, purposeOf(kind));
  requireMeasured(limits, [...subjectsOf(topology, ownProbes), BYSTANDERS]);
  for (const text of request.abortWhen ?? []) {
    const why = unobservableReason(parseAbortCondition(text), topology);
    if (why !== undefined) throw new UsageError(`--abort-when ${why}`);
  }
  const build = await constructionFrom(request, kind, !attached && !isPreview);
  const { load, notes } = allowedLoad(request, loadLimit({ provider: kind.name, topology }, request));
  return {
    ...request,
    scenarios: chosenScenarios(scenarios),
    shard: undefined,
    repeat: request.repeat ?? RUN_OPTIONS.repeat.default,
    retries: request.retries ?? RUN_OPTIONS.retries.default,
    topology: attached ? topology : describePlan({ ...topology, kubernetesVersion: build.kubernetesVersion }),
    build,
    providerName: kind.name,
    ...(attached && { attached }),
    seed: request.seed ?? randomInt(SEED_LIMIT),
    safety: partOf(SAFETY_OPTIONS, request),
    limits,
    ownProbes,
    load,
    reports,
    command: request.command ?? commandFor(['run', ...scenarios], RUN_OPTIONS, request),
    selection: [],
    warnings: [...warnings, ...build.notes, ...notes],
  };
}

/** A load above the limit is lowered to the highest allowed rate, and reports then show that rate instead of the requested level. */
function allowedLoad(
  { load: name, objects }: RunRequest,
  limitPerS: number,
): { readonly load?: Load; readonly notes: readonly string[] } {
  if (name === undefined) return { notes: [] };
  const load = loadFrom(name, objects);
  if (load.perS <= limitPerS) return { load, notes: [] };
  const note = `--load ${name} is limited to ${limitPerS} requests/s; add --allow-load ${load.perS} to send all`;
  return { load: loadFrom(`${limitPerS}/s`, objects), notes: [note] };
}

export function planOf({
  repeat,
  scenarios,
}: Pick<CompleteRequest, 'repeat' | 'scenarios'>): readonly string[] {
  return Array.from({ length: repeat }, () => scenarios).flat();
}

/**
 * Expands suites and resolves file paths.
 * @throws UsageError for an unknown scenario or suite
 */
export function chosenScenarios(names: readonly string[]): readonly string[] {
  const known = scenarioNames();
  const chosen = (names.length > 0 ? names : [DEFAULT_SUITE]).flatMap((name) => {
    const file = scenarioFile(name);
    if (file === undefined && !known.includes(name) && !scenariosOf(name)) {
      throw unknownName('scenario or suite', name, [...known, ...Object.keys(SUITES)]);
    }
    return file ?? scenariosOf(name) ?? name;
  });
  return [...new Set(chosen)];
}

export function previewRequestOf(request: CompleteRequest): PreviewRequest {
  const { topology, providerName: provider, safety: policy, seed, durationMs } = request;
  return { clusterRecord: { provider, topology }, policy, who: rolesByDesign(topology), seed, durationMs };
}

async function withSubstitutes(request: CompleteRequest): Promise<CompleteRequest> {
  const { possible } = await selectPossible(request.scenarios, previewRequestOf(request));
  const scenarios = request.scenarios.map((name) =>
    possible.includes(name) ? name : (SUBSTITUTES[name] ?? name),
  );
  return { ...request, scenarios };
}

/**
 * Keeps only the scenarios that can run on the attached cluster. Used for the default suite and for `all`, not for scenarios that the user
 * named.
 */
async function possibleOf(request: CompleteRequest): Promise<CompleteRequest> {
  const { possible, notes } = await selectPossible(request.scenarios, previewRequestOf(request));
  if (possible.length > 0) return { ...request, scenarios: possible, selection: notes };
  throw new EnvironmentError(notes.join('\n'), {
    hint: `to list all scenarios that can run there: holdfast run ${ALL} --cluster ${request.topology.name} --dry-run`,
  });
}

/** @throws UsageError if the safety rules forbid one of the scenarios */
export async function requirePermitted(request: CompleteRequest): Promise<void> {
  const { scenarios, safety } = request;
  const preview = previewRequestOf(request);

  requireConsent(preview.clusterRecord, safety, scenarios.map(scenarioName).join(', '));
  await requirePossible(scenarios, preview);
  if (!request.attached) await requireUpgradable(request);
}

/** @throws EnvironmentError if a scenario would upgrade the lab to a release that is not available */
async function requireUpgradable({ scenarios, topology }: CompleteRequest): Promise<void> {
  const definitions = await Promise.all(scenarios.map(loadScenario));
  const upgrades = definitions.some(({ needs = [] }) => needs.includes('upgrade'));
  if (!upgrades || missingRequirement(topology, ['upgrade']) !== undefined) return;
  const [{ kubernetesVersion }, wanted] = [topology.cluster, topology.upgrade?.to];
  if (wanted !== undefined) requireNext(kubernetesVersion, wanted);
  await findNextRelease(kubernetesVersion, wanted);
}
