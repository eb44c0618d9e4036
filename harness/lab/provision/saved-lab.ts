// Saves a lab that the user's commands have built, and brings it back. The disks also hold the lab's description and findings.
import { readRunningSettings } from '../../cluster/state/stamp.ts';
import type { LabFacts } from '../../cluster/survey/known-cluster.ts';
import type { BuildRemark } from '../../domain/build-remarks.ts';
import type { ProvisionPlan } from '../../domain/topology/provision.ts';
import { type DescribedTopology, requireDescribedTopology } from '../../domain/topology/topology.ts';
import type { Host } from '../../hosts/host.ts';
import type { Provider, Testbed } from '../../hosts/provider.ts';
import { HoldfastError, WaitTimeoutError } from '../../util/errors.ts';
import { trackTask } from '../../util/progress.ts';
import { createSecretMasker } from '../../util/secrets.ts';
import { StepError, type StepDuration } from '../../util/steps.ts';
import { pluralize, truncateMiddle } from '../../util/text.ts';
import { scaleTimeout } from '../../util/timeout-scale.ts';
import { sleepFor } from '../../util/wait.ts';
import { restoreCluster } from '../build/create.ts';
import type { NewCluster, NewClusterOptions, SaveDisks } from '../build/make-cluster.ts';
import { readRemarks, recordRemarks } from '../build/user-files/remarks.ts';
import {
  describeChangedDownload,
  expectDownloads,
  type ExpectedDownload,
  type RecheckOptions,
} from '../gateway/recheck.ts';
import { asSaved, type DownloadRecord, readDownloads, writeDownloads } from '../gateway/record.ts';
import {
  type AuthorityFiles,
  ensureGateway,
  readAuthorityFiles,
  restoreAuthorityFiles,
} from '../gateway/start.ts';
import { labFolder } from '../providers/lab-folder.ts';
import { addNamesToObserver } from './prepare.ts';
import { type LeftFiles, loadLeftFiles, storeLeftFiles } from './read-back.ts';

const NOTES_PATH = '/etc/holdfast/saved-lab.json';
/** A pod network may add its rules and routes a little after its pods are ready. */
const SETTINGS_TIMEOUT_MS = 10_000;
const MAX_QUOTED_LENGTH = 200;

export interface Inspection {
  /** The hidden defects, which a boot could mend. */
  readonly flaws: readonly string[];
  /** Undefined if a part of the lab could not be read. */
  readonly facts: LabFacts | undefined;
}

export interface SavedLabOptions extends NewClusterOptions {
  /** @throws WaitTimeoutError for a lab that does not get steady, which must not be saved, because a boot would be blamed for that */
  readonly inspect: (lab: Testbed, signal: AbortSignal) => Promise<Inspection>;
}

interface Notes extends Inspection {
  readonly savedAt: string;
  readonly topology: DescribedTopology;
  readonly files: LeftFiles;
  readonly remarks: readonly BuildRemark[];
  readonly downloads: readonly DownloadRecord[];
  readonly expectedDownloads: readonly ExpectedDownload[];
  readonly authority: AuthorityFiles;
  /** What only the memory of the hosts holds, so that a boot could undo it. */
  readonly settings: readonly string[];
}

/** These are both kinds of remarks and IDs of findings. */
const BOOT_REMARKS = ['not-back-after-boot', 'changed-by-boot'] as const;
const isAboutBoot = (id: string): boolean => BOOT_REMARKS.some((one) => one === id);

/** The cluster itself is the reason why its saved disks cannot be used. */
export class BootError extends HoldfastError {
  readonly remark: BuildRemark;

  constructor(kind: (typeof BOOT_REMARKS)[number], text: string) {
    super(text);
    this.remark = { kind, program: 'cluster', where: 'provision', text };
  }
}

function keeperOfNotes({ hosts: [first] }: Testbed): Host {
  if (!first) throw new Error('the lab has no host');
  return first;
}

function recheckOptions({ topology, signal }: NewClusterOptions): RecheckOptions {
  return { listed: topology.downloads ?? [], env: process.env, signal };
}

/** Returns the names of the saved disks. */
export async function saveLab(
  lab: Testbed,
  { facts, flaws }: Inspection,
  options: SavedLabOptions,
  saveDisks: SaveDisks,
): Promise<readonly string[]> {
  const topology = requireDescribedTopology(lab.descriptor.topology);
  const downloads = readDownloads(options.runId);
  const [expectedDownloads, remarks, authority, settings] = await Promise.all([
    expectDownloads(downloads, recheckOptions(options)),
    readRemarks(lab),
    readAuthorityFiles(lab.descriptor, options.provider),
    readRunningSettings(lab),
  ]);
  // What an earlier boot has shown is not true of a later one that succeeds.
  const linted = facts?.linted && {
    ...facts.linted,
    findings: facts.linted.findings.filter(({ id }) => !isAboutBoot(id)),
  };
  const notes: Notes = {
    savedAt: new Date().toISOString(),
    topology,
    files: loadLeftFiles(topology),
    remarks: remarks.filter(({ kind }) => !isAboutBoot(kind)),
    downloads: downloads.map(asSaved),
    expectedDownloads,
    authority,
    settings,
    flaws,
    facts: facts && { ...facts, linted },
  };
  const keeper = keeperOfNotes(lab);
  await keeper.upload(NOTES_PATH, JSON.stringify(notes), { mode: 0o600 });
  return saveDisks(lab).finally(() => keeper.run(['rm', NOTES_PATH]));
}

