// Runs the holdfast command with a separate state folder, so that other labs on this machine are not affected.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

const HOLDFAST = fileURLToPath(new URL('../../bin/holdfast.mjs', import.meta.url));

export interface Ended {
  readonly exitCode: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** From `holdfast predict --json`. */
export interface ClusterPrediction {
  readonly cluster: string;
  readonly scenarios: readonly {
    readonly scenario: string;
    readonly outages: Readonly<Record<string, string>>;
  }[];
}

export interface Started {
  readonly child: ChildProcess;
  readonly ended: Promise<Ended>;
  /** Resolves when standard error contains the text; rejects if the command ends before. */
  readonly said: (words: string) => Promise<void>;
}

export function startHoldfast(stateFolder: string, ...words: readonly string[]): Started {
  const env = { ...process.env, HOLDFAST_STATE_DIR: stateFolder };
  const child = spawn(process.execPath, [HOLDFAST, ...words], { stdio: ['ignore', 'pipe', 'pipe'], env });
  const texts = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) {
    child[name].setEncoding('utf8').on('data', (chunk: string) => (texts[name] += chunk));
  }
  const ended = once(child, 'close').then(([exitCode]) => ({
    exitCode: exitCode as number | null,
    ...texts,
  }));
  const said = (words: string): Promise<void> =>
    new Promise((resolve, reject) => {
      const look = (): void => {
        if (texts.stderr.includes(words)) resolve();
      };
      child.stderr.on('data', look);
      look();
      void ended.then(({ stderr }) => reject(new Error(`it ended without "${words}":\n${stderr}`)));
    });
  return { child, ended, said };
}

/** Passes an interruption on to the command, and still waits for its end, so that it can heal and clean up. */
export function endOf({ child, ended }: Started, signal: AbortSignal | undefined): Promise<Ended> {
  const stop = (): boolean => child.kill('SIGTERM');
  if (signal?.aborted) stop();
  signal?.addEventListener('abort', stop);
  return ended.finally(() => signal?.removeEventListener('abort', stop));
}
