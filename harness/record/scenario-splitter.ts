// Groups the events of a journal by scenario.
import type {
  FaultHealed,
  JournalEvent,
  LogsCollected,
  RunStarted,
  ScenarioFinished,
  ScenarioRecord,
  ScenarioStarted,
} from './events.ts';
import { upgradeScenarioEvents } from './upgrade.ts';

/** Events that the run writes only between scenarios. A scenario that has not finished by then was killed. */
const BETWEEN_SCENARIO_EVENT_TYPES: ReadonlySet<JournalEvent['type']> = new Set<JournalEvent['type']>([
  'step.started',
  'step.finished',
  'step.failed',
  'lab.ready',
  'run.interrupted',
  'run.finished',
]);

/** Splits a journal into the records of its scenarios. Add the events in the order of the journal. */
export class ScenarioSplitter {
  #run: RunStarted;
  #started: ScenarioStarted | undefined;
  #events: JournalEvent[] = [];
  #healedAfterwards: FaultHealed[] = [];
  #closed: ScenarioRecord | undefined;

  constructor(run: RunStarted) {
    this.#run = run;
  }

  /** @returns the scenario that this event completes, if any. If its logs arrive later, the scenario is returned again with the logs. */
  add(event: JournalEvent): ScenarioRecord[] {
    if (event.type === 'scenario.finished') return this.#close(event);
    if (event.type === 'scenario.started') {
      const cutOff = this.#close(undefined);
      this.#started = event;
      this.#closed = undefined;
      return cutOff;
    }
    if (event.type === 'logs.collected') return this.#addLogs(event);
    if (event.type === 'cluster.surveyed') {
      this.#run = { ...this.#run, topology: { ...this.#run.topology, cluster: event.cluster } };
      return [];
    }
    if (event.type === 'lab.ready' && event.descriptor.topology.provision)
      this.#run = { ...this.#run, topology: event.descriptor.topology, plan: event.plan ?? this.#run.plan };
    if (BETWEEN_SCENARIO_EVENT_TYPES.has(event.type)) return this.#close(undefined);
    if (!this.#started) return [];
    if (event.type === 'fault.healed' && event.by === 'harness') this.#healedAfterwards.push(event);
    else this.#events.push(event);
    return [];
  }

  /** @returns the unfinished scenario, if any */
  end(): ScenarioRecord[] {
    return this.#close(undefined);
  }

  /** The run.started event, updated with the latest description of the cluster. */
  get run(): RunStarted {
    return this.#run;
  }

  /** The unfinished scenario with its events so far. */
  get unfinishedScenario(): ScenarioRecord | undefined {
    return this.#record(undefined);
  }

  /** The run collects logs only between scenarios, so a scenario that has not finished by then was killed. */
  #addLogs(logs: LogsCollected): ScenarioRecord[] {
    this.#close(undefined);
    return this.#closed ? [{ ...this.#closed, logs }] : [];
  }

  #close(finished: ScenarioFinished | undefined): ScenarioRecord[] {
    const record = this.#record(finished);
    this.#started = undefined;
    this.#events = [];
    this.#healedAfterwards = [];
    this.#closed = record ?? this.#closed;
    return record ? [record] : [];
  }

  #record(finished: ScenarioFinished | undefined): ScenarioRecord | undefined {
    const [run, started] = [this.#run, this.#started];
    const events = upgradeScenarioEvents(this.#events, run.topology);
    return started && { run, started, events, finished, healedAfterwards: this.#healedAfterwards };
  }
}
