// A machine whose power can be cut anywhere: User-mode Linux, a kernel that runs as an ordinary process. It has its own memory and disk,
// and the programs of this machine, read-only. What it has not written to its disk when the process is killed is lost.
import { spawn } from 'node:child_process';
import { closeSync, openSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasProgram, runLocal } from '../../../harness/hosts/local.ts';
import { EnvironmentError } from '../../../harness/util/errors.ts';
import { signalProcess } from '../../../harness/util/processes/own-process.ts';
import { withTimeout } from '../../../harness/util/wait.ts';

/** From Debian's package user-mode-linux. */
const KERNEL = 'linux.uml';

/** Where the machine mounts its disk. */
export const DISK = '/mnt';

/**
 * Formats the disk.
 * @param content a folder with its files
 * @throws EnvironmentError if this machine has no such kernel
 */
export async function makeDisk(folder: string, sizeMiB = 64, content?: string): Promise<void> {
  if (!(await hasProgram(KERNEL))) {
    throw new EnvironmentError(`${KERNEL} is missing`, { hint: 'apt-get install user-mode-linux' });
  }
  const disk = join(folder, 'disk');
  closeSync(openSync(disk, 'w'));
  truncateSync(disk, sizeMiB * 1024 * 1024);
  await runLocal(['mkfs.ext4', '-q', ...(content === undefined ? [] : ['-d', content]), disk], {
    timeoutMs: 600_000,
  });
}

/**
 * Switches the machine on, runs a script, and cuts the power when it has ended.
 * @param folder with the disk; programs in it take precedence
 * @returns the output of the script
 */
export async function runUntilPowerCut(
  folder: string,
  script: string,
  { memoryMiB = 256, timeoutMs = 300_000 } = {},
): Promise<string> {
  const [init, body] = [join(folder, 'init'), join(folder, 'body')];
  writeFileSync(body, script);
  const text = `#!/bin/sh
mount -t proc proc /proc
mount /dev/ubda ${DISK}
mkdir -p ${DISK}/run
mount -t tmpfs tmpfs ${DISK}/run
export PATH=${folder}:/usr/sbin:/usr/bin:/sbin:/bin
echo BEGIN
sh -eu ${body} 2>&1
echo "END $?"
sleep 1000
`;
  writeFileSync(init, text, { mode: 0o755 });
  const words = [`ubd0=${join(folder, 'disk')}`, `mem=${memoryMiB}M`, 'root=/dev/root', 'rootfstype=hostfs'];
  const console = ['con=null', 'con0=null,fd:1', 'ssl=null', 'loglevel=1'];
  // In a process group of its own, because each process of the machine is one of this machine too.
  const machine = spawn(KERNEL, [...words, ...console, `init=${init}`], {
    detached: true,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const closed = new Promise<void>((resolve) => machine.on('close', () => resolve()));
  let output = '';
  try {
    const ended = new Promise<void>((resolve, reject) => {
      machine.on('error', reject);
      machine.on('close', () => reject(new Error(`the machine ended: ${output}`)));
      machine.stdout.on('data', (data: Buffer) => {
        output += data.toString();
        if (/^END \d+/m.test(output)) resolve();
      });
    });
    await withTimeout('the machine', timeoutMs, ended);
  } finally {
    if (machine.pid !== undefined) signalProcess(-machine.pid, 'SIGKILL');
  }
  await closed;
  const [, result = '', exitCode] = /^BEGIN\r?\n([^]*)^END (\d+)/m.exec(output) ?? [];
  if (exitCode !== '0') throw new Error(`exit code ${exitCode}: ${result}`);
  return result.replaceAll('\r', '').trim();
}
