// Checks whether this machine can run a lab of containers. `holdfast doctor` prints the results, and commands that create a lab run the
// checks first.
import { totalmem } from 'node:os';
import type Docker from 'dockerode';
import { EnvironmentError } from '../../../util/errors.ts';
import { missingCapabilities } from './capabilities.ts';
import { absentEngineError, findEngine } from './engine.ts';
import { type Finding, isUnmet } from './finding.ts';
import { inotifySuffices, readInotifyLimits } from './inotify.ts';
import { kernelFindings } from './kernel-findings.ts';

/** This is the first version of Docker's API that supports private cgroup namespaces. */
const API_VERSION_MIN = 1.41;
/** Labs need 4 GiB, but a machine with 4 GiB reports a little less. */
const MEMORY_MIN_GIB = 3.5;
/** Hosts need these capabilities for systemd, the container runtime and their own network. */
const VITAL: readonly string[] = ['SYS_ADMIN', 'NET_ADMIN', 'SYS_CHROOT', 'MKNOD'];

/**
 * Quickly checks the operating system, the CPU architecture and the memory, without contacting Docker.
 * @throws EnvironmentError if this machine cannot run a lab
 */
export function requireLabSystem(): void {
  requireAll([systemFinding(process, totalmem())]);
}

/** @throws EnvironmentError with the first requirement that is not met */
export async function requireLabMachine(signal: AbortSignal): Promise<void> {
  const findings = await labFindings(signal);
  signal.throwIfAborted();
  requireAll(findings);
}

function requireAll(findings: readonly Finding[]): void {
  const [unmet] = findings.filter(isUnmet);
  if (!unmet) return;
  const { requirement, detail, fix } = unmet;
  const text = `this machine cannot run a lab (${requirement}): ${detail}`;
  throw new EnvironmentError(text, fix === undefined ? {} : { hint: fix });
}

/** Checks all requirements of a lab, without changing the machine. */
export async function labFindings(signal?: AbortSignal): Promise<readonly Finding[]> {
  const system = systemFinding(process, totalmem());
  if (isUnmet(system)) return [system];
  const found = await Promise.all([
    engineFindings(signal),
    capabilitiesFinding(),
    inotifyFinding(),
    kernelFindings(),
  ]);
  return [system, ...found.flat()];
}

function met(requirement: string, detail: string, state: 'ok' | 'limited' = 'ok'): Finding {
  return { requirement, required: true, state, detail };
}

function unmet(requirement: string, detail: string, fix: string | undefined): Finding {
  return { requirement, required: true, state: 'missing', detail, ...(fix !== undefined && { fix }) };
}

export function systemFinding(
  { platform, arch }: Pick<NodeJS.Process, 'platform' | 'arch'>,
  bytes: number,
): Finding {
  const fix = 'use such a machine for labs; watch, lint, predict, attach and run --cluster work here';
  const found = `${platform === 'darwin' ? 'macOS' : platform} on ${arch}`;
  if (platform !== 'linux' || arch !== 'x64')
    return unmet('system', `labs need Linux on x64, and this is ${found}`, fix);
  const gib = bytes / 1024 ** 3;
  return gib < MEMORY_MIN_GIB
    ? unmet('system', `labs need 4 GiB of memory, and it has ${gib.toFixed(1)}`, fix)
    : met('system', found);
}

async function engineFindings(signal: AbortSignal | undefined): Promise<readonly Finding[]> {
  const docker = await findEngine(signal);
  if (docker) return findingsOfEngine(docker);
  const error = await absentEngineError();
  return [
    error
      ? unmet('Docker Engine', error.message, error.hint)
      : met('Docker Engine', 'not running; holdfast installs and starts it when needed', 'limited'),
  ];
}

interface EngineInfo {
  readonly OperatingSystem?: string;
  readonly SecurityOptions?: readonly string[] | null;
  readonly CgroupVersion?: string;
  readonly CgroupDriver?: string;
}

export async function findingsOfEngine(docker: Docker): Promise<readonly Finding[]> {
  const [{ Version: version, ApiVersion: api, Os: system }, info] = await Promise.all([
    docker.version(),
    docker.info() as Promise<EngineInfo>,
  ]);
  const { host } = docker.modem as { readonly host?: string };
  const security = (info.SecurityOptions ?? []).join(' ');
  const own =
    'use a Docker Engine that runs as root on this machine; your user only has to be in the group docker';
  const refusals: readonly (readonly [applies: boolean, reason: string, fix?: string])[] = [
    [host !== undefined, `it runs on another machine (${host ?? ''})`],
    [system !== 'linux', `it runs ${system} containers`],
    [info.OperatingSystem === 'Docker Desktop', 'Docker Desktop runs in a virtual machine of its own'],
    [/name=(rootless|userns)/.test(security), 'without root, its containers cannot be whole hosts'],
    [
      Number(api) < API_VERSION_MIN,
      `API ${API_VERSION_MIN} or newer is required`,
      'install Docker 20.10 or newer',
    ],
  ];
  const [, reason, fix = own] = refusals.find(([applies]) => applies) ?? [];
  const detail = `${version}, API ${api}`;
  return [
    reason === undefined ? met('Docker Engine', detail) : unmet('Docker Engine', `${detail}: ${reason}`, fix),
    met('cgroups', `version ${info.CgroupVersion ?? 'unknown'}, driver ${info.CgroupDriver ?? 'unknown'}`),
  ];
}

async function capabilitiesFinding(): Promise<Finding> {
  const missing = await missingCapabilities();
  if (missing.length === 0) return met('capabilities', 'all available');
  const detail = `not available on this machine: ${missing.map((name) => `CAP_${name}`).join(', ')}`;
  if (!missing.some((name) => VITAL.includes(name))) return met('capabilities', detail, 'limited');
  const fix = 'use a machine that grants them (check with: grep CapBnd /proc/1/status)';
  return unmet('capabilities', `${detail}; Kubernetes cannot run without them`, fix);
}

async function inotifyFinding(): Promise<Finding> {
  const limits = await readInotifyLimits();
  const found = `max_user_instances ${limits.max_user_instances}, max_user_watches ${limits.max_user_watches}`;
  return inotifySuffices(limits)
    ? met('inotify limits', found)
    : met('inotify limits', `${found}: too low; holdfast raises them while a lab exists`, 'limited');
}
