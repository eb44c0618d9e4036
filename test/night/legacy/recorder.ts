// Hosts that record the actions of the installation, but not those of the tests.
import type {
  Host,
  HostStream,
  RunOptions,
  RunResult,
  StreamOptions,
  UploadOptions,
} from '../../../harness/hosts/host.ts';
import type { Testbed } from '../../../harness/hosts/provider.ts';

export interface Recorded {
  /** The shell script, or "write <path>". */
  readonly action: string;
  readonly exitCode: number | undefined;
}

/** Called after each command. */
type Afterwards = (host: string, action: string) => Promise<void>;

export class RecordedHost implements Host {
  readonly log: Recorded[] = [];
  readonly #host: Host;
  readonly #afterwards: Afterwards;

  constructor(host: Host, afterwards: Afterwards) {
    this.#host = host;
    this.#afterwards = afterwards;
  }

  get name(): string {
    return this.#host.name;
  }

  get address(): string {
    return this.#host.address;
  }

  async run(argv: readonly string[], options?: RunOptions): Promise<RunResult> {
    const entry = this.#begin(argv);
    const result = await this.#host.run(argv, options);
    entry.exitCode = result.exitCode;
    await this.#afterwards(this.name, entry.action);
    return result;
  }

  async stream(argv: readonly string[], options?: StreamOptions): Promise<HostStream> {
    const entry = this.#begin(argv);
    const stream = await this.#host.stream(argv, options);
    const done = stream.done.then(async (end) => {
      entry.exitCode = end.exitCode;
      await this.#afterwards(this.name, entry.action);
      return end;
    });
    return { ...stream, done };
  }

  async upload(path: string, content: string | Buffer, options?: UploadOptions): Promise<void> {
    this.log.push({ action: `write ${path}`, exitCode: 0 });
    await this.#host.upload(path, content, options);
  }

  download(path: string): ReturnType<Host['download']> {
    return this.#host.download(path);
  }

  dial(address: string, port: number): ReturnType<Host['dial']> {
    return this.#host.dial(address, port);
  }

  #begin(argv: readonly string[]): { action: string; exitCode: number | undefined } {
    const entry = { action: actionOf(argv), exitCode: undefined };
    if (!isCrashWatch(argv)) this.log.push(entry);
    return entry;
  }
}

/** While kubeadm runs, holdfast looks whether kubelet and the apiserver do (harness/lab/build/crash-monitor.ts). */
function isCrashWatch(argv: readonly string[]): boolean {
  return /NRestarts|CreatePodSandbox|_kube-apiserver-/.test(argv.join(' '));
}

/** Removes what the harness adds to a planned command. */
function actionOf(argv: readonly string[]): string {
  const [program, option, script = '', , ...rest] = argv;
  if (program === 'bash' && option === '-ec') return script.replace('exec 2>&1\n', '');
  if (program === 'bash' && option === '-c') return `unless ${script}`;
  if (script.startsWith('test "$(stat')) return `there? ${rest[0] ?? ''}`;
  if (script.includes('.part')) return `bring ${rest[0] ?? ''}`;
  return argv.join(' ');
}

export function recordedLab(
  lab: Testbed,
  afterwards: Afterwards,
): { lab: Testbed; hosts: readonly RecordedHost[] } {
  const hosts = lab.hosts.map((host) => new RecordedHost(host, afterwards));
  const host = (name: string): Host => hosts.find((one) => one.name === name) ?? lab.host(name);
  return { lab: { ...lab, hosts, host }, hosts };
}