/**
 * @param hosts have booted from the disks of a lab with the same inputs
 * @throws BootError if the cluster does not come back as it was, or another error if one of its downloads has changed
 */
export async function restoreLab(
  hosts: Testbed,
  plan: ProvisionPlan,
  options: SavedLabOptions,
): Promise<NewCluster> {
  const { provider, runId, progress, signal } = options;
  const keeper = keeperOfNotes(hosts);
  const notes = JSON.parse((await keeper.download(NOTES_PATH)).toString()) as Notes;
  const lab = await describeRestored(hosts, plan, notes, provider);
  const startGateway = async (): Promise<void> => {
    await writeDownloads(labFolder(runId), notes.downloads);
    await restoreAuthorityFiles(lab.descriptor, provider, notes.authority);
    await ensureGateway(lab.descriptor, provider, signal);
  };
  await Promise.all([
    addNamesToObserver(lab, signal),
    recordRemarks(lab, notes.remarks),
    keeper.run(['rm', NOTES_PATH]),
  ]);
  const [gateway, returning] = [startGateway(), awaitReturn(lab, options)];
  const downloads = requireSameDownloads(notes, options);
  await Promise.allSettled([downloads, gateway, returning]);
  await downloads;
  // Without its gateway, a cluster may be unable to come back, so that error comes first.
  await gateway;
  const steps = await returning;
  const { facts } = await trackTask(progress, 'compared with the built lab', () =>
    requireAsBuilt(lab, notes, options),
  );
  return { lab, steps, facts };
}

async function requireSameDownloads({ expectedDownloads }: Notes, options: NewClusterOptions): Promise<void> {
  const change = await describeChangedDownload(expectedDownloads, recheckOptions(options));
  if (change === undefined) return;
  options.note?.(`building the lab again instead of using its saved disks, because ${change}`);
  throw new HoldfastError(change);
}

/** The paths on this machine are those of the present run. */
async function describeRestored(
  { descriptor }: Testbed,
  plan: ProvisionPlan,
  { topology: saved, files, savedAt }: Notes,
  provider: Provider,
): Promise<Testbed> {
  const { application, image, userFiles } = descriptor.topology;
  const outcome = saved.provision?.outcome;
  if (!outcome || !provider.redescribe) throw new Error('the saved lab has no description');
  const topology = {
    ...saved,
    ...(application && { application }),
    ...(image && { image }),
    userFiles: await storeLeftFiles(descriptor.runId, files, userFiles),
    provision: { ...plan, outcome: { ...outcome, savedAt } },
  };
  return provider.redescribe({ ...descriptor, topology });
}

async function awaitReturn(
  lab: Testbed,
  { progress, signal }: NewClusterOptions,
): Promise<readonly StepDuration[]> {
  return restoreCluster(lab, { progress, signal }).catch((thrown: unknown) => {
    const cause = thrown instanceof StepError ? thrown.cause : thrown;
    throw cause instanceof WaitTimeoutError ? new BootError('not-back-after-boot', cause.message) : thrown;
  });
}

/**
 * A boot drops a firewall rule that no file has, and makes programs read their files again. Either can turn a red run green.
 * @returns what is known about the lab
 */
async function requireAsBuilt(
  lab: Testbed,
  notes: Notes,
  { inspect, signal }: SavedLabOptions,
): Promise<Inspection> {
  const untilMs = performance.now() + scaleTimeout(SETTINGS_TIMEOUT_MS);
  let change = describeChange(notes.settings, await readRunningSettings(lab));
  while (change !== undefined && performance.now() < untilMs) {
    await sleepFor(1_000, signal);
    change = describeChange(notes.settings, await readRunningSettings(lab));
  }
  const inspection = change === undefined && notes.flaws.length > 0 ? await inspect(lab, signal) : notes;
  change ??= describeChange(notes.flaws, inspection.flaws);
  if (change !== undefined) throw new BootError('changed-by-boot', change);
  return inspection;
}

/** Returns undefined if both have the same lines. */
function describeChange(built: readonly string[], booted: readonly string[]): string | undefined {
  const [before, after] = [new Set(built), new Set(booted)];
  const [first, ...others] = [
    ...[...before.difference(after)].map((line) => `loses "${line}"`),
    ...[...after.difference(before)].map((line) => `gains "${line}"`),
  ];
  const more = others.length > 0 ? `, and has ${pluralize(others.length, 'more difference')}` : '';
  // A secret that is cut in two would not be masked later.
  return first && `${truncateMiddle(createSecretMasker()(first), MAX_QUOTED_LENGTH)}${more}`;
}
