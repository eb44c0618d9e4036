// Checks whether the Docker Engine and its machine can run a lab. `holdfast doctor` prints the results, and commands that create a lab run
// the checks first.
import { release, totalmem } from 'node:os';
import type Docker from 'dockerode';
import { EnvironmentError } from '../../../util/errors.ts';
import { architectureNamed } from './architecture.ts';
import { whyEngineCannotStart, expectsLocalEngine, findEngine, FORWARD_SOCKET_HINT } from './engine.ts';
import { hasLoopDevices, needsEngineDisk } from './engine-storage.ts';
import { type RequirementStatus, isUnmetRequirement } from './requirement-status.ts';
import { areInotifyLimitsSufficient, type InotifyLimits } from './inotify.ts';
import { checkKernelFeatures } from './kernel-requirements.ts';
import { type MachineFacts, readMachineFacts } from './machine-facts.ts';

/** This is the first version of Docker's API that supports private cgroup namespaces. */
const MIN_DOCKER_API_VERSION = 1.41;
/** Labs need 4 GiB, but a machine with 4 GiB reports a little less. */
const MIN_MEMORY_GIB = 3.5;
/** Hosts need these capabilities for systemd, the container runtime and their own network. */
const REQUIRED_LINUX_CAPABILITIES: readonly string[] = ['SYS_ADMIN', 'NET_ADMIN', 'SYS_CHROOT', 'MKNOD'];

const DIND_HINT =
  'remove the service docker:dind and DOCKER_HOST from this job; holdfast starts an engine of its own';

/** @throws EnvironmentError with the first requirement that is not met */
export async function requireLabMachine(signal: AbortSignal): Promise<void> {
  const statuses = await checkLabRequirements(signal);
  signal.throwIfAborted();
  throwIfAnyUnmet(statuses);
}

export function throwIfAnyUnmet(statuses: readonly RequirementStatus[]): void {
  const [unmet] = statuses.filter(isUnmetRequirement);
  if (!unmet) return;
  const { requirement, detail, fix } = unmet;
  const text = `this machine cannot run a lab (${requirement}): ${detail}`;
  throw new EnvironmentError(text, fix === undefined ? {} : { hint: fix });
}

/** Checks all requirements of a lab, without changing the machine. */
export async function checkLabRequirements(signal?: AbortSignal): Promise<readonly RequirementStatus[]> {
  const docker = await findEngine(signal);
  const ofEngine = await (docker ? checkRunningEngine(docker) : checkEngineCanStart());
  const isUsable = !docker || !ofEngine.some(isUnmetRequirement);
  return [...ofEngine, ...checkMachine(isUsable ? await readMachineFacts(docker) : undefined)];
}

