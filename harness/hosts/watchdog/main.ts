// The watchdog process restores hosts at the due time, unless its order file is deleted first. It depends only on Node.js and on the Docker
// Engine API or the user's power commands, because holdfast may have died by then.
import { exec } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import type { WatchdogOrder } from './detached-watchdog.ts';

const POLL_INTERVAL_MS = 250;
/** How often the watchdog checks whether the testbed still exists. */
const LAB_CHECK_INTERVAL_MS = 10_000;
/** A failed restore is retried, because the Docker Engine may still be starting. */
const RETRY_INTERVAL_MS = 2_000;
const RESTORE_TIMEOUT_MS = 600_000;
const ENGINE_TIMEOUT_MS = 20_000;
const COMMAND_TIMEOUT_MS = 60_000;

const [, , path = ''] = process.argv;
const { switches, dueNs } = JSON.parse(readFileSync(path, 'utf8')) as WatchdogOrder;
// Ctrl-C is meant for the harness, not for the watchdog.
for (const signal of ['SIGINT', 'SIGHUP', 'SIGPIPE'] as const) process.on(signal, () => undefined);
process.stdout.on('error', () => undefined);
process.stdout.write('armed\n');

if (await waitUntilDue()) await restoreAllHosts();
rmSync(path, { force: true });
rmSync(process.argv[1] ?? '', { force: true });

/** Waits until the due time and returns true. Returns false earlier if the watchdog is disarmed or the hosts no longer exist. */
async function waitUntilDue(): Promise<boolean> {
  let nextLabCheckMs = Number(process.hrtime.bigint()) / 1e6 + LAB_CHECK_INTERVAL_MS;
  while (existsSync(path)) {
    const nowMs = Number(process.hrtime.bigint()) / 1e6;
    const leftMs = Number(BigInt(dueNs)) / 1e6 - nowMs;
    if (leftMs <= 0) return true;
    if (nowMs >= nextLabCheckMs) {
      nextLabCheckMs = nowMs + LAB_CHECK_INTERVAL_MS;
      if (await isLabGone()) return false;
    }
    await sleep(Math.min(POLL_INTERVAL_MS, leftMs));
  }
  return false;
}

async function restoreAllHosts(): Promise<void> {
  const lastTryMs = performance.now() + RESTORE_TIMEOUT_MS;
  let left = switches.kind === 'engine' ? switches.containers : switches.lines;
  const restore = switches.kind === 'engine' ? startContainer : runPowerCommand;
  while (left.length > 0 && performance.now() < lastTryMs && existsSync(path)) {
    const tried = await Promise.all(
      left.map(async (one) => ((await restore(one).catch(() => false)) ? [] : [one])),
    );
    left = tried.flat();
    if (left.length > 0) await sleep(RETRY_INTERVAL_MS);
  }
}

/** Returns whether all containers have been removed. Returns false if the Docker Engine does not respond. */
async function isLabGone(): Promise<boolean> {
  if (switches.kind === 'commands') return false;
  const answers = await Promise.all(
    switches.containers.map((container) =>
      requestDockerEngine('GET', `/containers/${container}/json`).catch(() => undefined),
    ),
  );
  return answers.every((answer) => answer?.status === 404);
}

/**
 * Unpauses or starts a container.
 * @returns true if the container is now running or no longer exists
 */
async function startContainer(container: string): Promise<boolean> {
  const found = await requestDockerEngine('GET', `/containers/${container}/json`);
  if (found.status === 404) return true;
  if (found.status !== 200) return false;
  const { State: state } = JSON.parse(found.body) as { State: { Running: boolean; Paused: boolean } };
  if (state.Running && !state.Paused) return true;
  const change = state.Paused ? 'unpause' : 'start';
  return (await requestDockerEngine('POST', `/containers/${container}/${change}`)).status < 400;
}

function requestDockerEngine(
  method: string,
  url: string,
): Promise<{ readonly status: number; readonly body: string }> {
  const socketPath = switches.kind === 'engine' ? switches.socketPath : '';
  const options = { socketPath, method, path: url, timeout: ENGINE_TIMEOUT_MS };
  return new Promise((resolve, reject) => {
    const asked = request(options, (response) => {
      let body = '';
      response.setEncoding('utf8');
      response.on('data', (text: string) => (body += text));
      response.on('end', () => resolve({ status: response.statusCode ?? 0, body }));
      response.on('error', reject);
    });
    asked.on('timeout', () => asked.destroy(new Error(`no answer within ${ENGINE_TIMEOUT_MS} ms`)));
    asked.on('error', reject);
    asked.end();
  });
}

function runPowerCommand(line: string): Promise<boolean> {
  return new Promise((resolve) => {
    exec(line, { timeout: COMMAND_TIMEOUT_MS }, (error) => resolve(error === null));
  });
}
