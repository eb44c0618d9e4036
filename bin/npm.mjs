// Installs missing npm packages, which the rest of holdfast needs, and runs a program that needs them:
// `npm.mjs <program> [args]`. Has no dependencies.
import { spawn } from 'node:child_process';
import { existsSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = dirname(dirname(fileURLToPath(import.meta.url)));
const LOCKFILE = join(ROOT, 'package-lock.json');
const LOCK = join(ROOT, '.npm-ci.lock');
const EXIT_ENVIRONMENT = 4;
const FORWARDED = ['SIGINT', 'SIGTERM', 'SIGHUP'];
const INSTALL_LIMIT_MS = 15 * 60000;
const SAME_KEYSTROKE_MS = 500;

/** Returns when this machine can run holdfast; otherwise ends the process with a message. */
export async function prepare() {
  ignoreEchoes(['SIGINT', 'SIGTERM']);
  requireNode();
  if (isCheckout() && !packagesMatchLockfile()) await withInstallLock(installPackages);
}

/** The npm package has no lockfile: npm has installed what it needs. */
export function isCheckout() {
  return existsSync(LOCKFILE);
}

export function runNpm(args, options) {
  // `npm start` sets the path of the running npm; otherwise the one in the PATH is used.
  const npmScript = process.env.npm_execpath;
  return runInGroup([...(npmScript ? [process.execPath, npmScript] : ['npm']), ...args], options);
}

/**
 * Runs a program in its own process group and forwards signals to the whole group. npm starts scripts through a shell, which would end on
 * SIGTERM without its children.
 */
function runInGroup([command, ...args], options) {
  const child = spawn(command, args, {
    cwd: ROOT,
    stdio: 'inherit',
    detached: true,
    ...options,
  });
  const forward = (signal) => signalGroup(child.pid, signal);
  for (const signal of FORWARDED) process.on(signal, forward);
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (code, signal) => {
      for (const one of FORWARDED) process.off(one, forward);
      resolve(signal === null ? code : 128 + constants.signals[signal]);
    });
  });
}

function signalGroup(pid, signal) {
  try {
    process.kill(-pid, signal);
  } catch {
    // The group has already ended.
  }
}

/**
 * Under npm, Ctrl-C arrives twice within milliseconds: from the terminal and forwarded by npm. Only one is passed on, because programs
 * such as Vitest exit without cleanup on a second one. Node binds `emit` when the first listener is added.
 */
function ignoreEchoes(signals) {
  const lastAt = new Map();
  const emit = process.emit;
  process.emit = function (event, ...args) {
    if (signals.includes(event)) {
      const now = performance.now();
      const isEcho = now - (lastAt.get(event) ?? -Infinity) < SAME_KEYSTROKE_MS;
      if (isEcho) return true;
      lastAt.set(event, now);
    }
    return emit.call(this, event, ...args);
  };
}

function requireNode() {
  const wanted = readJson(join(ROOT, 'package.json')).engines.node;
  if (Number.parseInt(process.versions.node) >= Number(/\d+/.exec(wanted))) return;
  quit(`holdfast needs Node ${wanted}; this is ${process.version}.\n→ install a newer Node, then try again`);
}

/** Compares the installed packages with package-lock.json. npm writes its record last, so an interrupted installation has none. */
function packagesMatchLockfile() {
  const record = join(ROOT, 'node_modules', '.package-lock.json');
  if (!existsSync(record)) return false;
  const installed = readJson(record).packages;
  return Object.entries(readJson(LOCKFILE).packages).every(([path, wanted]) => {
    if (path === '') return true;
    const found = installed[path];
    if (found === undefined) return wanted.optional === true;
    return found.version === wanted.version && found.integrity === wanted.integrity;
  });
}

async function installPackages() {
  if (packagesMatchLockfile()) return;
  const startedAt = Date.now();
  const elapsed = () => `${Math.round((Date.now() - startedAt) / 1000)} s`;
  say('installing npm packages (npm ci) …');
  const heartbeat = setInterval(() => say(`installing npm packages: ${elapsed()}`), 10000);
  // Includes the development packages even if NODE_ENV is "production". Output goes to stderr, because stdout is for results.
  // `npm pack --dry-run` passes its flag on to scripts, but needs the packages too.
  const args = ['ci', '--include=dev', '--no-dry-run', '--prefer-offline', '--no-audit', '--no-fund'];
  // While npm downloads, it answers a signal with exit code 1.
  let bySignal;
  const remember = (signal) => (bySignal = 128 + constants.signals[signal]);
  for (const signal of FORWARDED) process.on(signal, remember);
  const ofNpm = await runNpm(args, { stdio: ['ignore', 2, 2] }).catch((error) => error.message);
  for (const signal of FORWARDED) process.off(signal, remember);
  const code = bySignal ?? ofNpm;
  clearInterval(heartbeat);
  if (code > 128)
    throw Object.assign(new Error('interrupted while installing npm packages'), { exitCode: code });
  if (code !== 0) throw new Error(`npm ci failed (${code}) in ${ROOT}.\n→ run npm ci there to see the error`);
  say(`npm packages installed in ${elapsed()}`);
}

/** Prevents parallel installations, because npm ci first deletes node_modules. Replaces the lock of a process that has ended. */
async function withInstallLock(work) {
  const limit = Date.now() + INSTALL_LIMIT_MS;
  for (let reported = false; !takeLock(); reported = true) {
    if (Date.now() > limit)
      quit(
        `another process has been installing the npm packages for more than 15 min.\n→ stop it and remove ${LOCK}`,
      );
    if (!reported) say(`waiting for process ${readOwner()}, which installs the npm packages`);
    await new Promise((resolve) => setTimeout(resolve, 250));
  }
  try {
    await work();
  } catch (error) {
    rmSync(LOCK, { force: true });
    quit(error.message, error.exitCode);
  }
  rmSync(LOCK, { force: true });
}

function takeLock() {
  try {
    writeFileSync(LOCK, String(process.pid), { flag: 'wx' });
    return true;
  } catch (error) {
    if (error.code !== 'EEXIST') quit(`${LOCK} cannot be written: ${error.message}`);
  }
  const owner = readOwner();
  if (owner !== undefined && !isAlive(owner)) rmSync(LOCK, { force: true });
  return false;
}

function readOwner() {
  try {
    return Number(readFileSync(LOCK, 'utf8')) || undefined;
  } catch {
    return undefined;
  }
}

function isAlive(pid) {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return error.code === 'EPERM';
  }
}

function readJson(path) {
  return JSON.parse(readFileSync(path, 'utf8'));
}

function say(text) {
  process.stderr.write(`holdfast: ${text}\n`);
}

export function quit(text, exitCode = EXIT_ENVIRONMENT) {
  process.stderr.write(`${text}\n`);
  process.exit(exitCode);
}

const [, started = ''] = process.argv;
if (existsSync(started) && realpathSync(started) === fileURLToPath(import.meta.url)) {
  await prepare();
  process.exitCode = await runInGroup(process.argv.slice(2));
}
