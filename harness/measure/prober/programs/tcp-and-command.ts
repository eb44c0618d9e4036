// Samplers for user-defined probes that are not HTTP requests: a TCP connection, or a command.
import { spawn } from 'node:child_process';
import { setPriority } from 'node:os';
import { NORMAL_SCHEDULING_ARGV } from '../cluster/watch-process.ts';
import type { SeriesProgramInputs } from '../series.ts';
import { classifySocketError } from '../transport/exchange.ts';
import { type TakeSample, samplerWithTimeout } from '../transport/sample-timeout.ts';
import { createSocketFactory } from '../transport/target.ts';

/** A sample succeeds if the port accepts a connection. */
export function createTcpSampler({
  definition,
  tls,
}: Pick<SeriesProgramInputs, 'definition' | 'tls'>): TakeSample {
  const open = createSocketFactory(definition, tls);
  return samplerWithTimeout(definition.timeoutMs, (settle) => {
    const socket = open();
    socket
      .once('connect', () => settle())
      .once('error', (error) => settle(classifySocketError(error, socket)));
    return () => socket.destroy();
  });
}

/** A sample succeeds if the command exits with code 0. The output is not recorded, because it may contain secrets. */
export function createCommandSampler({ url, timeoutMs }: SeriesProgramInputs['definition']): TakeSample {
  const [program, ...words] = [...NORMAL_SCHEDULING_ARGV, 'sh', '-c', url.slice('exec:'.length)];
  return samplerWithTimeout(timeoutMs, (settle) => {
    const child = spawn(program, words, { stdio: 'ignore', detached: true });
    child.once('error', ({ message }) => settle({ failure: 'other', detail: message }));
    child.once('exit', (code, signal) =>
      settle(code === 0 ? {} : { failure: 'other', detail: signal ?? `exit code ${code}` }),
    );
    const withProcess = (work: (pid: number) => void): void => {
      try {
        if (child.pid !== undefined) work(child.pid);
      } catch {
        // The process has already exited.
      }
    };
    withProcess((pid) => setPriority(pid, 0));
    return () => withProcess((pid) => process.kill(-pid, 'SIGKILL'));
  });
}
