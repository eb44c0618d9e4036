// Finds the running Docker Engine, or installs and starts it. An engine that holdfast started is stopped after its last use.
import { accessSync, constants, existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { releaseLease, takeLease, withLock } from '../../../hosts/leases.ts';
import { hasProgram, runLocal } from '../../../hosts/local.ts';
import { stateDirectory } from '../../../hosts/state-directory.ts';
import { asError, EnvironmentError } from '../../../util/errors.ts';
import type { ProgressListener } from '../../../util/progress.ts';
import { proxyEnvVariables } from '../../../util/proxy.ts';
import { waitFor } from '../../../util/wait.ts';
import { ALL_LABS_FILTER } from '../containers/labels.ts';
import { currentDockerContext, type DockerContext } from './docker-context.ts';
import {
  engineStateFolder,
  type DockerdEnvironment,
  hasStartedDockerd,
  startDockerd,
  stopDockerd,
} from './engine-daemon.ts';

interface EnsureEngineOptions {
  readonly progress: ProgressListener;
  readonly signal?: AbortSignal;
}

const INSTALL_DOCKER_HINT = 'as root: apt-get install docker.io && systemctl start docker (or run dockerd)';
export const FORWARD_SOCKET_HINT =
  'forward its socket (ssh -N -L /tmp/docker.sock:/var/run/docker.sock <machine>), and set DOCKER_HOST=unix:///tmp/docker.sock';
const SOCKET_SCHEME = 'unix://';
const DEFAULT_DOCKER_SOCKET = '/var/run/docker.sock';
const ENGINE_TASK_NAME = 'Docker Engine';
const LOCK_TIMEOUT_MS = 600_000;
const PING_TIMEOUT_MS = 10_000;
const APT_TIMEOUT_MS = 600_000;
const SYSTEMD_START_TIMEOUT_MS = 60_000;

function localDockerdEnvironment(): DockerdEnvironment {
  return { stateDirectory: stateDirectory(), find: findEngine, commandPrefix: [], daemonArguments: [] };
}

/**
 * Returns a client for the running Docker Engine, at DOCKER_HOST, in the current Docker context, or at one of the usual sockets. Returns
 * undefined if no engine responds.
 */
export async function findEngine(signal?: AbortSignal): Promise<Docker | undefined> {
  try {
    const context = currentDockerContext();
    if (context) return await enterContext(context, signal);
    // DOCKER_HOST is pinged first, because testcontainers would silently fall back to a local engine if it does not respond.
    if (process.env.DOCKER_HOST) await connectAndPing({}, signal);
    const usual =
      usesDefaultSocket() &&
      (await connectAndPing({ socketPath: DEFAULT_DOCKER_SOCKET }, signal).catch(() => false as const));
    if (usual) return usual;
    // testcontainers searches the other socket locations. It is the last resort, because it takes a second to load and to query the engine.
    const { getContainerRuntimeClient } = await import('testcontainers');
    const docker = (await getContainerRuntimeClient()).container.dockerode;
    // testcontainers caches the client, so the ping checks that the engine has not stopped in the meantime.
    await docker.ping();
    return docker;
  } catch {
    return undefined;
  }
}

async function enterContext({ host }: DockerContext, signal?: AbortSignal): Promise<Docker | undefined> {
  if (!host?.startsWith(SOCKET_SCHEME)) return undefined;
  const docker = await connectAndPing({ socketPath: host.slice(SOCKET_SCHEME.length) }, signal);
  // testcontainers ignores contexts. The variable also keeps a run on its engine if the user switches to another context meanwhile.
  process.env.DOCKER_HOST = host;
  return docker;
}

/** Whether an engine that does not respond would run on this machine's kernel. */
export function expectsLocalEngine(): boolean {
  return process.platform === 'linux' && !hasChosenEngine();
}

function hasChosenEngine(): boolean {
  return Boolean(process.env.DOCKER_HOST) || currentDockerContext() !== undefined;
}

/** Whether testcontainers would try the default socket first. */
function usesDefaultSocket(): boolean {
  return !process.env.DOCKER_HOST && !existsSync(join(homedir(), '.testcontainers.properties'));
}

async function connectAndPing(place: Docker.DockerOptions, signal?: AbortSignal): Promise<Docker> {
  const { default: Client } = await import('dockerode');
  const abortSignal = AbortSignal.any([AbortSignal.timeout(PING_TIMEOUT_MS), ...(signal ? [signal] : [])]);
  const client = new Client(place);
  // dockerode's type declarations lack the option `abortSignal`.
  const ping: (options: { readonly abortSignal: AbortSignal }) => Promise<unknown> = client.ping.bind(client);
  await ping({ abortSignal });
  return client;
}

/**
 * Returns the running engine. On Debian and Ubuntu, root can also install and start one. The caller holds a lease until
 * `releaseEngine` or the end of its process. @throws EnvironmentError with instructions for the user
 */
export async function ensureEngine(
  options: EnsureEngineOptions,
  machine = localDockerdEnvironment(),
): Promise<Docker> {
  const startedAt = performance.now();
  options.progress.started(ENGINE_TASK_NAME);
  try {
    const docker = await withLock(engineStateFolder(machine), LOCK_TIMEOUT_MS, async () => {
      await takeLease(leaseFolder(machine));
      return (await machine.find(options.signal)) ?? (await installAndStartEngine(options, machine));
    });
    options.progress.finished(ENGINE_TASK_NAME, performance.now() - startedAt);
    return docker;
  } catch (thrown) {
    options.progress.failed(ENGINE_TASK_NAME, performance.now() - startedAt, asError(thrown));
    throw thrown;
  }
}

/**
 * Returns whether a Docker Engine that holdfast started has died, for example in a reboot. The labs of that engine are still on the disk.
 */
export async function hasEngineDied(machine = localDockerdEnvironment()): Promise<boolean> {
  return usesOwnDaemon(machine) && !(await machine.find());
}

/** With DOCKER_HOST or a context, holdfast talks to another engine, even if it has started a local dockerd earlier. */
function usesOwnDaemon(machine: DockerdEnvironment): boolean {
  return !hasChosenEngine() && hasStartedDockerd(machine);
}

/**
 * Releases this process's lease on the Docker Engine. After the last lease, an engine that holdfast started is stopped, unless it has
 * containers or a lab's network.
 * @returns whether the engine was stopped
 */
export async function releaseEngine(machine = localDockerdEnvironment()): Promise<boolean> {
  if (!existsSync(engineStateFolder(machine))) return false;
  return withLock(engineStateFolder(machine), LOCK_TIMEOUT_MS, async () => {
    const holders = await releaseLease(leaseFolder(machine));
    if (holders.length > 0 || !usesOwnDaemon(machine)) return false;
    return (await isEngineInUse(machine)) ? false : stopDockerd(machine);
  });
}

/**
 * A lab's network counts as use: an interrupted removal can leave only the network, and `holdfast down` finds it only while the engine
 * runs.
 */
async function isEngineInUse(machine: DockerdEnvironment): Promise<boolean> {
  try {
    const docker = await machine.find();
    if (!docker) return false;
    if ((await docker.listContainers({ all: true })).length > 0) return true;
    return (await docker.listNetworks({ filters: ALL_LABS_FILTER })).length > 0;
  } catch (thrown) {
    // The requests may have failed because the Docker Engine has died in the meantime. A dead engine is not in use.
    if (await machine.find()) throw thrown;
    return false;
  }
}

async function installAndStartEngine(
  options: EnsureEngineOptions,
  machine: DockerdEnvironment,
): Promise<Docker> {
  options.signal?.throwIfAborted();
  const error = await whyEngineCannotStart();
  if (error) throw error;
  if (!(await isDockerInstalled())) await installDocker(options);
  if (await isInitSystemd()) {
    await runLocal(['systemctl', 'start', 'docker'], { timeoutMs: SYSTEMD_START_TIMEOUT_MS });
  } else {
    await startDockerd(machine, options.signal);
  }
  return waitFor('the Docker Engine', { timeoutMs: SYSTEMD_START_TIMEOUT_MS }, async () => {
    const docker = await machine.find();
    return docker ? { done: docker } : { missing: 'no answer' };
  });
}

/** Call this when no Docker Engine responds. Returns the reason why holdfast cannot start an engine, or undefined if it can. */
export async function whyEngineCannotStart(): Promise<EnvironmentError | undefined> {
  if (!expectsLocalEngine()) return noEngineError();
  if (process.getuid?.() !== 0) return withoutRootError();
  const release = await readFile('/etc/os-release', 'utf8').catch(() => '');
  if (/^ID(_LIKE)?=.*(debian|ubuntu)/m.test(release) || (await isDockerInstalled())) return undefined;
  return new EnvironmentError(
    'no Docker Engine is running, and holdfast can install one only on Debian and Ubuntu',
    { hint: 'install the Docker Engine with the package manager of your distribution, then start it' },
  );
}

async function isDockerInstalled(): Promise<boolean> {
  return (await Promise.all(['dockerd', 'iptables', 'ip'].map(hasProgram))).every(Boolean);
}

function withoutRootError(): EnvironmentError {
  try {
    accessSync(DEFAULT_DOCKER_SOCKET, constants.W_OK);
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'EACCES') {
      return new EnvironmentError(`no permission to use the Docker Engine at ${DEFAULT_DOCKER_SOCKET}`, {
        hint: 'as root: usermod -aG docker <user>, then log in again',
      });
    }
  }
  return new EnvironmentError('no Docker Engine is running, and only root can start one', {
    hint: INSTALL_DOCKER_HINT,
  });
}

