// Runs the commands of a drill, and records each of them.
import { quoteOutput } from '../../lab/provision/commands.ts';
import { GatewayEndedError } from '../../lab/gateway/start.ts';
import type { Workshop } from '../../lab/provision/workshop.ts';
import type { DrillCommandEnded, DrillStage } from '../../record/events.ts';
import { briefErrorReason } from '../../util/errors.ts';
import type { ExecuteScenarioOptions } from '../context.ts';
import type { RunbookStep } from './plan.ts';

type Ending = Omit<DrillCommandEnded, 'type' | 'atMs'>;

export interface RunbookContext extends Pick<ExecuteScenarioOptions, 'recorder' | 'clock' | 'signal'> {
  readonly workshop: Workshop;
  readonly steps: readonly RunbookStep[];
  /** The file on this machine that gets all output. */
  readonly log: string;
}

/**
 * @param first runs when the hosts are ready for the commands, if the stage has any
 * @returns whether all commands of the stage succeeded; it stops at the first that does not
 */
export async function runStage(
  context: RunbookContext,
  stage: DrillStage,
  first?: () => Promise<void>,
): Promise<boolean> {
  const { workshop, recorder, clock } = context;
  const steps = context.steps.filter((step) => step.stage === stage);
  if (steps.length === 0) return true;
  return workshop.session(async () => {
    await first?.();
    for (const step of steps) {
      const untilMs = clock.now() + step.timeoutMs;
      for (const host of step.hosts ?? [undefined]) {
        recorder.append({ type: 'drill.command', atMs: clock.now(), stage, name: step.name, host });
        const ending = await runOn(context, { ...step, timeoutMs: untilMs - clock.now() }, host);
        recorder.append({ type: 'drill.command.ended', atMs: clock.now(), ...ending });
        if (ending.end !== 'succeeded') return false;
      }
    }
    return true;
  });
}

async function runOn(
  { workshop, log, signal, recorder, clock }: RunbookContext,
  step: RunbookStep,
  host: string | undefined,
): Promise<Ending> {
  try {
    const { end, exitCode, lines, downloadProblems } = await workshop.run(step, host, {
      name: step.name,
      log,
      onTask: (name) => recorder.append({ type: 'drill.task', atMs: clock.now(), name }),
    });
    return {
      end,
      exitCode,
      output: [...quoteOutput(lines), ...downloadProblems.map((text) => `holdfast: ${text}`)],
    };
  } catch (thrown) {
    signal.throwIfAborted();
    if (thrown instanceof GatewayEndedError) throw thrown;
    return { end: 'host lost', output: [briefErrorReason(thrown)] };
  }
}
