// A host that is a Docker container. Commands run through `docker exec` and the shells that it has opened, so they do not depend on the lab
// network.
import { type Duplex, PassThrough } from 'node:stream';
import type Docker from 'dockerode';
import { asError } from '../../util/errors.ts';
import { httpStatusOfError } from '../../util/http-status.ts';
import { sleepFor, waitFor, withTimeoutSignal } from '../../util/wait.ts';
import { shellQuote } from '../host.ts';
import { SessionHost } from '../session-host.ts';
import type { CommandSession, SessionEnd, SessionRequest } from '../session.ts';
import { ShellPool } from './shell-pool.ts';
import { Tunnel, TUNNEL_ARGV } from './tunnel.ts';

export interface DockerExecHostOptions {
  readonly docker: Docker;
  readonly name: string;
  readonly address: string;
  readonly container: string;
}

const TUNNEL_OPEN_TIMEOUT_MS = 15_000;

/** Exit codes that may mean that the container was stopped: the command got SIGKILL (137), or never started (126 or no code). */
const EXIT_CODES_AFTER_STOP: readonly (number | null)[] = [null, 126, 137];
const CONTAINER_STOP_CHECKS = 10;
const STOP_CHECK_INTERVAL_MS = 50;

export class DockerExecHost extends SessionHost {
  readonly #docker: Docker;
  readonly #container: string;
  readonly #shells = new ShellPool((request) => this.#exec(request));
  #tunnel: Promise<Tunnel> | undefined;

  constructor(options: DockerExecHostOptions) {
    super(options.name, options.address);
    this.#docker = options.docker;
    this.#container = options.container;
  }

  async dial(address: string, port: number): Promise<Duplex> {
    const startedAt = performance.now();
    try {
      const tunnel = await (this.#tunnel ??= this.#openTunnel());
      return await tunnel.dial(address, port);
    } catch (thrown) {
      const reason = `connection to ${address}:${port} failed: ${hostStateFromEngineError(asError(thrown)) ?? asError(thrown).message}`;
      // The error shows a socat command, with which the user can try the same connection.
      throw this.failure(['socat', '-', `TCP:${address}:${port}`], startedAt, { reason });
    }
  }

  #openTunnel(): Promise<Tunnel> {
    const forget = (): void => {
      if (this.#tunnel === opened) this.#tunnel = undefined;
    };
    const opened = withTimeoutSignal(TUNNEL_OPEN_TIMEOUT_MS, undefined, (signal) =>
      this.openSession({ argv: TUNNEL_ARGV, stdin: true, signal }),
    ).then((session) => new Tunnel(session, forget));
    opened.catch(forget);
    return opened;
  }

  protected override openSession(request: SessionRequest): Promise<CommandSession> {
    return this.#shells.start(request);
  }

  async #exec(request: SessionRequest): Promise<CommandSession> {
    const container = this.#docker.getContainer(this.#container);
    const abort = request.signal && { abortSignal: request.signal };
    const openedAtMs = Date.now();
    const exec = await container.exec({
      Cmd: [...request.argv],
      Env: request.tag === undefined ? [] : [request.tag],
      AttachStdin: request.stdin,
      AttachStdout: true,
      AttachStderr: true,
      ...abort,
    });
    const connection = await exec.start({ hijack: true, stdin: request.stdin, ...abort });
    const stdout = new PassThrough();
    const stderr = new PassThrough();
    this.#docker.modem.demuxStream(connection, stdout, stderr);
    const ended = waitForConnectionEnd(connection).then(async (connectionError) => {
      stdout.end();
      stderr.end();
      return readExecResult(container, exec, openedAtMs, connectionError);
    });
    return {
      stdin: connection,
      stdout,
      stderr,
      ended,
      disconnect: () => connection.destroy(),
    };
  }

  protected override pasteable(argv: readonly string[], stdin: boolean): string {
    return shellQuote(['docker', 'exec', ...(stdin ? ['-i'] : []), this.#container, ...argv]);
  }

  protected override describeOpenError(error: Error): string {
    return hostStateFromEngineError(error) ?? `not started: ${error.message}`;
  }
}

/** Describes the state of the host if that state made the Docker Engine refuse a command. Returns undefined for other errors. */
function hostStateFromEngineError(error: Error): string | undefined {
  const status = httpStatusOfError(error);
  if (status === 404) return 'host does not exist';
  if (status !== 409) return undefined;
  const { message } = error;
  return message.includes('paused') && !message.includes('is not running')
    ? 'host paused'
    : 'host powered off';
}

function waitForConnectionEnd(connection: Duplex): Promise<Error | undefined> {
  return new Promise((resolve) => {
    connection.once('end', () => resolve(undefined));
    connection.once('close', () => resolve(undefined));
    // A command that does not read all its stdin resets the connection. Its exit code is still valid, so this is not a failure.
    connection.on('error', resolve);
  });
}

async function readExecResult(
  container: Docker.Container,
  exec: Docker.Exec,
  openedAtMs: number,
  connectionError: Error | undefined,
): Promise<SessionEnd> {
  const cause = connectionError && { cause: connectionError };
  try {
    // The Docker Engine closes the stream shortly before it records the exit code.
    const exitCode = await waitFor('exit code', { timeoutMs: 3000, intervalMs: 20 }, async () => {
      const info = await exec.inspect();
      return info.Running ? { missing: 'the command still runs' } : { done: info.ExitCode };
    });
    if (EXIT_CODES_AFTER_STOP.includes(exitCode)) {
      const stopped = await containerStopReason(container, openedAtMs);
      if (stopped !== undefined) return { reason: stopped, ...cause };
    }
    return exitCode === null ? { reason: 'ended without an exit code', ...cause } : { exitCode };
  } catch (thrown) {
    const stopped = await containerStopReason(container, openedAtMs).catch(
      (again: unknown) => asError(again).message,
    );
    return { reason: stopped ?? 'connection lost; the command may still be running', cause: asError(thrown) };
  }
}

/**
 * Returns "host powered off" if the container has stopped or restarted since the command began, and undefined if it kept running. Polls,
 * because the Docker Engine records the end of a container some milliseconds after the end of its commands.
 */
async function containerStopReason(
  container: Docker.Container,
  openedAtMs: number,
): Promise<string | undefined> {
  for (let check = 1; check <= CONTAINER_STOP_CHECKS; check += 1) {
    const { State: state } = await container.inspect();
    // A start time later than the start of the command means that the container has restarted.
    if (!state.Running || Date.parse(state.StartedAt) > openedAtMs) return 'host powered off';
    if (check < CONTAINER_STOP_CHECKS) await sleepFor(STOP_CHECK_INTERVAL_MS);
  }
  return undefined;
}
