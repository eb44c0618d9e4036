// Checks whether this machine meets the requirements of holdfast.
import { hasProgram } from '../../hosts/local.ts';
import { type RequirementStatus, isUnmetRequirement } from '../../lab/providers/engine/requirement-status.ts';
import { checkLabRequirements } from '../../lab/providers/engine/requirements.ts';
import { chooseHypervisor, detectLibvirtDriver } from '../../lab/providers/vagrant/choose-hypervisor.ts';
import { profileFromFlags } from '../../run/labs/choose-profile.ts';
import { EXIT_CODES, type ExitCode } from '../../util/errors.ts';
import { checkFreeMemoryAndDisk, checkNodejsVersion } from './doctor-resources.ts';

export type { RequirementStatus } from '../../lab/providers/engine/requirement-status.ts';

export interface DiagnoseOptions {
  /** Runs additional checks of the built images. */
  readonly imageFindings?: () => Promise<readonly RequirementStatus[]>;
}

/** Checks every requirement of holdfast, without changing anything on this machine. */
export async function diagnose(options: DiagnoseOptions = {}): Promise<readonly RequirementStatus[]> {
  const findings = await Promise.all([
    Promise.resolve(checkNodejsVersion(process.versions.node)),
    checkLabRequirements(),
    checkFreeMemoryAndDisk(),
    checkKubernetesRelease(),
    Promise.resolve(options.imageFindings?.() ?? []),
    checkVagrant(),
    checkChromium(),
  ]);
  return findings.flat();
}

/** Returns 0 if holdfast can run, and 4 if a requirement is missing. */
export function doctorExitCode(findings: readonly RequirementStatus[]): ExitCode {
  return findings.some(isUnmetRequirement) ? EXIT_CODES.environment : EXIT_CODES.pass;
}

export function renderRequirementChecks(findings: readonly RequirementStatus[]): string {
  const width = Math.max(...findings.map(({ requirement }) => requirement.length), 0);
  const lines = findings.flatMap(({ requirement, state, detail, fix }) => [
    `${state.padEnd(7)}  ${requirement.padEnd(width)}  ${detail}`,
    ...(fix === undefined ? [] : [`${' '.repeat(width + 11)}→ ${fix}`]),
  ]);
  const verdict =
    doctorExitCode(findings) === EXIT_CODES.pass
      ? 'This machine can run holdfast.'
      : 'This machine cannot run labs until the missing requirements are met.';
  return [...lines, '', verdict, ''].join('\n');
}

async function checkKubernetesRelease(): Promise<RequirementStatus> {
  const { kubernetesVersion, reason = 'set by HOLDFAST_KUBERNETES' } = await profileFromFlags({});
  const detail = `${kubernetesVersion}: ${reason}`;
  return { requirement: 'Kubernetes release', required: false, state: 'ok', detail };
}

async function checkChromium(): Promise<RequirementStatus> {
  const requirement = 'chromium';
  for (const program of ['chromium', 'chromium-browser', 'google-chrome']) {
    if (await hasProgram(program)) return { requirement, required: false, state: 'ok', detail: program };
  }
  return {
    requirement,
    required: false,
    state: 'missing',
    detail: 'diagrams cannot be rendered as images',
    fix: 'as root: apt-get install chromium',
  };
}

/** Vagrant is optional, because only the provider `vagrant` needs virtual machines. */
async function checkVagrant(): Promise<RequirementStatus> {
  const base = { requirement: 'Vagrant', required: false } as const;
  const choice = await chooseHypervisor(undefined);
  if ('reason' in choice) {
    return {
      ...base,
      state: 'missing',
      detail: `${choice.reason}: provider vagrant is not available`,
      fix: 'as root: apt-get install vagrant vagrant-libvirt libvirt-daemon-system qemu-system-x86 dnsmasq-base, then start libvirtd',
    };
  }
  const { name } = choice.hypervisor;
  if (name === 'libvirt' && (await detectLibvirtDriver()) === 'qemu') {
    const detail =
      'with libvirt, but without hardware virtualisation: machines are emulated and ten times slower';
    return { ...base, state: 'limited', detail };
  }
  return { ...base, state: 'ok', detail: `with ${name}` };
}
