// Installs Kubernetes v1.4.5 as the design document does, by running the installation plan step by step.
import { addressedInterface } from '../../../cluster/state/link-addresses.ts';
import type { Testbed } from '../../../hosts/provider.ts';
import { planIn } from '../../../domain/topology/topology.ts';
import type { ProgressListener } from '../../../util/progress.ts';
import { runSteps, type Step, type StepTime } from '../../../util/steps.ts';
import {
  contentOf,
  fromSavedDisks,
  type NewCluster,
  type NewClusterOptions,
} from '../../build/make-cluster.ts';
import { writeMarker } from '../../build/marker.ts';
import { VERSION } from '../plan/names.ts';
import type { PlannedRow, SeedPlan } from '../plan/plan.ts';
import type { Choices } from '../plan/row.ts';
import { type BundleFolder, requireAllFiles, versionOf } from './bundle-folder.ts';
import { actionLimitMs, perform } from './perform.ts';
import { planFor } from './plan.ts';
import { type RepairDone, Repairs } from './repairs.ts';
import type { InstallContext } from './supervised.ts';

export interface CreateSeedClusterOptions {
  readonly lab: Testbed;
  readonly plan: SeedPlan;
  readonly bundle: BundleFolder;
  readonly progress: ProgressListener;
  readonly signal?: AbortSignal;
}

export interface SeedCluster {
  readonly steps: readonly StepTime[];
  /** The design document's known errors that occurred, in order, and how each error was repaired. */
  readonly repairs: readonly RepairDone[];
}

/** Each step gets this much extra time for repairs, and for checking which actions are already done. */
const ROW_EXTRA_MS = 120_000;

/** Runs the steps of the plan in order, each on all its hosts in parallel. Actions that are already done are skipped. */
export async function createSeedCluster(options: CreateSeedClusterOptions): Promise<SeedCluster> {
  const { lab, plan, bundle, progress, signal } = options;
  requireAllFiles(bundle, plan);
  const repairs = new Repairs({ lab, plan });
  const context: InstallContext = { lab, bundle, repairs, progress, token: { value: undefined } };
  const times = await runSteps(plan.rows.map(stepOf), context, {
    progress,
    sequential: true,
    ...(signal && { signal }),
  });
  await writeMarker(lab, VERSION);
  return { steps: times, repairs: repairs.done };
}

function stepOf(planned: PlannedRow): Step<InstallContext> {
  const name = `${planned.row.chapter} ${planned.row.id}`;
  return {
    name,
    needs: [],
    timeoutMs: limitOf(planned),
    run: async (context, signal) => {
      const place = { row: planned.row.id, step: name, signal };
      await Promise.all(
        planned.hosts.map(async (host) => {
          for (const action of host.actions) await perform(action, { ...context, ...place, host: host.name });
        }),
      );
    },
  };
}

function limitOf({ hosts }: PlannedRow): number {
  const perHost = hosts.map(({ actions }) => actions.reduce((sum, action) => sum + actionLimitMs(action), 0));
  return ROW_EXTRA_MS + Math.max(0, ...perHost);
}

type NewSeedClusterOptions = Omit<NewClusterOptions, 'sequential'> & {
  readonly bundle: BundleFolder;
  readonly choices: Partial<Choices>;
};

/** Installs Kubernetes v1.4.5 on new hosts, or boots them from the disks of an earlier cluster. */
export async function makeSeedCluster(
  options: NewSeedClusterOptions,
): Promise<NewCluster & Pick<SeedCluster, 'repairs'>> {
  const { bundle, choices, progress, signal } = options;
  let repairs: SeedCluster['repairs'] = [];
  const made = await fromSavedDisks({
    options,
    name: VERSION,
    dependsOn: async () => {
      const own = await contentOf('harness/lab/v1.4.5', 'fixtures/manifests');
      return [own, JSON.stringify(choices), await versionOf(bundle)].join(' ');
    },
    create: async (lab) => {
      // The plan is made only now, because the lab's addresses can differ from those in the requested topology.
      const devices = lab.hosts.map(
        async (host) => [host.name, await addressedInterface(host, signal)] as const,
      );
      const devicesByHost = new Map(await Promise.all(devices));
      const plan = await planFor(planIn(lab.descriptor.topology), choices, bundle, devicesByHost);
      const created = await createSeedCluster({ lab, plan, bundle, progress, signal });
      ({ repairs } = created);
      return created.steps;
    },
  });
  return { ...made, repairs };
}
