// holdfast exec: runs a command on a testbed host and passes on its input, output and exit code.
import { fstatSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import type { Command } from 'commander';
import { ANY_EXIT_CODE, type Host } from '../../hosts/host.ts';
import { resolveHostName } from '../../domain/topology/host-names.ts';
import { findTestbeds, pickCluster } from '../../run/testbeds/find.ts';
import { HoldfastError, InterruptedError } from '../../util/errors.ts';
import { CLUSTER_FLAG, CLUSTER_FLAG_HELP } from '../flags/options.ts';
import { createNotePrinter } from '../terminal/outputs.ts';

/** The longest timeout that Node.js supports, so that a command can run for as long as the user wants. */
const UNLIMITED_TIMEOUT_MS = 2 ** 31 - 1;
const STDIN_HINT_DELAY_MS = 3000;

interface ExecFlags {
  readonly cluster?: string;
  readonly quiet?: boolean;
}

const EXEC_HELP = `
Piped or redirected input is read to its end before the command starts. The exit code is that of the command.

Examples:
  holdfast exec master1 -- kubectl get nodes
  holdfast exec etcd01 -- journalctl -u etcd -n 50
  holdfast exec observer -- curl -sk https://10.10.102.21:6443/healthz
  holdfast exec master1 -- kubectl apply -f - < manifest.yaml`;

export function defineCommand(command: Command): void {
  command
    .argument('<host>', 'host name, alias (master1, node2, etcd01), address, or observer')
    .argument('<argv...>', 'command to run, after --')
    .option(CLUSTER_FLAG, CLUSTER_FLAG_HELP)
    .addHelpText('after', EXEC_HELP)
    .action(async (typed: string, argv: readonly string[], { cluster, quiet }: ExecFlags) => {
      const testbed = await pickCluster(await findTestbeds(createNotePrinter(quiet)), cluster).attach();
      const host = testbed.host(resolveHostName(testbed.descriptor.topology, typed));
      process.exitCode = isInputPiped()
        ? await execWithInput(host, argv, await readStdin())
        : await execStreaming(host, argv);
    });
}

/** Whether stdin is a pipe, a file or a socket. Terminals and /dev/null are character devices, so they do not count. */
function isInputPiped(): boolean {
  try {
    const stat = fstatSync(0);
    return stat.isFIFO() || stat.isFile() || stat.isSocket();
  } catch {
    return false;
  }
}

async function readStdin(): Promise<Buffer> {
  // Without this note, a pipe that is never closed looks like a hanging command.
  const note = setTimeout(() => {
    process.stderr.write(
      'holdfast: waiting for the end of stdin; add </dev/null if the command needs no input\n',
    );
  }, STDIN_HINT_DELAY_MS);
  try {
    return await buffer(process.stdin);
  } finally {
    clearTimeout(note);
  }
}

export interface OutputStreams {
  readonly stdout: NodeJS.WritableStream;
  readonly stderr: NodeJS.WritableStream;
}

/**
 * Runs a command with the given input, and prints its output after it has ended.
 * @returns the command's exit code
 */
export async function execWithInput(
  host: Host,
  argv: readonly string[],
  stdin: Buffer,
  outputs: OutputStreams = process,
): Promise<number> {
  const options = { stdin, timeoutMs: UNLIMITED_TIMEOUT_MS, acceptExitCodes: ANY_EXIT_CODE };
  const { exitCode, stdout, stderr } = await host.run(argv, options);
  outputs.stdout.write(stdout);
  outputs.stderr.write(stderr);
  return exitCode;
}

/**
 * Runs a command and prints its lines as they arrive. Ctrl-C also ends the command on the host.
 * @returns the command's exit code
 * @throws HoldfastError if the command ended without an exit code
 * @throws InterruptedError after Ctrl-C
 */
export async function execStreaming(
  host: Host,
  argv: readonly string[],
  outputs: OutputStreams = process,
): Promise<number> {
  const stream = await host.stream(argv);
  let interrupted: InterruptedError | undefined;
  const close = (signal: 'SIGINT' | 'SIGTERM'): void => {
    interrupted = new InterruptedError(signal);
    void stream.close();
  };
  process.once('SIGINT', close).once('SIGTERM', close);
  try {
    for await (const line of stream.lines) outputs.stdout.write(`${line}\n`);
    const { exitCode, stderr, reason } = await stream.done;
    outputs.stderr.write(stderr);
    if (exitCode !== undefined) return exitCode;
    throw (
      interrupted ?? new HoldfastError(`${host.name}: ${reason ?? 'the command ended without an exit code'}`)
    );
  } finally {
    process.off('SIGINT', close).off('SIGTERM', close);
  }
}
