// Performs a drill around the body of a scenario: witnesses and backup, the body's faults, the repair or the change to apply, the return
// of the hosts, and the examination.
import { dirname, join } from 'node:path';
import { Cluster } from '../../cluster/cluster.ts';
import type { HostStates } from '../../cluster/state/host-state.ts';
import { allHostsOf, type Testbed } from '../../hosts/provider.ts';
import type { Examinations } from '../../judge/verdict/drill/whole.ts';
import { parseLimit } from '../../judge/promise/limits.ts';
import { removeCreationMarker } from '../../lab/build/marker.ts';
import { outputLogPath } from '../../lab/provision/output-log.ts';
import { Workshop } from '../../lab/provision/workshop.ts';
import { providerDefinition } from '../../lab/providers/providers.ts';
import type { ClusterExamined, DrillStage } from '../../record/events.ts';
import { MAX_PAUSE_MS } from '../../record/failure-groups.ts';
import { keepPassedSecret } from '../../util/passed-secrets.ts';
import { sleepFor } from '../../util/wait.ts';
import { runCommandChecks } from '../command-checks.ts';
import type { ExecuteScenarioOptions } from '../context.ts';
import { waitForOpenOutages } from '../early-end.ts';
import { waitForProbesToSucceed } from '../observing.ts';
import { examineAfter, examineBefore, type Examiner, recordExamination } from './examine.ts';
import { HostChanges } from './host-changes.ts';
import { type DrillDefinition, hostsLeftOut, resolveRunbook } from './plan.ts';
import { type RunbookContext, runStage } from './runbook.ts';
import { Witnesses } from './witnesses.ts';

export class Drill {
  readonly #options: ExecuteScenarioOptions;
  readonly #examiner: Examiner;
  readonly #changes: HostChanges;
  #runbook: RunbookContext | undefined;
  #before: ClusterExamined | undefined;
  #examined: Examinations | undefined;
  #faultMs = 0;
  #hasFailed = false;

  private constructor(options: ExecuteScenarioOptions, examiner: Examiner) {
    this.#options = options;
    this.#examiner = examiner;
    this.#changes = new HostChanges(allHostsOf(options.testbed), options.clock);
  }

  /** Call this before the measurement begins, which the preparation of the hosts would disturb. */
  static async open(
    options: ExecuteScenarioOptions,
    definition: DrillDefinition,
    cluster: Cluster,
  ): Promise<Drill> {
    const { testbed, recorder, clock, signal, journal = '', controlImage: image } = options;
    const without = hostsLeftOut(definition, testbed.descriptor);
    const runbook = resolveRunbook(definition, testbed.descriptor);
    recorder.append({ type: 'drill.planned', atMs: clock.now(), without, hasRunbook: runbook !== undefined });
    const expected = without.length > 0 ? await Cluster.attach(withoutHosts(testbed, without)) : cluster;
    const witnesses = new Witnesses(expected);
    const drill = new Drill(options, { recorder, clock, signal, cluster, expected, without, witnesses });
    if (!runbook) return drill;
    const passing = { folder: runbook.folder, commands: runbook.steps };
    keepPassedSecret(passing, allHostsOf(testbed));
    await removeCreationMarker(testbed);
    const provider = await providerDefinition(testbed.descriptor.provider).open();
    const workshop = await Workshop.open({
      lab: testbed,
      provider,
      image,
      files: runbook.files(),
      passing,
      signal,
    });
    const log = outputLogPath(join(dirname(journal), 'hosts', 'drill.log'));
    drill.#runbook = { recorder, clock, signal, workshop, steps: runbook.steps, log };
    return drill;
  }

  /** Runs the body between the backup and the repair. It is left out if the backup fails. */
  async around(body: () => Promise<void>): Promise<void> {
    const { cluster, witnesses, clock, signal } = this.#examiner;
    await witnesses.plant(cluster);
    // After a commit, the run checks the user's files again, and knows what the user accepts.
    const before = await examineBefore(this.#examiner, this.#options.definition.drill?.runbook?.isCommit);
    if (!(await this.#run('before'))) return;
    this.#before = before;
    this.#faultMs = clock.now();
    await body();
    // The mistake may show only while the hosts are still away.
    if ((await this.#run('repair')) && (await this.#run('apply', () => this.#changes.mark())))
      await this.#changes.awaitEffects(signal);
    else this.#examined = (await examineAfter(this.#examiner, before)).examined;
  }

  /**
   * Call this when the faults are healed.
   * @returns the state of the hosts, if the cluster is whole
   */
  async finish(returnedMs: number): Promise<HostStates | undefined> {
    const options = this.#options;
    if (!this.#before || this.#hasFailed) return undefined;
    const limitsMs = [...(options.definition.limits ?? []), ...(options.limits ?? [])]
      .map(parseLimit)
      .flatMap(({ kind, value }) => (kind === 'outage' || kind === 'recovery' ? value : []));
    const wait = { returnedMs, untilMs: this.#faultMs + Math.max(0, ...limitsMs) };
    const hasSucceeded = await this.#run('after');
    const commandsEndedMs = options.clock.now();
    const { examined, whole } = await examineAfter(
      this.#examiner,
      this.#before,
      hasSucceeded ? wait : undefined,
    );
    this.#examined = examined;
    if (!whole) return undefined;
    if (this.#examiner.without.length === 0)
      await waitForProbesToSucceed(options.measuring.live, options.signal);
    await waitForOpenOutages(options);
    await waitForSteadyClients(options, commandsEndedMs);
    await runCommandChecks(options, this.#examiner.expected, 'after');
    return whole.hosts;
  }

  /** Call this after the measurement, because the search for defects can stall a busy lab, which would count as time to recover. */
  async conclude(): Promise<void> {
    const changed = await this.#changes.read();
    if (changed) this.#options.recorder.append(changed);
    if (this.#examined) await recordExamination(this.#examiner, this.#examined);
  }

  async close(): Promise<void> {
    const { cluster, expected, witnesses } = this.#examiner;
    witnesses.stopWatching();
    if (expected !== cluster) expected.close();
    await (this.#runbook ? this.#runbook.workshop.close() : witnesses.remove(cluster));
  }

  async #run(stage: DrillStage, first?: () => Promise<void>): Promise<boolean> {
    this.#hasFailed ||= this.#runbook !== undefined && !(await runStage(this.#runbook, stage, first));
    return !this.#hasFailed;
  }
}

/** Long enough to see an API fail several times, with the longest pause that does not end an outage. */
const MAX_RELAPSE_WAIT_MS = 4 * MAX_PAUSE_MS;

async function waitForSteadyClients(
  { measuring: { live }, clock, signal }: ExecuteScenarioOptions,
  sinceMs: number,
): Promise<void> {
  const untilMs = clock.now() + MAX_RELAPSE_WAIT_MS;
  const steadyMs = (): number => Math.max(sinceMs, live.clientFailedMs ?? 0) + MAX_PAUSE_MS;
  while (clock.now() < Math.min(untilMs, steadyMs()))
    await sleepFor(Math.min(untilMs, steadyMs()) - clock.now(), signal);
}

function withoutHosts(testbed: Testbed, names: readonly string[]): Testbed {
  const { descriptor } = testbed;
  const { hosts, cluster } = descriptor.topology;
  const topology = {
    ...descriptor.topology,
    hosts: hosts.filter(({ name }) => !names.includes(name)),
    cluster: { ...cluster, components: cluster.components.filter(({ host }) => !names.includes(host)) },
  };
  return {
    ...testbed,
    descriptor: { ...descriptor, topology },
    hosts: testbed.hosts.filter(({ name }) => !names.includes(name)),
  };
}
