// Applies every rule of lint to a lab that was built from the user's files.
import { createSteadyStatePoller } from '../../cluster/state/steady.ts';
import { createCachedHostSurveyor, type surveyHost } from '../../cluster/survey/host-survey.ts';
import { surveyCluster } from '../../cluster/survey/survey.ts';
import { readableUserFiles } from '../../config/lab-files/readable.ts';
import { sectionsOnlyInUserFiles } from '../../config/lab-files/snapshot.ts';
import type { Description } from '../../domain/description.ts';
import { isDefect } from '../../domain/finding.ts';
import { valueIfRead } from '../../domain/snapshot.ts';
import type { UserFiles } from '../../domain/topology/user-files.ts';
import type { Testbed } from '../../hosts/provider.ts';
import type { Inspection } from '../../lab/provision/saved-lab.ts';
import { clusterFactsOfTopology } from '../../lint/cluster-facts.ts';
import { applyRules } from '../../lint/index.ts';
import { findingsOfUser } from '../../lint/user-files/findings.ts';
import { locateAllSettings, quoteLines } from '../../lint/user-files/places.ts';
import { reconcileWithKeepalived } from '../../lint/user-files/keepalived-answers.ts';
import type { ClusterLinted } from '../../record/events.ts';
import { WaitTimeoutError } from '../../util/errors.ts';
import { waitFor } from '../../util/wait.ts';
import { withDefects, withDefectsOf } from '../defects.ts';
import { withCluster } from './find.ts';
import { snapshotOfTestbed } from './snapshot.ts';

const STEADY_STATE_TIMEOUT_MS = 60_000;

interface LintedLab {
  readonly linted: Omit<ClusterLinted, 'type' | 'atMs'>;
  /** The description of the lab, with its hidden defects. */
  readonly described: Description;
  /** False if something could not be read that another attempt may be able to read. */
  readonly isComplete: boolean;
  /** The user's defects, and every file that changed after its program started. */
  readonly flaws: readonly string[];
}

/** @returns whether the lab was steady at once */
async function awaitSteadyState(testbed: Testbed, signal: AbortSignal): Promise<boolean> {
  let polls = 0;
  await withCluster(testbed, (cluster) => {
    const poll = createSteadyStatePoller(cluster);
    return waitFor('steady state', { timeoutMs: STEADY_STATE_TIMEOUT_MS, signal }, () => {
      polls += 1;
      return poll();
    });
  });
  return polls === 1;
}

/** @param surveyOf has the surveys of the hosts from a moment ago */
export async function lintUserLab(
  testbed: Testbed,
  userFiles: UserFiles,
  { surveyOf, signal }: { readonly surveyOf: typeof surveyHost; readonly signal: AbortSignal },
): Promise<LintedLab> {
  // Programs that are still starting would look like defects. If the lab never gets steady, the findings help to explain why.
  const wasSteady = await awaitSteadyState(testbed, signal).catch((thrown: unknown) => {
    if (thrown instanceof WaitTimeoutError) return false;
    throw thrown;
  });
  return applyRulesToLab(testbed, userFiles, wasSteady ? surveyOf : undefined);
}

async function applyRulesToLab(
  testbed: Testbed,
  userFiles: UserFiles,
  surveyOf: typeof surveyHost | undefined,
): Promise<LintedLab> {
  const snapshot = await snapshotOfTestbed(testbed, Infinity, surveyOf);
  const files = readableUserFiles(userFiles);
  const applied = applyRules(snapshot);
  const inFiles = applyRules({
    known: clusterFactsOfTopology(snapshot.design, valueIfRead(snapshot.vrrp)),
    ...sectionsOnlyInUserFiles(snapshot.design),
  });
  const further = inFiles.findings.filter(({ id }) => applied.findings.every((one) => one.id !== id));
  const findings = findingsOfUser(
    reconcileWithKeepalived([...applied.findings, ...further], snapshot),
    snapshot.design,
    files,
  );
  const notChecked = [...new Set(applied.gaps.map(({ text }) => text))];
  const settings = locateAllSettings(files);
  const places = [...findings, ...Object.values(settings)].flatMap((one) => one.files ?? []);
  return {
    linted: { findings, notChecked, settings, lines: quoteLines(files, places) },
    described: withDefects(testbed.descriptor.topology, snapshot, findings),
    isComplete: applied.gaps.every(({ needsAccess }) => needsAccess),
    flaws: [...findings.filter(isDefect), ...applied.findings.filter(({ id }) => id === 'file-changed')].map(
      ({ id, where }) => `${id} at ${where}`,
    ),
  };
}

/** Surveys and searches a lab that the user's commands have just built. */
export async function inspectBuiltLab(lab: Testbed, signal: AbortSignal): Promise<Inspection> {
  await awaitSteadyState(lab, signal);
  const surveyOf = createCachedHostSurveyor();
  const topology = { ...lab.descriptor.topology, cluster: await surveyCluster(lab, surveyOf) };
  if (!topology.userFiles) throw new Error('the topology has no key provision');
  const surveyed = { ...lab, descriptor: { ...lab.descriptor, topology } };
  const { described, linted, isComplete, flaws } = await applyRulesToLab(
    surveyed,
    topology.userFiles,
    surveyOf,
  );
  return {
    flaws,
    facts: isComplete ? { cluster: withDefectsOf(topology.cluster, described), linted } : undefined,
  };
}
