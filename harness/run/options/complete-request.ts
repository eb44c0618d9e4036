// Validates the request for a run and fills in its defaults, before any cluster is changed.
import { basename } from 'node:path';
import type { Base } from '../../config/lab-files/revision.ts';
import { defaultTopology, LAB_FILE } from '../../config/project.ts';
import { awaitsProvision } from '../../domain/topology/provision.ts';
import {
  ADAPTIVE_SUITES,
  DEFAULT_SUITE,
  SHORT_JOB,
  SUBSTITUTES,
  substitutesOf,
  SUITES,
} from '../../../scenarios/suites.ts';
import { isTopologyPath, loadTopology } from '../../config/read-topology.ts';
import type { Description, TestbedDescriptor } from '../../domain/description.ts';
import { missingRequirement } from '../../domain/facts.ts';
import {
  describePlan,
  type DescribedTopology,
  requireDescribedTopology,
} from '../../domain/topology/topology.ts';
import { warnOfUnknownScenarios, requireMeasuredSubjects } from '../../judge/promise/limits.ts';
import { findNextRelease, requireValidUpgradePath } from '../../lab/images/next-release.ts';
import { providerDefinition, topologyPurposeOf } from '../../lab/providers/providers.ts';
import { type ApiLoad, parseLoad } from '../../measure/load/levels.ts';
import { limitSubjectsOfCluster } from '../../measure/probes/selection.ts';
import { defineUserProbe } from '../../measure/probes/user-probes.ts';
import { WATCHED_LIMIT_SUBJECTS } from '../../record/capabilities.ts';
import type { DesignChange } from '../../record/design-change.ts';
import type { ProbeDefinition, SettingsOfRun, Shard, ShardOfRun } from '../../record/events.ts';
import { assumedRolesFromTopology } from '../../scenario/assumed-roles.ts';
import {
  APPLY_COMMIT,
  loadScenario,
  resolveScenarioFile,
  scenarioName,
  builtInScenarioNames,
  scenariosOfSuite,
} from '../../scenario/files.ts';
import { parseAbortCondition, unobservableReason } from '../../scenario/safety/abort-when.ts';
import { maxLoadPerS, requireConsent, type SafetyPolicy } from '../../scenario/safety/policy.ts';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { unknownNameError } from '../../util/suggest.ts';
import { type ClusterBuildMethod, chooseClusterBuildMethod } from '../labs/cluster-builder.ts';
import { type NamedLab, resolveNamedLab } from '../labs/named-lab.ts';
import { requireScenariosCanRun, selectPossibleScenarios } from '../possible-scenarios.ts';
import type { PreviewRequest } from '../scenario-preview.ts';
import { scenariosOfShard } from '../shards/shards.ts';
import { findNamedCluster } from '../testbeds/find.ts';
import { adaptScenariosToDesign } from './adapt-suite.ts';
import { DEFAULT_REPORTS_FOLDER, RUN_OPTIONS, type RunRequest, SAFETY_OPTIONS } from './options.ts';
import { equivalentCommandLine, pickOptions, requireValidOptions } from './request.ts';
import { loadSettings } from './settings-file.ts';
import { withSettings } from './with-settings.ts';

