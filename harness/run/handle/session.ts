// What the tests of a handle can do with a run that is ready: reach its lab, and add scenarios to it.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { LOOPBACK_ADDRESS, renderKubeconfig, startRelay } from '../../cluster/access/loopback.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { endpointPort } from '../../domain/facts.ts';
import { describeScenarioResult } from '../../report/reporters/scenario-summary.ts';
import { scenarioName } from '../../scenario/files.ts';
import type { RunCallback } from '../../scenario/one-fault.ts';
import { HoldfastError } from '../../util/errors.ts';
import type { ReadyRun } from '../plan.ts';
import type { WantedScenario } from './orders.ts';
import type { LabScenarioResult, StartedLab } from './protocol.ts';
import { ServiceRelays } from './services.ts';

export class LabSession {
  readonly run: ReadyRun;
  readonly services: ServiceRelays;
  readonly #cluster: Cluster;
  readonly #iterations = new Map<string, number>();
  /** The hosts that the faults of the current scenario have hit. */
  readonly #hit = new Set<string>();
  readonly #closers: (() => unknown)[] = [];
  /** Whether a client has sent something to the API since the last scenario. */
  #wasApiUsed = false;

  constructor(run: ReadyRun, cluster: Cluster) {
    this.run = run;
    this.#cluster = cluster;
    this.services = new ServiceRelays(cluster);
  }

  /** The kubeconfig names a port on this machine, so that its clients need no support for proxy-url. */
  async open(): Promise<StartedLab> {
    const { topology, testbed, credentials } = this.#cluster;
    const relay = await startRelay(async () => {
      const apiserver = await testbed.observer.dial(topology.vip.address, endpointPort(topology));
      return apiserver.on('pipe', (client: Readable) => client.on('data', () => (this.#wasApiUsed = true)));
    });
    this.#closers.push(() => relay.close());
    const own = await mkdtemp(join(tmpdir(), 'holdfast-kubeconfig-'));
    this.#closers.push(() => rm(own, { recursive: true, force: true }));
    const kubeconfig = join(own, 'config');
    const server = `https://${LOOPBACK_ADDRESS}:${relay.port}`;
    await writeFile(kubeconfig, renderKubeconfig(topology, credentials, { server }), { mode: 0o600 });
    return { cluster: testbed.descriptor.runId, kubeconfig, folder: resolve(this.run.folder.path) };
  }

  /** Keeps the connections to Services away from these hosts until the scenario ends. */
  avoid(hosts: readonly string[], off: readonly string[] = []): Promise<void> {
    for (const host of hosts) this.#hit.add(host);
    return this.services.avoid(this.#hit, off);
  }

  /** @throws the reason of the signal, or an error that must end the run */
  async perform(
    wanted: WantedScenario,
    signal: AbortSignal,
    callback: RunCallback,
  ): Promise<LabScenarioResult> {
    const { perform, reports, folder, caller } = this.run;
    const name = scenarioName(wanted.scenario);
    const iteration = (this.#iterations.get(name) ?? 0) + 1;
    this.#iterations.set(name, iteration);
    caller.note(`scenario ${name}`);
    try {
      const { outcome, result } = await perform(
        { ...wanted, iteration, mayHaveChanged: this.#wasApiUsed },
        { signal, callback },
      );
      await reports.updated;
      if (!result) {
        const log = resolve(folder.path, 'scenarios.log');
        throw new HoldfastError(
          `${name} ${outcome === 'stopped' ? 'has stopped the run' : `did not start; see ${log}`}`,
        );
      }
      const report = resolve(folder.path, 'report.html');
      return { ...result, summary: `${describeScenarioResult(result)}\nreport: ${report}`, report };
    } finally {
      this.#hit.clear();
      this.#wasApiUsed = false;
    }
  }

  async close(): Promise<void> {
    for (const close of this.#closers) await close();
    await this.services.close();
  }
}
