// Installs Kubernetes v1.4.5 as the design document does, by running the installation plan step by step.
import { findMainInterface } from '../../../cluster/state/link-addresses.ts';
import type { Testbed } from '../../../hosts/provider.ts';
import { requireDescribedTopology } from '../../../domain/topology/topology.ts';
import type { ProgressListener } from '../../../util/progress.ts';
import { runSteps, type StepWithDependencies, type StepDuration } from '../../../util/steps.ts';
import { restoreOrCreateCluster, type NewCluster, type NewClusterOptions } from '../../build/make-cluster.ts';
import { writeCreationMarker } from '../../build/marker.ts';
import { V145_VERSION } from '../plan/names.ts';
import type { PlannedInstallStep, V145InstallPlan } from '../plan/plan.ts';
import type { InstallChoices } from '../plan/row.ts';
import { type BundleFolder, requireBundleFiles, bundleFingerprint } from './bundle-folder.ts';
import { actionTimeoutMs, performInstallAction } from './perform.ts';
import { planV145ForBundle } from './plan.ts';
import { type AppliedRepair, KnownErrorRepairer } from './repairs.ts';
import type { InstallContext } from './supervised.ts';

export interface InstallV145Options {
  readonly lab: Testbed;
  readonly plan: V145InstallPlan;
  readonly bundle: BundleFolder;
  readonly progress: ProgressListener;
  readonly signal?: AbortSignal;
}

export interface V145InstallResult {
  readonly steps: readonly StepDuration[];
  /** The design document's known errors that occurred, in order, and how each error was repaired. */
  readonly repairs: readonly AppliedRepair[];
}

/** Each step gets this much extra time for repairs, and for checking which actions are already done. */
const STEP_EXTRA_TIME_MS = 120_000;

/** Runs the steps of the plan in order, each on all its hosts in parallel. Actions that are already done are skipped. */
export async function installV145OnHosts(options: InstallV145Options): Promise<V145InstallResult> {
  const { lab, plan, bundle, progress, signal } = options;
  requireBundleFiles(bundle, plan);
  const repairs = new KnownErrorRepairer({ lab, plan });
  const context: InstallContext = { lab, bundle, repairs, progress, token: { value: undefined } };
  const times = await runSteps(plan.rows.map(toRunnableStep), context, {
    progress,
    sequential: true,
    ...(signal && { signal }),
  });
  await writeCreationMarker(lab, V145_VERSION);
  return { steps: times, repairs: repairs.done };
}

function toRunnableStep(planned: PlannedInstallStep): StepWithDependencies<InstallContext> {
  const name = `${planned.row.chapter} ${planned.row.id}`;
  return {
    name,
    needs: [],
    timeoutMs: stepTimeoutMs(planned),
    run: async (context, signal) => {
      const place = { row: planned.row.id, step: name, signal };
      await Promise.all(
        planned.hosts.map(async (host) => {
          for (const action of host.actions)
            await performInstallAction(action, { ...context, ...place, host: host.name });
        }),
      );
    },
  };
}

function stepTimeoutMs({ hosts }: PlannedInstallStep): number {
  const perHost = hosts.map(({ actions }) =>
    actions.reduce((sum, action) => sum + actionTimeoutMs(action), 0),
  );
  return STEP_EXTRA_TIME_MS + Math.max(0, ...perHost);
}

type NewV145ClusterOptions = Omit<NewClusterOptions, 'sequential'> & {
  readonly bundle: BundleFolder;
  readonly choices: Partial<InstallChoices>;
};

/** Installs Kubernetes v1.4.5 on new hosts, or boots them from the disks of an earlier cluster. */
export async function makeV145Cluster(
  options: NewV145ClusterOptions,
): Promise<NewCluster & Pick<V145InstallResult, 'repairs'>> {
  const { bundle, choices, progress, signal } = options;
  let repairs: V145InstallResult['repairs'] = [];
  const made = await restoreOrCreateCluster({
    options,
    name: V145_VERSION,
    inputs: JSON.stringify([choices, await bundleFingerprint(bundle)]),
    create: async (lab) => {
      // The plan is made only now, because the lab's addresses can differ from those in the requested topology.
      const devices = lab.hosts.map(
        async (host) => [host.name, await findMainInterface(host, signal)] as const,
      );
      const devicesByHost = new Map(await Promise.all(devices));
      const plan = await planV145ForBundle(
        requireDescribedTopology(lab.descriptor.topology),
        choices,
        bundle,
        devicesByHost,
      );
      const created = await installV145OnHosts({ lab, plan, bundle, progress, signal });
      ({ repairs } = created);
      return { lab, steps: created.steps };
    },
  });
  return { ...made, repairs };
}