/** A run request with all defaults filled in, and all names resolved. */
export interface ResolvedRunRequest extends Omit<RunRequest, 'topology' | 'load' | 'shard'> {
  /** The names of built-in scenarios, or the absolute paths of scenario files. */
  readonly scenarios: readonly string[];
  /** Set if `scenarios` contains only one shard of the whole run. */
  readonly shard?: ShardOfRun | undefined;
  /** The scenarios that may be unavailable in a run that passes. */
  readonly optional: readonly string[];
  readonly repeat: number;
  readonly retries: number;
  readonly topology: DescribedTopology;
  /** Builds a new cluster if no existing cluster can be used. */
  readonly build: ClusterBuildMethod;
  readonly providerName: string;
  /** The attached cluster to run on, if the user named one. */
  readonly attached?: TestbedDescriptor;
  /** The lab to run on, if the user named one. */
  readonly lab?: TestbedDescriptor;
  /** The name or the path from which the topology of a lab was read. */
  readonly topologySource?: string | undefined;
  readonly settingsOfRun?: SettingsOfRun;
  readonly seed: number;
  readonly safety: SafetyPolicy;
  readonly ownProbes: readonly ProbeDefinition[];
  readonly limits: readonly string[];
  /** The background load that runs during the scenarios (--load). */
  readonly load?: ApiLoad | undefined;
  readonly reports: string;
  /** Whether the run must create a new lab instead of reusing an idle one. Unlike `fresh`, this still allows booting from saved disks. */
  readonly isOnOwnLab?: boolean;
  /** The revision from which the first lab is built (--base). */
  readonly baseRevision?: Base | undefined;
  /** Set if the run has drills with a runbook. */
  readonly drills?: {
    readonly controlImage: string | undefined;
    readonly longestMs: number;
    /** Set if the run has no other scenarios. */ readonly areAll: boolean;
  };
  /** The design change that the run tests (--change). */
  readonly change?: DesignChange;
  readonly command: string;
  /** The scenarios and suites as the user named them, while the design to which suites are adapted is still unknown. */
  readonly unadaptedNames?: readonly string[];
  /** Notes that tell the user which scenarios were left out, and why. */
  readonly selection: readonly string[];
  /** Warnings that the user sees before a cluster is created. */
  readonly warnings: readonly string[];
}

const ALL_SCENARIOS_SUITE = 'all';
const knownScenarioNames = (): readonly string[] => [...builtInScenarioNames(), APPLY_COMMIT];

/**
 * @param isPreview true for a dry run, which creates no cluster
 * @throws UsageError or EnvironmentError if the request cannot be carried out
 */
export async function resolveRunRequest(
  given: RunRequest,
  note: (text: string) => void,
  isPreview = false,
): Promise<ResolvedRunRequest> {
  requireValidOptions('run', RUN_OPTIONS, given);
  const { shard, cluster } = given;
  const request = cluster === undefined ? { ...given, topology: given.topology ?? defaultTopology() } : given;
  const found = cluster === undefined ? undefined : await findNamedCluster(cluster, note);
  const lab = found?.descriptor.topology.cluster.isLab ? await resolveNamedLab(found, request) : undefined;
  const attached = lab ? undefined : found?.descriptor;
  const settings = loadSettings(request.settings, lab?.topologySource ?? request.topology);
  const command =
    request.command ?? equivalentCommandLine(['run', ...(given.scenarios ?? [])], RUN_OPTIONS, given);
  const whole = await fillRequestDefaults(
    { ...withSettings(request, settings), command },
    attached,
    lab,
    isPreview,
  );
  if (settings.file !== undefined && !isPreview) note(`settings: ${settings.file}`);
  if (given.topology === undefined && isTopologyPath(request.topology ?? ''))
    note(`topology: ${request.topology}`);
  const names = scenariosOrDefault(given.scenarios, whole);
  const isSelected = attached && (names.length === 0 || names.includes(ALL_SCENARIOS_SUITE));
  const selected = isSelected
    ? await dropImpossibleScenarios(names.length === 0 ? await substituteImpossibleScenarios(whole) : whole)
    : await adaptSuites(whole, names);
  return limitToShard(selected, shard);
}

/** A lab of the user's own design gets the short job. Any other cluster gets the default suite. */
function scenariosOrDefault(
  names: readonly string[] = [],
  { topology, topologySource = '' }: Pick<ResolvedRunRequest, 'topology' | 'topologySource'>,
): readonly string[] {
  return names.length === 0 && (topology.userFiles !== undefined || basename(topologySource) === LAB_FILE)
    ? [SHORT_JOB]
    : names;
}

function limitToShard(whole: ResolvedRunRequest, shard: Shard | undefined): ResolvedRunRequest {
  if (!shard) return whole;
  const wholePlan = scenariosWithRepeats(whole).map(scenarioName);
  return { ...whole, scenarios: scenariosOfShard(whole.scenarios, shard), shard: { ...shard, wholePlan } };
}

