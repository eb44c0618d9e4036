// The child process in which a run executes its scenarios, one after the other. It receives each scenario as an IPC message, and replies
// when the scenario has ended. On SIGTERM, or if the run's process ends, it heals its faults and exits.
import { providerKind } from '../lab/providers/providers.ts';
import { connectRecorder } from '../measure/recorder/connection.ts';
import { openJournal } from '../record/journal.ts';
import { runClock } from '../util/clock.ts';
import { InterruptedError } from '../util/errors.ts';
import type { ScenarioContext } from './context.ts';
import { executeScenario, type Handover } from './execute.ts';
import { loadScenario, scenarioName } from './files.ts';

const stopping = new AbortController();
const current: { work: Promise<void>; handover?: Handover | undefined } = { work: Promise.resolve() };

process.on('message', (context: ScenarioContext) => {
  current.work = perform(context).catch((thrown: unknown) => console.error(thrown));
  void current.work.then(() => process.connected && process.send?.('done'));
});
process.on('disconnect', () => void end(new Error('the run that started this scenario has ended')));
// If the run was killed, the output pipes are closed. A failed write must not end this process before it has healed its faults.
for (const output of [process.stdout, process.stderr]) output.on('error', () => undefined);
process.on('SIGTERM', () => void end(new InterruptedError('SIGTERM')));

async function end(reason: Error): Promise<void> {
  stopping.abort(reason);
  await current.work;
  process.exit();
}

async function perform(context: ScenarioContext): Promise<void> {
  const { scenario, next: nextName, recorder, descriptor, clock, ...settings } = context;
  const definition = await loadScenario(scenario);
  // After a scenario with a `setting`, the next scenario's baseline must wait until the teardown has restored the cluster.
  const next = nextName === undefined || definition.setting ? undefined : await loadScenario(nextName);
  const journal = openJournal(context.journal, descriptor.topology);
  const measuring = await connectRecorder(recorder, {
    journal: context.journal,
    next: next && (next.probes ?? {}),
  });
  try {
    // The probes start now, so that the baseline is measured while steady state is being checked.
    await measuring.prepare(definition.probes ?? {});
    const provider = await providerKind(descriptor.provider).open();
    const options = {
      ...settings,
      name: scenarioName(scenario),
      definition,
      next,
      testbed: await provider.attach(descriptor),
      recorder: journal,
      measuring,
      clock: runClock(clock),
      signal: stopping.signal,
      processes: { holdfast: process.ppid, 'scenario worker': process.pid },
    };
    current.handover = await executeScenario(options, current.handover);
  } finally {
    measuring.end();
    journal.close();
  }
}
