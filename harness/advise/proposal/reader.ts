// Runs Ansible and Vagrant on a copy of the repository, in a container that has no network and nothing else of this machine.
import { Readable } from 'node:stream';
import type Docker from 'dockerode';
import { pack } from 'tar-stream';
import { DockerExecHost } from '../../hosts/docker/docker-exec.ts';
import { ANY_EXIT_CODE, type Host } from '../../hosts/host.ts';
import { UsageError } from '../../util/errors.ts';
import type { SourceTree } from './source-tree.ts';

export const FOLDER_IN_READER = '/work/repository';
/** No lab has room for more. */
export const MAX_HOSTS = 200;
const TIME_LIMIT_S = 20;
/** The container ends by itself if holdfast is killed. */
const LIFETIME_S = 90;
const KILLED = 137;

export interface ReaderRequest {
  readonly folder: string;
  readonly argv: readonly string[];
  readonly stdin?: string;
  /** What the program reads, for the message if it does not end. */
  readonly subject: string;
}

export interface ReaderAnswer {
  /** The program's output, or undefined if it has failed. */
  readonly value: unknown;
  readonly errors: string;
  /** The files of the repository that the program, or any child of it, has read. */
  readonly files: readonly string[];
}

/** @throws UsageError if the program does not end in time, or needs too much memory */
export type Reader = (request: ReaderRequest) => Promise<ReaderAnswer>;

export function tooManyHostsError(path: string): UsageError {
  return new UsageError(`${path}: found more than ${MAX_HOSTS} hosts, expected those of a small lab`, {
    hint: 'save the control plane, its balancers and a few workers in a file of their own, and name it with --inventory',
  });
}

/** Text arrives as UTF-8 with LF, however it was saved. Other files arrive empty. */
function archiveOf(tree: SourceTree): Readable {
  const archive = pack();
  for (const name of tree.allPaths) {
    const { isExecutable, link: linkname } = tree.entry(name);
    if (linkname === undefined)
      archive.entry({ name, mode: isExecutable ? 0o755 : 0o644 }, tree.text(name) ?? '');
    else archive.entry({ name, type: 'symlink', linkname });
  }
  archive.finalize();
  return Readable.from(archive as AsyncIterable<Buffer>, { objectMode: false });
}

async function ask(
  host: Host,
  { folder, argv, stdin = '', subject }: ReaderRequest,
  signal: AbortSignal,
): Promise<ReaderAnswer> {
  const script = `find ${FOLDER_IN_READER} -type f -exec touch -a -d @0 {} +; cd "${FOLDER_IN_READER}/$1"; shift
timeout --signal KILL ${TIME_LIMIT_S} "$@" > /work/answer 2> /work/errors; code=$?
[ $code != 0 ] || head -c 50M /work/answer; echo; find ${FOLDER_IN_READER} -type f -newerat @1 -printf '%P\\n'
tail -n 1 /work/errors | cut -c 1-300 >&2; exit $code`;
  const { exitCode, stdout, stderr } = await host.run(['sh', '-c', script, 'sh', folder, ...argv], {
    stdin,
    signal,
    acceptExitCodes: ANY_EXIT_CODE,
    timeoutMs: LIFETIME_S * 1000,
  });
  if (exitCode === KILLED)
    throw new UsageError(`${subject} did not end within ${TIME_LIMIT_S} s and 1 GiB of memory`, {
      hint: 'correct its loop or its wait, or write lab.yaml yourself (docs/provision.md)',
    });
  const [answer = '', ...files] = stdout.split('\n');
  return {
    value: answer === '' ? undefined : JSON.parse(answer),
    errors: stderr.trim(),
    files: files.filter(Boolean),
  };
}

export async function withReader<T>(
  {
    docker,
    image,
    signal,
  }: { readonly docker: Docker; readonly image: string; readonly signal: AbortSignal },
  tree: SourceTree,
  work: (reader: Reader) => Promise<T>,
): Promise<T> {
  const container = await docker.createContainer({
    Image: image,
    Cmd: ['sleep', String(LIFETIME_S)],
    HostConfig: {
      AutoRemove: true,
      NetworkMode: 'none',
      CapDrop: ['ALL'],
      SecurityOpt: ['no-new-privileges'],
      Memory: 2 ** 30,
      PidsLimit: 200,
      // The times of access tell which files a program has read.
      Tmpfs: { '/work': 'exec,strictatime,uid=1000,mode=755' },
    },
  });
  try {
    await container.start();
    const host = new DockerExecHost({ docker, name: 'reader', address: '', container: container.id });
    const script = `mkdir ${FOLDER_IN_READER} && tar -x -C ${FOLDER_IN_READER}`;
    await host.run(['sh', '-c', script], { stdin: archiveOf(tree) });
    return await work((request) => ask(host, request, signal));
  } finally {
    await container.remove({ force: true }).catch(() => undefined);
  }
}
