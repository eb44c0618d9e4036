// Precondition checks that several maintenance operations share. They change nothing, and report their results in the form that
// `MaintenanceOperation.obstacles` returns.
import { ANY_EXIT_CODE, type Host } from '../hosts/host.ts';
import type { Description } from '../domain/description.ts';
import { lastLine } from '../util/text.ts';
import { stackedEtcdPrograms } from './operation.ts';

export const PKI_FOLDER = '/etc/kubernetes/pki';
export const CHECK_TIMEOUT_MS = 60_000;

/**
 * Runs a script that prints one obstacle on each line, and puts the name of the host in front of each. A script that fails is an
 * obstacle too.
 */
export async function findObstaclesOnHost(
  host: Host,
  script: string,
  stdin?: string,
): Promise<readonly string[]> {
  const { stdout, stderr, exitCode } = await host.run(['sh', '-euc', script], {
    acceptExitCodes: ANY_EXIT_CODE,
    timeoutMs: CHECK_TIMEOUT_MS,
    ...(stdin !== undefined && { stdin }),
  });
  const failure =
    exitCode === 0 ? [] : [`could not be checked: ${lastLine(stderr) || `exit code ${exitCode}`}`];
  return [...stdout.split('\n').filter(Boolean), ...failure].map((clause) => `${host.name} ${clause}`);
}

/** Returns a script for `findObstaclesOnHost` that reports each missing program. */
export function checkProgramsScript(...programs: readonly string[]): string {
  return `for program in ${programs.join(' ')}; do command -v "$program" > /dev/null || echo "has no $program"; done`;
}

/** Returns a script for `findObstaclesOnHost` that reports missing CA keys. kubeadm needs these keys to sign new certificates. */
export function checkCaKeysScript(topology: Description, host: string): string {
  const keys = ['ca', 'front-proxy-ca', ...stackedEtcdPrograms(topology, host).map(() => 'etcd/ca')];
  return `for key in ${keys.map((name) => `${PKI_FOLDER}/${name}.key`).join(' ')}; do
  [ -s $key ] || echo "has no $key, as with an external authority"
done`;
}

/** Returns a script for `findObstaclesOnHost` that reports whether the job of an earlier run is still running. */
export function checkNoRunningJobScript(unit: string): string {
  return `! systemctl is-active --quiet ${unit} || echo "is still running the unit ${unit} of an earlier run"`;
}