async function fillRequestDefaults(
  request: RunRequest & Pick<ResolvedRunRequest, 'command'>,
  attached: TestbedDescriptor | undefined,
  lab: NamedLab | undefined,
  isPreview: boolean,
): Promise<ResolvedRunRequest> {
  const { scenarios = [], limits = [], reports = DEFAULT_REPORTS_FOLDER } = request;
  if (request.objects !== undefined && request.load === undefined)
    throw new UsageError('--objects requires --load', { hint: 'for example: --load light --objects 50k' });
  const ownProbes = (request.probes ?? []).map(defineUserProbe);
  const kind = providerDefinition(
    (attached ?? lab?.descriptor)?.provider ?? request.provider ?? RUN_OPTIONS.provider.default,
  );
  const existing = attached ?? lab;
  const { topology, warnings } = existing
    ? { topology: requireDescribedTopology(existing.topology), warnings: [] }
    : loadTopology(request.topology, topologyPurposeOf(kind));
  requireMeasuredSubjects(limits, [
    ...limitSubjectsOfCluster(topology, ownProbes),
    ...WATCHED_LIMIT_SUBJECTS,
  ]);
  for (const text of request.abortWhen ?? []) {
    const why = unobservableReason(parseAbortCondition(text), topology);
    if (why !== undefined) throw new UsageError(`--abort-when ${why}`);
  }
  const build =
    lab?.build ??
    (await chooseClusterBuildMethod(
      { ...request, plan: attached ? undefined : topology },
      kind,
      !attached && !isPreview,
    ));
  const { load, notes } = capLoadAtLimit(request, maxLoadPerS({ provider: kind.name, topology }, request));
  const topologySource = attached ? undefined : (lab?.topologySource ?? request.topology);
  const names = scenariosOrDefault(scenarios, { topology, topologySource });
  const chosen = resolveScenarioNames(names);
  const ofLimits = warnOfUnknownScenarios(limits, [...knownScenarioNames(), ...chosen.map(scenarioName)]);
  return {
    ...request,
    scenarios: chosen,
    shard: undefined,
    repeat: request.repeat ?? RUN_OPTIONS.repeat.default,
    retries: request.retries ?? RUN_OPTIONS.retries.default,
    topology: existing ? topology : describePlan({ ...topology, kubernetesVersion: build.kubernetesVersion }),
    build,
    providerName: kind.name,
    ...(attached ? { attached } : { topologySource }),
    optional: optionalScenariosOf(names),
    ...(lab && { lab: lab.descriptor }),
    seed: request.seed ?? RUN_OPTIONS.seed.default,
    safety: pickOptions(SAFETY_OPTIONS, request),
    limits,
    ownProbes,
    load,
    reports,
    selection: [],
    warnings: [...warnings, ...ofLimits, ...build.notes, ...notes],
  };
}

/** A load above the limit is lowered to the highest allowed rate, and reports then show that rate instead of the requested level. */
function capLoadAtLimit(
  { load: name, objects }: RunRequest,
  limitPerS: number,
): { readonly load?: ApiLoad; readonly notes: readonly string[] } {
  if (name === undefined) return { notes: [] };
  const load = parseLoad(name, objects);
  if (load.perS <= limitPerS) return { load, notes: [] };
  const note = `--load ${name} is reduced to ${limitPerS} requests/s; add --allow-load ${load.perS} to send all`;
  return { load: parseLoad(`${limitPerS}/s`, objects), notes: [note] };
}

export function scenariosWithRepeats({
  repeat,
  scenarios,
}: Pick<ResolvedRunRequest, 'repeat' | 'scenarios'>): readonly string[] {
  return Array.from({ length: repeat }, () => scenarios).flat();
}

/** A suite may have scenarios for other clusters. One that the user names, or that the short job needs, must run. */
function optionalScenariosOf(names: readonly string[]): readonly string[] {
  const suites = (names.length > 0 ? names : [DEFAULT_SUITE]).filter(
    (name) => name !== SHORT_JOB && scenariosOfSuite(name),
  );
  const required = names
    .filter((name) => !suites.includes(name))
    .flatMap((name) => scenariosOfSuite(name) ?? scenarioName(name));
  const ofSuites = suites
    .flatMap((name) => scenariosOfSuite(name) ?? [])
    .flatMap((name) => [name, ...substitutesOf(name)]);
  return [...new Set(ofSuites)].filter((name) => !required.includes(name));
}

/**
 * Expands suites and resolves file paths.
 * @throws UsageError for an unknown scenario or suite
 */
