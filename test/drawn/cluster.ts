// A running cluster of one design, used through the command line.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RunPreview } from '../../harness/advise/preview.ts';
import { loadTopology } from '../../harness/config/read-topology.ts';
import { stateDirectory } from '../../harness/hosts/state-directory.ts';
import { DEFAULT_PROFILE } from '../../harness/lab/images/profiles/index.ts';
import { providerKind } from '../../harness/lab/providers/providers.ts';
import type { ScenarioResult } from '../../harness/judge/result.ts';
import type { Description } from '../../harness/model/description.ts';
import { describePlan } from '../../harness/model/topology/topology.ts';
import { newRunId } from '../../harness/record/run-folder.ts';
import { prepareImages } from '../../harness/run/labs/prepare-images.ts';
import { whyImpossible } from '../../harness/run/scenario-preview.ts';
import { claimTestbed } from '../../harness/run/testbeds/leases.ts';
import { HoldfastError, WaitTimeoutError } from '../../harness/util/errors.ts';
import { phaseInLines, silentProgress } from '../../harness/util/progress.ts';
import { waitFor } from '../../harness/util/wait.ts';
import { FOREIGN_TOPOLOGY, makeForeignCluster } from '../clusters/foreign-cluster.ts';
import { type Ended, endOf, startHoldfast } from '../clusters/holdfast-command.ts';
import { keepLab, type KeptLab } from '../support/kept-lab.ts';
import type { Design } from './designs.ts';
import { whyNoOverlap } from './overlap.ts';
import { resultIn } from './usable.ts';

const HEALTHY_WITHIN_MS = 120_000;
/** A careful user allows faults on several hosts, but not the loss of the quorum. */
const CONSENT = ['--cluster', 'foreign', '--yes-break', 'foreign', '--allow-hosts', '5'];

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
    const images = await prepareImages(DEFAULT_PROFILE, phaseInLines(console.error), signal);
    const provider = await providerKind('containers').open(images);
    const runId = newRunId(new Date());
    await claimTestbed(runId);
    const files = join(folder, runId);
    const lab = { flags: CONSENT, remove: async () => void (await provider.destroy(runId)) };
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

  /**
   * Waits until the cluster is healthy.
   * @returns why the preview refuses the scenario then; undefined if it can run
   * @throws UnhealthyError
   */
  async whyNot(file: string, design: Description): Promise<string | undefined> {
    const limit = { timeoutMs: HEALTHY_WITHIN_MS, intervalMs: 2_000, signal: this.#signal };
    return waitFor('a healthy cluster', limit, async () => {
      const { stdout, stderr } = await this.#holdfast('run', file, ...this.flags, '--dry-run', '--json');
      if (stdout === '') return { missing: stderr };
      const {
        roles,
        scenarios: [preview],
      } = JSON.parse(stdout) as RunPreview;
      if (!preview || !roles.startsWith('resolved on the running cluster'))
        return { missing: `the roles are ${roles}` };
      const unhealthy = preview.refused?.find(({ isOfState }) => isOfState);
      if (unhealthy) return { missing: unhealthy.reason };
      const located = preview.faults.filter((fault) => 'preview' in fault);
      return { done: whyImpossible(preview) ?? whyNoOverlap(located, design) };
    }).catch((thrown: unknown) => {
      throw thrown instanceof WaitTimeoutError ? new UnhealthyError(thrown.message) : thrown;
    });
  }

  /** @param reports gets the folder of the run. @returns the result, or why there is none */
  async run(file: string, reports: string): Promise<ScenarioResult | string> {
    const { stdout, stderr } = await this.#holdfast(
      'run',
      file,
      ...this.flags,
      '--retries',
      '0',
      '--reports',
      reports,
      '--json',
    );
    writeFileSync(join(reports, 'terminal.log'), stderr);
    return resultIn(stdout);
  }

  remove(): Promise<void> {
    return this.#lab.remove();
  }

  async #holdfast(...words: readonly string[]): Promise<Ended> {
    const ended = await endOf(startHoldfast(this.#state, ...words), this.#signal);
    this.#signal.throwIfAborted();
    return ended;
  }
}

export class UnhealthyError extends HoldfastError {}
