// A drill with a runbook uses up its lab. This file prepares such drills, and gives the scenarios after one a new lab, or after
// a commit, the changed one.
import type { Provider, Testbed } from '../hosts/provider.ts';
import { requireVariables } from '../lab/provision/commands.ts';
import { resolveRunbook, runbookLimitMs } from '../scenario/drill/plan.ts';
import { loadScenario, scenarioName } from '../scenario/files.ts';
import { UsageError } from '../util/errors.ts';
import { keepPassedSecret } from '../util/passed-secrets.ts';
import type { CallerHooks } from './caller.ts';
import type { ExperimentFrame } from './experiment.ts';
import { profileFromFlags } from './labs/choose-profile.ts';
import { installerImageOf, prepareImages } from './labs/prepare-images.ts';
import {
  previewRequestOf,
  type ResolvedRunRequest,
  scenariosWithRepeats,
} from './options/complete-request.ts';
import { removeTestbed } from './testbeds/owners.ts';

export interface UsedUpLab {
  readonly lab: Testbed;
  readonly provider: Provider;
  readonly needs: 'new lab' | 'new survey';
}

/** The result of a commit is checked for defects even if no scenario follows. */
export async function needsAfter(
  scenario: string,
  hasMore: boolean,
): Promise<UsedUpLab['needs'] | undefined> {
  const { runbook } = (await loadScenario(scenario)).drill ?? {};
  if (runbook?.isCommit) return 'new survey';
  return runbook && hasMore ? 'new lab' : undefined;
}

/**
 * Returns the request with what its drills need.
 * @throws UsageError if a command lacks a variable, or if the lab that the user named would be needed after a drill
 */
export async function prepareDrills(
  request: ResolvedRunRequest,
  { phase, signal }: Required<CallerHooks>,
): Promise<ResolvedRunRequest> {
  const plan = scenariosWithRepeats(request);
  const definitions = await Promise.all(plan.map((name) => loadScenario(name)));
  const drills = definitions.map(({ drill }) => drill ?? {});
  const first = drills.findIndex(({ runbook }) => runbook);
  // A kept lab may hold the user's work, so only --cluster gives it to a scenario that cannot be undone.
  if (first < 0)
    return definitions.some(({ needs }) => needs?.includes('upgrade'))
      ? { ...request, isOnOwnLab: true }
      : request;
  for (const drill of drills) {
    const { steps = [], folder = '' } = resolveRunbook(drill, previewRequestOf(request).clusterRecord) ?? {};
    keepPassedSecret({ folder, commands: steps }, request.topology.hosts);
    requireVariables(steps, (_, index) => steps[index]?.name ?? '');
  }
  if (first < plan.length - 1 && request.lab)
    throw new UsageError(
      `the drill ${scenarioName(plan[first] ?? '')} uses up the lab ${request.lab.runId}, and more scenarios follow`,
      {
        hint: 'run the drill last and only once, or leave out --cluster',
      },
    );
  const { topology, build, mirror } = request;
  const profile = build.profile ?? (await profileFromFlags(request));
  const extended = topology.provision && topology;
  const images = await prepareImages(profile, phase, signal, {
    mirror,
    plan: extended,
    host: installerImageOf(topology),
  });
  return {
    ...request,
    isOnOwnLab: true,
    drills: {
      controlImage: images.control,
      longestMs: Math.max(...drills.map(runbookLimitMs)),
      areAll: drills.every(({ runbook }) => runbook),
    },
  };
}

/**
 * Calls `work` until it needs no further lab. Before each further call, the cleanups of the last one run, and a used-up lab is removed.
 * @param work gets the lab that a commit has changed, and resolves with its lab if the run is to go on
 */
export async function onSuccessiveLabs(
  frame: ExperimentFrame,
  work: (frame: ExperimentFrame, changedLab?: Testbed) => Promise<UsedUpLab | undefined>,
): Promise<void> {
  let changedLab: Testbed | undefined;
  for (;;) {
    const cleanups = new Map<() => void, Parameters<ExperimentFrame['atEnd']>[0]>();
    const atEnd: ExperimentFrame['atEnd'] = (cleanup) => {
      const cancel = frame.atEnd(cleanup);
      cleanups.set(cancel, cleanup);
      return () => {
        if (cleanups.delete(cancel)) cancel();
      };
    };
    const usedUp = await work({ ...frame, atEnd }, changedLab);
    if (!usedUp) return;
    const stays = usedUp.needs === 'new survey';
    changedLab = stays ? usedUp.lab : undefined;
    await frame.phase(stays ? 'ending the first measurement' : 'removing the lab of the drill', async () => {
      for (const [cancel, cleanup] of [...cleanups].reverse())
        if (!stays || cleanup.what !== 'lab') await cleanup.work().then(cancel);
      if (stays) return;
      // --keep keeps only the last lab.
      await removeTestbed(usedUp.provider, usedUp.lab.descriptor.runId, frame.note);
      usedUp.lab.close?.();
    });
  }
}