export function noEngineError(): EnvironmentError {
  const context = currentDockerContext();
  if (context) return contextError(context);
  const hint =
    process.platform === 'linux' ? INSTALL_DOCKER_HINT : 'start Docker Desktop, Colima or OrbStack';
  const named = process.env.DOCKER_HOST;
  return named
    ? new EnvironmentError(`the Docker Engine at DOCKER_HOST=${named} does not respond`, {
        hint: 'correct DOCKER_HOST, or unset it to use the local engine',
      })
    : new EnvironmentError('no Docker Engine is running', { hint });
}

function contextError({ name, host }: DockerContext): EnvironmentError {
  const chooseAnother = 'choose another context with docker context use';
  if (host === undefined)
    return new EnvironmentError(`the Docker context ${name} does not exist`, { hint: chooseAnother });
  const engine = `the engine of the Docker context ${name} (${host})`;
  return host.startsWith(SOCKET_SCHEME)
    ? new EnvironmentError(`${engine} does not respond`, { hint: `start it, or ${chooseAnother}` })
    : new EnvironmentError(`${engine} has no socket on this machine`, { hint: FORWARD_SOCKET_HINT });
}

async function installDocker({ progress, signal }: EnsureEngineOptions): Promise<void> {
  // apt-get ignores the abort signal, because killing it would leave the machine half-configured.
  const apt = (...words: readonly string[]): Promise<unknown> =>
    runLocal(['apt-get', '-q', '-y', ...words], {
      timeoutMs: APT_TIMEOUT_MS,
      // Without systemd, runlevel 1 prevents invoke-rc.d from starting a daemon that would never be stopped.
      env: { ...proxyEnvVariables(), DEBIAN_FRONTEND: 'noninteractive', RUNLEVEL: '1' },
      onLine: (line) => {
        progress.output(ENGINE_TASK_NAME, line);
      },
    });
  const packages = [
    'install',
    '--no-install-recommends',
    'docker.io',
    'iptables',
    'iproute2',
    'e2fsprogs',
    'mount',
  ];
  try {
    // The first attempt fails if the package lists are missing or outdated.
    await apt(...packages);
  } catch {
    signal?.throwIfAborted();
    await apt('update');
    await apt(...packages).catch((thrown: unknown) => {
      throw new EnvironmentError('the Docker Engine could not be installed', {
        cause: thrown,
        hint: INSTALL_DOCKER_HINT,
      });
    });
  }
  signal?.throwIfAborted();
}

async function isInitSystemd(): Promise<boolean> {
  return (await readFile('/proc/1/comm', 'utf8')).trim() === 'systemd';
}

function leaseFolder(machine: DockerdEnvironment): string {
  return join(engineStateFolder(machine), 'leases');
}
