// An SSH transport through a local command (ProxyCommand in ssh_config(5)).
import { spawn } from 'node:child_process';
import { Duplex } from 'node:stream';
import { type SshTarget, expandSshTokens } from './target.ts';

const MAX_STDERR_LENGTH = 2000;

/** When the command fails, the stream fails with its exit code and standard error. */
export function runProxyCommand(target: SshTarget, command: string): Duplex {
  const child = spawn('/bin/sh', ['-c', `exec ${expandSshTokens(command, target)}`], { stdio: 'pipe' });
  const stream = new Duplex({
    allowHalfOpen: false,
    read: () => void child.stdout.resume(),
    // Write errors are ignored: the exit code of the command reports the failure.
    write: (chunk: Buffer, _encoding, done) => void child.stdin.write(chunk, () => done()),
    final: (done) => void child.stdin.end(() => done()),
    destroy: (error, done) => {
      child.kill();
      done(error);
    },
  });
  let stderrTail = '';
  child.stdin.on('error', () => undefined);
  child.stderr.on(
    'data',
    (chunk: Buffer) => (stderrTail = (stderrTail + chunk.toString('utf8')).slice(-MAX_STDERR_LENGTH)),
  );
  child.stdout.on('data', (chunk: Buffer) => {
    if (!stream.push(chunk)) child.stdout.pause();
  });
  child.once('error', (error) => stream.destroy(error));
  child.once('close', (code, signal) => {
    if (code === 0) {
      // Pending writes would keep the stream open.
      stream.once('end', () => stream.destroy());
      stream.push(null);
    } else
      stream.destroy(
        new Error(`ProxyCommand ended with ${code ?? signal ?? 'no exit code'}: ${stderrTail.trim()}`),
      );
  });
  return stream;
}
