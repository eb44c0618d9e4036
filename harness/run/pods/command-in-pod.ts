// Runs a holdfast command in the pod on a protected node, for clusters whose nodes this machine cannot reach. The command survives a lost
// connection: its output is stored in the pod, and is read whenever the API answers. Files have the same paths in the pod as on this
// machine.
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { shellQuote } from '../../hosts/host.ts';
import { tarEntries } from '../../lab/images/archive/tar-walk.ts';
import { linkLatestRun } from '../../record/run-folder.ts';
import { asError, EnvironmentError, HoldfastError, InterruptedError } from '../../util/errors.ts';
import { PodShell } from './pod-shell.ts';
import { type PodsRecord, writePodsRecord } from './records.ts';

/** The timeout for starting the command is short, because nothing has been changed yet and the user is waiting. */
const COMMAND_START_TIMEOUT_MS = 30_000;
const RUN_FOLDER_PATH_PATTERN = /^\d{8}-\d{6}-[0-9a-f]{4}(\/|$)/;

export interface PodCommand {
  /** The arguments that follow "holdfast" on the command line. */
  readonly words: readonly string[];
  /** Files to write in the pod before the command starts, by absolute path. */
  readonly files?: Readonly<Record<string, string | Buffer>>;
  readonly variables?: Readonly<Record<string, string>>;
  /** The absolute path of the folder to which the command writes reports. */
  readonly reports?: string | undefined;
  /** If this is aborted with an InterruptedError, the error's POSIX signal is sent to the command. */
  readonly signal?: AbortSignal;
  readonly stdout: (bytes: Buffer) => void;
  readonly stderr: (bytes: Buffer) => void;
}

/**
 * Runs the command, and downloads its reports as well as those of earlier commands whose connection was lost.
 * @returns the exit code of the command
 * @throws HoldfastError if the pod cannot be reached
 */
export async function runInPod(known: PodsRecord, command: PodCommand): Promise<number> {
  const reports = [...new Set([...known.reports, command.reports ?? []].flat())];
  if (reports.length > known.reports.length) writePodsRecord({ ...known, reports });
  const shell = new PodShell(known.choice);
  const job = `/tmp/holdfast-command-${randomBytes(6).toString('hex')}`;
  try {
    await shell.run(startCommandScript(job, command), COMMAND_START_TIMEOUT_MS).catch((cause: unknown) => {
      throw new EnvironmentError(`cannot run holdfast in its pod on ${known.cluster}`, {
        cause,
        hint: 'check with: kubectl --namespace holdfast-access get pods',
      });
    });
    const exitCode = await streamOutputUntilExit(shell, job, command).catch((cause: unknown) => {
      throw new HoldfastError(`lost the command that runs in the pod on ${known.cluster}`, {
        cause,
        hint: `if its pod still runs, it goes on and heals its faults; this brings its report back: holdfast status --cluster ${known.cluster}`,
      });
    });
    for (const folder of reports) await downloadChangedReports(shell, folder);
    return exitCode;
  } finally {
    shell.close();
  }
}

/**
 * Returns a shell script that writes the files and starts the command in the background. If the script is retried, it does not start the
 * command again.
 */
function startCommandScript(job: string, { words, files = {}, variables = {} }: PodCommand): string {
  const written = Object.entries(files).map(
    ([path, content]) => `mkdir -p ${shellQuote([dirname(path)])}
echo ${Buffer.from(content).toString('base64')} | base64 -d > ${shellQuote([path])}`,
  );
  const exported = Object.entries(variables).map(([name, value]) => `export ${name}=${shellQuote([value])}`);
  const wait = `holdfast "$@" & echo $! > ${job}/pid; wait $!; echo $? > ${job}/exit; mv ${job}/exit ${job}/code`;
  const here = shellQuote([process.cwd()]);
  return `[ ! -e ${job} ] || exit 0
umask 077
${[...written, ...exported].join('\n')}
mkdir -p ${here} ${job}
cd ${here}
touch ${job}/out ${job}/err
setsid ${shellQuote(['sh', '-c', wait, 'sh', ...words])} < /dev/null >> ${job}/out 2>> ${job}/err &
until [ -s ${job}/pid ]; do sleep 0.1; done`;
}

async function streamOutputUntilExit(
  shell: PodShell,
  job: string,
  { stdout, stderr, signal }: PodCommand,
): Promise<number> {
  let [outBytes, errBytes, isSignalled] = [0, 0, false];
  for (;;) {
    const reason = signal?.aborted && !isSignalled ? asError(signal.reason) : undefined;
    const name = reason instanceof InterruptedError ? reason.signal.replace('SIG', '') : undefined;
    // The script waits up to 2 s for new output, because every poll starts processes on the node that runs the probes.
    const answer = await shell.run(`cd ${job}
${name ? `[ -e code ] || kill -${name} $(cat pid) || true` : ''}
for look in 1 2 3 4; do
  [ ! -e code ] || break
  sleep 0.5
  [ "$(cat out err | wc -c)" -eq ${outBytes + errBytes} ] || break
done
cat code 2> /dev/null || echo
tail -c +${outBytes + 1} out | base64 -w 0; echo
tail -c +${errBytes + 1} err | base64 -w 0`);
    isSignalled ||= name !== undefined;
    const [code = '', ...streams] = answer.toString().split('\n');
    const [out = Buffer.alloc(0), err = Buffer.alloc(0)] = streams.map((one) => Buffer.from(one, 'base64'));
    stderr(err);
    stdout(out);
    outBytes += out.length;
    errBytes += err.length;
    if (code !== '') return Number(code);
  }
}

/**
 * Downloads the report files that have changed since the last download. Only files in run folders and the link `latest` are written,
 * whatever the pod sends.
 */
async function downloadChangedReports(shell: PodShell, reports: string): Promise<void> {
  const folder = shellQuote([reports]);
  const packed = await shell.run(`mkdir -p ${folder}
cd ${folder}
[ -e .brought ] || touch -d @0 .brought
touch -d '2 seconds ago' .bringing
find . -maxdepth 1 -name latest -print0 -o -name '[0-9]*' -exec find {} -type f -newer .brought -print0 ';' |
  tar --create --gzip --null --files-from - || [ $? = 1 ]`);
  for await (const { name, kind, target = '', content } of tarEntries(
    Readable.from([gunzipSync(packed)]),
    reports,
  )) {
    if (kind === 'file' && RUN_FOLDER_PATH_PATTERN.test(name)) {
      mkdirSync(dirname(join(reports, name)), { recursive: true });
      writeFileSync(join(reports, name), await buffer(content));
    } else if (name === 'latest' && RUN_FOLDER_PATH_PATTERN.test(target)) {
      mkdirSync(reports, { recursive: true });
      linkLatestRun(reports, target);
    }
  }
  await shell.run(`cd ${folder}; [ ! -e .bringing ] || mv .bringing .brought`);
}
