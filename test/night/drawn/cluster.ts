// A running cluster of one design, used through the command line.
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RunPreview } from '../../../harness/advise/preview.ts';
import { loadTopology } from '../../../harness/config/read-topology.ts';
import { stateDirectory } from '../../../harness/hosts/state-directory.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import type { ScenarioResult } from '../../../harness/judge/result/result.ts';
import type { Description } from '../../../harness/domain/description.ts';
import { describePlan } from '../../../harness/domain/topology/topology.ts';
import { newRunId } from '../../../harness/record/run-folder.ts';
import { prepareImages } from '../../../harness/run/labs/prepare-images.ts';
import { claimTestbed } from '../../../harness/run/testbeds/leases.ts';
import { HoldfastError } from '../../../harness/util/errors.ts';
import { plainTextPhaseRunner, silentProgress } from '../../../harness/util/progress.ts';
import { waitFor } from '../../../harness/util/wait.ts';
import { FOREIGN_TOPOLOGY, makeForeignCluster } from '../../support/clusters/foreign-cluster.ts';
import { type Ended, endOf, startHoldfast } from '../../support/holdfast-command.ts';
import { keepLab, type KeptLab } from '../../support/kept-lab.ts';
import type { Design } from './designs.ts';
import { resultsIn } from './usable.ts';

const HEALTHY_WITHIN_MS = 120_000;
/** A careful user allows faults on several hosts, but not the loss of the quorum. */
const CONSENT = ['--cluster', 'foreign', '--yes-break', 'foreign', '--allow-hosts', '5'];
/** holdfast cannot know that this attached cluster shares the cores of its machine, so it does not slow down by itself. */
const PACE = ['--interval', '200ms'];

interface Saved {
  readonly file: string;
}

export function topologyOf({ topology }: Design): Description {
  if (topology === undefined) return FOREIGN_TOPOLOGY;
  const { kubernetesVersion } = DEFAULT_PROFILE;
  return describePlan({ ...loadTopology(topology, 'lab').topology, kubernetesVersion });
}

export class RunningCluster {
  readonly #lab: KeptLab;
  readonly #state: string;
  readonly #signal: AbortSignal;

  private constructor(lab: KeptLab, state: string, signal: AbortSignal) {
    this.#lab = lab;
    this.#state = state;
    this.#signal = signal;
  }

  /** @param folder for the files of an attached cluster */
  static async create({ topology }: Design, folder: string, signal: AbortSignal): Promise<RunningCluster> {
    if (topology !== undefined)
      return new RunningCluster(await keepLab(topology, signal), stateDirectory(), signal);
    const images = await prepareImages(DEFAULT_PROFILE, plainTextPhaseRunner(console.error), signal);
    const provider = await providerDefinition('containers').open(images);
    const runId = newRunId(new Date());
    await claimTestbed(runId);
    const files = join(folder, runId);
    const lab = { flags: [...CONSENT, ...PACE], remove: async () => void (await provider.destroy(runId)) };
    const cluster = new RunningCluster(lab, join(files, 'state'), signal);
    try {
      const where = { provider, runId, folder: files, progress: silentProgress, signal };
      const { inventory } = await makeForeignCluster({ ...where, variant: 'haproxy', way: 'management' });
      const { exitCode, stderr } = await cluster.#holdfast('attach', inventory);
      if (exitCode !== 0) throw new HoldfastError(`holdfast attach: ${stderr}`);
      return cluster;
    } catch (thrown) {
      await lab.remove();
      throw thrown;
    }
  }

  /** The flags of `holdfast run` that choose this cluster. */
  get flags(): readonly string[] {
    return this.#lab.flags;
  }

  /** Waits until the cluster is healthy, and previews the scenarios then. */
  preview(scenarios: readonly Saved[]): Promise<RunPreview['scenarios']> {
    const limit = { timeoutMs: HEALTHY_WITHIN_MS, intervalMs: 2_000, signal: this.#signal };
    return waitFor('a healthy cluster', limit, async () => {
      const { stdout, stderr } = await this.#run(scenarios, '--dry-run');
      if (stdout === '') return { missing: stderr };
      const { roles, scenarios: previews } = JSON.parse(stdout) as RunPreview;
      if (!roles.startsWith('resolved on the running cluster')) return { missing: `the roles are ${roles}` };
      const unhealthy = previews.flatMap(({ refused = [] }) => refused).find(({ isOfState }) => isOfState);
      return unhealthy ? { missing: unhealthy.reason } : { done: previews };
    });
  }

  /** @param reports gets the folder of the run. @returns the results, or why there are none */
  async run(
    scenarios: readonly Saved[],
    reports: string,
    settings: string,
  ): Promise<readonly ScenarioResult[] | string> {
    const { stdout, stderr } = await this.#run(
      scenarios,
      '--retries',
      '0',
      '--reports',
      reports,
      '--settings',
      settings,
    );
    appendFileSync(join(reports, 'terminal.log'), stderr);
    return resultsIn(stdout);
  }

  remove(): Promise<void> {
    return this.#lab.remove();
  }

  #run(scenarios: readonly Saved[], ...flags: readonly string[]): Promise<Ended> {
    return this.#holdfast('run', ...scenarios.map(({ file }) => file), ...this.flags, ...flags, '--json');
  }

  async #holdfast(...words: readonly string[]): Promise<Ended> {
    const ended = await endOf(startHoldfast(this.#state, ...words), this.#signal);
    this.#signal.throwIfAborted();
    return ended;
  }
}
