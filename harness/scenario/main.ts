// The child process in which a run executes its scenarios, one after the other. It receives each scenario as an IPC message, and replies
// when the scenario has ended. On SIGTERM, or if the run's process ends, it heals its faults and exits.
import { once } from 'node:events';
import type { Provider } from '../hosts/provider.ts';
import { providerDefinition } from '../lab/providers/providers.ts';
import { connectRecorder } from '../measure/recorder/connection.ts';
import { openJournal } from '../record/journal.ts';
import { createRunClock } from '../util/clock.ts';
import { explainError, InterruptedError, withFullDiskFirst } from '../util/errors.ts';
import type { CallbackEnded, RunScenarioMessage, ScenarioProcessReply } from './context.ts';
import { followNextScenario } from './early-end.ts';
import { executeScenario, type ScenarioHandover } from './execute.ts';
import { loadScenario, scenarioName } from './files.ts';
import { callbackScenario } from './one-fault.ts';

const shutdownController = new AbortController();
const currentScenario: { work: Promise<void>; handover?: ScenarioHandover | undefined } = {
  work: Promise.resolve(),
};

/** All scenarios share the provider, which keeps its connections to the hosts open. */
const shared: { provider?: Provider } = {};

process.on('message', (context: RunScenarioMessage | CallbackEnded) => {
  if ('callbackEnded' in context) return;
  currentScenario.work = runScenarioFromMessage(context).catch((thrown: unknown) =>
    console.error(explainError(withFullDiskFirst(thrown))),
  );
  void currentScenario.work.then(() => reply('done'));
});
process.on('disconnect', () => void healAndExit(new Error('the run that started this scenario has ended')));
// If the run was killed, the output pipes are closed. A failed write must not end this process before it has healed its faults.
for (const output of [process.stdout, process.stderr]) output.on('error', () => undefined);
process.on('SIGTERM', () => void healAndExit(new InterruptedError('SIGTERM')));

function reply(message: ScenarioProcessReply): void {
  if (process.connected) process.send?.(message);
}

async function awaitCallback(injectedOn: readonly string[]): Promise<string | undefined> {
  const answered = once(process, 'message') as Promise<[CallbackEnded]>;
  reply({ injectedOn });
  return (await answered)[0].failure;
}

async function healAndExit(reason: Error): Promise<void> {
  shutdownController.abort(reason);
  await currentScenario.work;
  process.exit();
}

async function runScenarioFromMessage(context: RunScenarioMessage): Promise<void> {
  const {
    scenario,
    next: nextName,
    recorder,
    descriptor,
    clock,
    during,
    mayHaveChanged,
    ...settings
  } = context;
  const definition = during ? callbackScenario(during, awaitCallback) : await loadScenario(scenario);
  if (mayHaveChanged) currentScenario.handover = undefined;
  // After a scenario with a `setting`, the next scenario's baseline must wait until the teardown has restored the cluster.
  const next = nextName === undefined || definition.setting ? undefined : await loadScenario(nextName);
  const journal = openJournal(context.journal, descriptor.topology);
  const measuring = await connectRecorder(recorder, {
    journal: context.journal,
    next: next && (next.probes ?? {}),
    functions: context.test?.functions,
  });
  try {
    // The probes start now, so that the baseline is measured while steady state is being checked.
    await measuring.prepare(definition.probes ?? {});
    shared.provider ??= await providerDefinition(descriptor.provider).open();
    const options = {
      ...settings,
      name: scenarioName(scenario),
      definition,
      next,
      testbed: await shared.provider.attach(descriptor),
      recorder: journal,
      recordSoFar: followNextScenario(context.journal, descriptor.topology),
      measuring,
      clock: createRunClock(clock),
      signal: shutdownController.signal,
      processes: { holdfast: process.ppid, 'scenario worker': process.pid },
    };
    currentScenario.handover = await executeScenario(options, currentScenario.handover);
  } finally {
    measuring.end();
    journal.close();
  }
}
