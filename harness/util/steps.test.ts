import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { silentProgress } from './progress.ts';
import { runSteps, type StepWithDependencies, StepError } from './steps.ts';

type Log = string[];

function step(name: string, needs: readonly string[], durationMs = 5): StepWithDependencies<Log> {
  return {
    name,
    needs,
    timeoutMs: 15_000,
    run: async (log) => {
      log.push(`${name} begins`);
      await sleep(durationMs);
      log.push(`${name} ends`);
    },
  };
}

function failing(name: string, needs: readonly string[] = []): StepWithDependencies<Log> {
  return { name, needs, timeoutMs: 15_000, run: () => Promise.reject(new Error('host a: exit code 1')) };
}

describe('running steps', () => {
  it('makes Node.js warn of no leak when many steps work on many hosts', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    onTestFinished(() => warn.mockRestore());
    const names = Array.from({ length: 12 }, (_, index) => `host ${index}`);
    const steps = names.map((name): StepWithDependencies<Log> => ({
      ...step(name, []),
      run: async (_, signal) => void (await Promise.all(names.map(() => sleep(5, undefined, { signal })))),
    }));
    await runSteps(steps, [], { progress: silentProgress });
    expect(warn).not.toHaveBeenCalled();
  });

  it('starts a step after the steps it needs', async () => {
    const log: Log = [];
    await runSteps([step('a', [], 20), step('b', []), step('c', ['a', 'b'])], log, {
      progress: silentProgress,
    });
    expect(log.indexOf('c begins')).toBeGreaterThan(log.indexOf('a ends'));
    expect(log.indexOf('c begins')).toBeGreaterThan(log.indexOf('b ends'));
  });

  it('runs independent steps in parallel', async () => {
    const log: Log = [];
    await runSteps([step('a', []), step('b', [])], log, { progress: silentProgress });
    expect(log.slice(0, 2)).toEqual(['a begins', 'b begins']);
  });

  it('runs steps sequentially if configured', async () => {
    const log: Log = [];
    await runSteps([step('a', []), step('b', [])], log, { progress: silentProgress, sequential: true });
    expect(log).toEqual(['a begins', 'a ends', 'b begins', 'b ends']);
  });

  it('names the failed step and keeps the cause', async () => {
    const failure = await runSteps([failing('etcd running')], [], { progress: silentProgress }).catch(
      (e: unknown) => e,
    );
    expect(failure).toBeInstanceOf(StepError);
    expect(failure).toMatchObject({ step: 'etcd running', cause: { message: 'host a: exit code 1' } });
  });

  it('starts no steps after a failure, and waits for running ones', async () => {
    const log: Log = [];
    const steps = [failing('a'), step('slow', [], 30), step('b', ['a']), step('c', ['slow'])];
    await expect(runSteps(steps, log, { progress: silentProgress })).rejects.toThrow('step "a" failed');
    expect(log).toEqual(['slow begins', 'slow ends']);
  });

  it('aborts a step after its timeout', async () => {
    const hanging: StepWithDependencies<Log> = {
      name: 'hanging',
      needs: [],
      timeoutMs: 20,
      run: (_log, signal) => sleep(5000, undefined, { signal }),
    };
    await expect(runSteps([hanging], [], { progress: silentProgress })).rejects.toThrow(
      'step "hanging" failed',
    );
  });

  it('rejects with the abort reason', async () => {
    const controller = new AbortController();
    controller.abort(new Error('interrupted by SIGINT'));
    const options = { progress: silentProgress, signal: controller.signal };
    await expect(runSteps([step('a', [])], [], options)).rejects.toThrow('interrupted by SIGINT');
  });

  it('rejects a step that needs a later one', async () => {
    const steps = [step('a', ['b']), step('b', [])];
    await expect(runSteps(steps, [], { progress: silentProgress })).rejects.toThrow('step "a" needs b');
  });
});