export function resolveScenarioNames(names: readonly string[]): readonly string[] {
  const known = knownScenarioNames();
  const chosen = (names.length > 0 ? names : [DEFAULT_SUITE]).flatMap((name) => {
    const file = resolveScenarioFile(name);
    if (file === undefined && !known.includes(name) && !scenariosOfSuite(name)) {
      throw unknownNameError('scenario or suite', name, [...known, ...Object.keys(SUITES)]);
    }
    return file ?? scenariosOfSuite(name) ?? name;
  });
  return [...new Set(chosen)];
}

export function previewRequestOf(request: ResolvedRunRequest): PreviewRequest {
  const { topology, providerName: provider, safety: policy, seed, durationMs } = request;
  return {
    clusterRecord: { provider, topology },
    policy,
    who: assumedRolesFromTopology(topology),
    seed,
    durationMs,
  };
}

/** Adapts the suites that allow it to the cluster's design. A scenario that the user asked for in any other way stays in the run. */
async function adaptSuites(
  request: ResolvedRunRequest,
  names: readonly string[],
): Promise<ResolvedRunRequest> {
  const others = names.filter((name) => !ADAPTIVE_SUITES.includes(name));
  if (awaitsProvision(request.topology)) {
    const isFixed = others.length > 0 && others.length === names.length;
    const note = 'once your commands have run, the scenarios for other designs are replaced or left out';
    return { ...request, unadaptedNames: names, selection: isFixed ? [] : [note] };
  }
  const fixed = others.length > 0 ? resolveScenarioNames(others) : [];
  const { scenarios, note } = await adaptScenariosToDesign(request.scenarios, request.topology, fixed);
  return { ...request, scenarios, selection: note === undefined ? [] : [note] };
}

/** Completes a request with the design that the user's commands have built. All shards build the same, and so divide the same plan. */
export async function withBuiltTopology(
  request: ResolvedRunRequest,
  built: Description,
): Promise<ResolvedRunRequest> {
  const { unadaptedNames, shard } = request;
  if (!built.provision) return request;
  const known = { ...request, topology: requireDescribedTopology(built), selection: [] };
  if (!unadaptedNames) return known;
  const whole = { ...known, scenarios: resolveScenarioNames(unadaptedNames) };
  return limitToShard(await adaptSuites(whole, unadaptedNames), shard);
}

async function substituteImpossibleScenarios(request: ResolvedRunRequest): Promise<ResolvedRunRequest> {
  const { possible } = await selectPossibleScenarios(request.scenarios, previewRequestOf(request));
  const scenarios = request.scenarios.map((name) =>
    possible.includes(name) ? name : (SUBSTITUTES[name] ?? name),
  );
  return { ...request, scenarios };
}

/**
 * Keeps only the scenarios that can run on the attached cluster. Used for the default suite and for `all`, not for scenarios that the user
 * named.
 */
async function dropImpossibleScenarios(request: ResolvedRunRequest): Promise<ResolvedRunRequest> {
  const { possible, notes } = await selectPossibleScenarios(request.scenarios, previewRequestOf(request));
  if (possible.length > 0) return { ...request, scenarios: possible, selection: notes };
  throw new EnvironmentError(notes.join('\n'), {
    hint: `to list all scenarios that can run there: holdfast run ${ALL_SCENARIOS_SUITE} --cluster ${request.topology.name} --dry-run`,
  });
}

/** @throws UsageError if the safety rules forbid one of the scenarios */
export async function requireScenariosPermitted(request: ResolvedRunRequest): Promise<void> {
  const { scenarios, safety } = request;
  const preview = previewRequestOf(request);

  requireConsent(preview.clusterRecord, safety, scenarios.map(scenarioName).join(', '));
  await requireScenariosCanRun(scenarios, preview);
  if (!request.attached) await requireUpgradable(request);
}

/** @throws EnvironmentError if a scenario would upgrade the lab to a release that is not available */
async function requireUpgradable({ scenarios, topology }: ResolvedRunRequest): Promise<void> {
  const definitions = await Promise.all(scenarios.map(loadScenario));
  const upgrades = definitions.some(({ needs = [] }) => needs.includes('upgrade'));
  if (!upgrades || missingRequirement(topology, ['upgrade']) !== undefined) return;
  const [{ kubernetesVersion }, wanted] = [topology.cluster, topology.upgrade?.to];
  if (wanted !== undefined) requireValidUpgradePath(kubernetesVersion, wanted);
  await findNextRelease(kubernetesVersion, wanted);
}
