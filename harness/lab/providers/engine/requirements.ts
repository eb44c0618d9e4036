// Checks whether this machine can run a lab of containers. `holdfast doctor` prints the results, and commands that create a lab run the
// checks first.
import { totalmem } from 'node:os';
import type Docker from 'dockerode';
import { EnvironmentError } from '../../../util/errors.ts';
import { missingLinuxCapabilities } from './capabilities.ts';
import { whyEngineCannotStart, findEngine } from './engine.ts';
import { type RequirementStatus, isUnmetRequirement } from './requirement-status.ts';
import { areInotifyLimitsSufficient, readInotifyLimits } from './inotify.ts';
import { checkKernelFeatures } from './kernel-requirements.ts';

/** This is the first version of Docker's API that supports private cgroup namespaces. */
const MIN_DOCKER_API_VERSION = 1.41;
/** Labs need 4 GiB, but a machine with 4 GiB reports a little less. */
const MIN_MEMORY_GIB = 3.5;
/** Hosts need these capabilities for systemd, the container runtime and their own network. */
const REQUIRED_LINUX_CAPABILITIES: readonly string[] = ['SYS_ADMIN', 'NET_ADMIN', 'SYS_CHROOT', 'MKNOD'];

/**
 * Quickly checks the operating system, the CPU architecture and the memory, without contacting Docker.
 * @throws EnvironmentError if this machine cannot run a lab
 */
export function requireLabSystem(): void {
  throwIfAnyUnmet([checkPlatformAndMemory(process, totalmem())]);
}

/** @throws EnvironmentError with the first requirement that is not met */
export async function requireLabMachine(signal: AbortSignal): Promise<void> {
  const statuses = await checkLabRequirements(signal);
  signal.throwIfAborted();
  throwIfAnyUnmet(statuses);
}

function throwIfAnyUnmet(statuses: readonly RequirementStatus[]): void {
  const [unmet] = statuses.filter(isUnmetRequirement);
  if (!unmet) return;
  const { requirement, detail, fix } = unmet;
  const text = `this machine cannot run a lab (${requirement}): ${detail}`;
  throw new EnvironmentError(text, fix === undefined ? {} : { hint: fix });
}

/** Checks all requirements of a lab, without changing the machine. */
export async function checkLabRequirements(signal?: AbortSignal): Promise<readonly RequirementStatus[]> {
  const system = checkPlatformAndMemory(process, totalmem());
  if (isUnmetRequirement(system)) return [system];
  const found = await Promise.all([
    checkEngineAvailability(signal),
    checkLinuxCapabilities(),
    checkInotifyLimits(),
    checkKernelFeatures(),
  ]);
  return [system, ...found.flat()];
}

function metRequirement(
  requirement: string,
  detail: string,
  state: 'ok' | 'limited' = 'ok',
): RequirementStatus {
  return { requirement, required: true, state, detail };
}

function unmetRequirement(requirement: string, detail: string, fix: string | undefined): RequirementStatus {
  return { requirement, required: true, state: 'missing', detail, ...(fix !== undefined && { fix }) };
}

export function checkPlatformAndMemory(
  { platform, arch }: Pick<NodeJS.Process, 'platform' | 'arch'>,
  bytes: number,
): RequirementStatus {
  const fix = 'use such a machine for labs; watch, lint, predict, attach and run --cluster work here';
  const found = `${platform === 'darwin' ? 'macOS' : platform} on ${arch}`;
  if (platform !== 'linux' || arch !== 'x64')
    return unmetRequirement('system', `labs need Linux on x64, and this is ${found}`, fix);
  const gib = bytes / 1024 ** 3;
  return gib < MIN_MEMORY_GIB
    ? unmetRequirement('system', `labs need 4 GiB of memory, and it has ${gib.toFixed(1)}`, fix)
    : metRequirement('system', found);
}

async function checkEngineAvailability(
  signal: AbortSignal | undefined,
): Promise<readonly RequirementStatus[]> {
  const docker = await findEngine(signal);
  if (docker) return checkRunningEngine(docker);
  const error = await whyEngineCannotStart();
  return [
    error
      ? unmetRequirement('Docker Engine', error.message, error.hint)
      : metRequirement(
          'Docker Engine',
          'not running; holdfast installs and starts it when needed',
          'limited',
        ),
  ];
}

interface EngineInfo {
  readonly OperatingSystem?: string;
  readonly SecurityOptions?: readonly string[] | null;
  readonly CgroupVersion?: string;
  readonly CgroupDriver?: string;
}

export async function checkRunningEngine(docker: Docker): Promise<readonly RequirementStatus[]> {
  const [{ Version: version, ApiVersion: api, Os: system }, info] = await Promise.all([
    docker.version(),
    docker.info() as Promise<EngineInfo>,
  ]);
  const { host } = docker.modem as { readonly host?: string };
  const security = (info.SecurityOptions ?? []).join(' ');
  const defaultFix =
    'use a Docker Engine that runs as root on this machine; your user only has to be in the group docker';
  const refusals: readonly (readonly [applies: boolean, reason: string, fix?: string])[] = [
    [host !== undefined, `it runs on another machine (${host ?? ''})`],
    [system !== 'linux', `it runs ${system} containers`],
    [info.OperatingSystem === 'Docker Desktop', 'Docker Desktop runs in a virtual machine of its own'],
    [/name=(rootless|userns)/.test(security), 'without root, its containers cannot be whole hosts'],
    [
      Number(api) < MIN_DOCKER_API_VERSION,
      `API ${MIN_DOCKER_API_VERSION} or newer is required`,
      'install Docker 20.10 or newer',
    ],
  ];
  const [, reason, fix = defaultFix] = refusals.find(([applies]) => applies) ?? [];
  const detail = `${version}, API ${api}`;
  return [
    reason === undefined
      ? metRequirement('Docker Engine', detail)
      : unmetRequirement('Docker Engine', `${detail}: ${reason}`, fix),
    metRequirement(
      'cgroups',
      `version ${info.CgroupVersion ?? 'unknown'}, driver ${info.CgroupDriver ?? 'unknown'}`,
    ),
  ];
}

async function checkLinuxCapabilities(): Promise<RequirementStatus> {
  const missing = await missingLinuxCapabilities();
  if (missing.length === 0) return metRequirement('capabilities', 'all available');
  const detail = `not available on this machine: ${missing.map((name) => `CAP_${name}`).join(', ')}`;
  if (!missing.some((name) => REQUIRED_LINUX_CAPABILITIES.includes(name)))
    return metRequirement('capabilities', detail, 'limited');
  const fix = 'use a machine that grants them (check with: grep CapBnd /proc/1/status)';
  return unmetRequirement('capabilities', `${detail}; Kubernetes cannot run without them`, fix);
}

async function checkInotifyLimits(): Promise<RequirementStatus> {
  const limits = await readInotifyLimits();
  const found = `max_user_instances ${limits.max_user_instances}, max_user_watches ${limits.max_user_watches}`;
  return areInotifyLimitsSufficient(limits)
    ? metRequirement('inotify limits', found)
    : metRequirement(
        'inotify limits',
        `${found}: too low; holdfast raises them while a lab exists`,
        'limited',
      );
}
