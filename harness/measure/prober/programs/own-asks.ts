// Samplers for user-defined probes that are not HTTP requests: a TCP connection, or a command.
import { spawn } from 'node:child_process';
import { setPriority } from 'node:os';
import { ORDINARILY } from '../cluster/watch-process.ts';
import type { SeriesSetting } from '../series.ts';
import { describeFailure } from '../transport/exchange.ts';
import { type Ask, limited } from '../transport/limited.ts';
import { opener } from '../transport/target.ts';

/** A sample succeeds if the port accepts a connection. */
export function tcpAsk({ definition, tls }: Pick<SeriesSetting, 'definition' | 'tls'>): Ask {
  const open = opener(definition, tls);
  return limited(definition.timeoutMs, (settle) => {
    const socket = open();
    socket.once('connect', () => settle()).once('error', (error) => settle(describeFailure(error, socket)));
    return () => socket.destroy();
  });
}

/** A sample succeeds if the command exits with code 0. The output is not recorded, because it may contain secrets. */
export function commandAsk({ url, timeoutMs }: SeriesSetting['definition']): Ask {
  const [program, ...words] = [...ORDINARILY, 'sh', '-c', url.slice('exec:'.length)];
  return limited(timeoutMs, (settle) => {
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