export function checkMachine(machine: MachineFacts | undefined): readonly RequirementStatus[] {
  if (!machine) {
    const detail = 'not checked: that needs a usable engine with the images of holdfast';
    return ['capabilities', 'inotify limits', 'kernel'].map((name) =>
      metRequirement(name, detail, 'limited'),
    );
  }
  return [
    checkLinuxCapabilities(machine.missingCapabilities),
    checkInotifyLimits(machine.inotify),
    ...checkKernelFeatures(machine.kernel),
  ];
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

function checkSystem(system: string, cpu: string, bytes: number): RequirementStatus {
  const architecture = architectureNamed(cpu);
  if (!architecture) {
    const fix = 'use such a machine for labs; watch, lint, predict, attach and run --cluster work here';
    return unmetRequirement('system', `labs need amd64 or arm64, and the engine's machine has ${cpu}`, fix);
  }
  const gib = bytes / 1024 ** 3;
  if (gib < MIN_MEMORY_GIB) {
    const fix =
      'give it more memory, for example in the settings of Docker Desktop, or with colima start --memory 6';
    return unmetRequirement(
      'system',
      `labs need 4 GiB of memory, and the engine's machine has ${gib.toFixed(1)}`,
      fix,
    );
  }
  const { platform } = process;
  const untested = [
    ...(architecture === 'arm64' ? ['on arm64'] : []),
    ...(platform === 'linux' ? [] : [`from ${platform === 'darwin' ? 'macOS' : platform}`]),
  ];
  const found = `${system} on ${architecture}`;
  return untested.length === 0
    ? metRequirement('system', found)
    : metRequirement('system', `${found}: labs are not tested ${untested.join(' or ')}`, 'limited');
}

async function checkEngineCanStart(): Promise<readonly RequirementStatus[]> {
  const error = await whyEngineCannotStart();
  return [
    expectsLocalEngine()
      ? checkSystem(`Linux ${release()}`, process.arch, totalmem())
      : metRequirement('system', 'not checked: that needs a running engine', 'limited'),
    error
      ? unmetRequirement('Docker Engine', error.message, error.hint)
      : metRequirement(
          'Docker Engine',
          'not running; holdfast installs and starts it when needed',
          'limited',
        ),
    ...(!error && (await needsEngineDisk()) ? [checkEngineDisk(await hasLoopDevices())] : []),
  ];
}

function checkEngineDisk(isPossible: boolean): RequirementStatus {
  const found = '/var/lib/docker is on overlayfs';
  return isPossible
    ? metRequirement('storage', `${found}; holdfast gives the engine a disk in a file`)
    : unmetRequirement(
        'storage',
        `${found}, and there are no loop devices for a disk in a file`,
        'run this container as privileged, or mount a volume at /var/lib/docker',
      );
}

interface EngineInfo {
  readonly KernelVersion: string;
  readonly MemTotal: number;
  readonly SecurityOptions?: readonly string[] | null;
  readonly CgroupVersion?: string;
  readonly CgroupDriver?: string;
}

export async function checkRunningEngine(docker: Docker): Promise<readonly RequirementStatus[]> {
  const [{ Version: version, ApiVersion: api, Os: system, Arch: cpu }, info] = await Promise.all([
    docker.version(),
    docker.info() as Promise<EngineInfo>,
  ]);
  const { host } = docker.modem as { readonly host?: string };
  const security = (info.SecurityOptions ?? []).join(' ');
  const defaultFix = 'use a Docker Engine that runs as root; your user only has to be in the group docker';
  const refusals: readonly (readonly [applies: boolean, reason: string, fix?: string])[] = [
    [
      host !== undefined,
      `it has no socket on this machine, only the address ${host ?? ''}`,
      // GitLab's service docker:dind has this name.
      host === 'docker' ? DIND_HINT : FORWARD_SOCKET_HINT,
    ],
    [system !== 'linux', `it runs ${system} containers`],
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
    checkSystem(`Linux ${info.KernelVersion}`, cpu, info.MemTotal),
    reason === undefined
      ? metRequirement('Docker Engine', detail)
      : unmetRequirement('Docker Engine', `${detail}: ${reason}`, fix),
    metRequirement(
      'cgroups',
      `version ${info.CgroupVersion ?? 'unknown'}, driver ${info.CgroupDriver ?? 'unknown'}`,
    ),
  ];
}

function checkLinuxCapabilities(missing: readonly string[]): RequirementStatus {
  if (missing.length === 0) return metRequirement('capabilities', 'all available');
  const detail = `not available on this machine: ${missing.map((name) => `CAP_${name}`).join(', ')}`;
  if (!missing.some((name) => REQUIRED_LINUX_CAPABILITIES.includes(name)))
    return metRequirement('capabilities', detail, 'limited');
  const fix = 'use a machine that grants them (check with: grep CapBnd /proc/1/status)';
  return unmetRequirement('capabilities', `${detail}; Kubernetes cannot run without them`, fix);
}

function checkInotifyLimits(limits: InotifyLimits): RequirementStatus {
  const found = `max_user_instances ${limits.max_user_instances}, max_user_watches ${limits.max_user_watches}`;
  return areInotifyLimitsSufficient(limits)
    ? metRequirement('inotify limits', found)
    : metRequirement(
        'inotify limits',
        `${found}: too low; holdfast raises them while a lab exists`,
        'limited',
      );
}
