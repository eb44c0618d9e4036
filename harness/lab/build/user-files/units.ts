// Starts the balancers and the user's own systemd units.
import { CONFIG_PATH_BY_PROGRAM } from '../../../config/lab-files/programs.ts';
import { kubernetesNodeHosts } from '../../../domain/description.ts';
import { ANY_EXIT_CODE, type Host } from '../../../hosts/host.ts';
import { HoldfastError } from '../../../util/errors.ts';
import { type ClusterCreationContext, runOnEachHost } from '../context.ts';
import { errorOfRejections, type Rejection } from './rejection-error.ts';
import { lastWordsOf } from './rejections.ts';
import { recordRemarks } from './remarks.ts';
import { describeMissingFiles, pathsOfUnit, unitRejection, unitsToStart } from './unit-files.ts';

const FILE_LIMIT_PATTERN = /Cannot raise FD limit to (\d+)/;
/** HAProxy's message has only the soft limit. */
const PRINT_FILE_LIMIT = ['awk', '/^Max open files/ { print $5 }', '/proc/1/limits'];
/** The section is appended, so that the line numbers of the user's file stay. Without the drop-in, HAProxy would keep the soft limit. */
const TOLERATE_FILE_LIMIT_SCRIPT = String.raw`printf '\nglobal\n  no strict-limits\n' >> ${CONFIG_PATH_BY_PROGRAM.haproxy}
mkdir -p /etc/systemd/system/haproxy.service.d
printf '[Service]\nLimitNOFILE=%s\n' "$1" > /etc/systemd/system/haproxy.service.d/zz-open-files.conf
systemctl daemon-reload; systemctl stop haproxy; systemctl reset-failed haproxy; true`;

/** @throws UsageError with every unit that does not start with the user's files */
export async function startServices(context: ClusterCreationContext): Promise<void> {
  const { topology, signal } = context;
  const failed = new Map<string, Rejection[]>(topology.hosts.map(({ name }) => [name, []]));
  await runOnEachHost(context, topology.hosts, async (host, plan) => {
    // These units are enabled in the image, unless the user's presets say otherwise.
    if (topology.userFiles && kubernetesNodeHosts(topology).includes(plan))
      await host.run(['systemctl', 'preset', '--quiet', 'kubelet', 'containerd'], { signal });
    for (const unit of unitsToStart(topology, plan))
      failed.get(plan.name)?.push(...(await tryUnit(context, host, unit)));
  });
  requireStarted(context, [...failed.values()].flat());
}

/**
 * Starts a unit, and enables it at boot. With the user's files, their presets decide whether it is enabled (systemd.preset(5)).
 * @throws UsageError with the unit's log, if it does not start with the user's files
 */
export async function startUnit(context: ClusterCreationContext, host: Host, unit: string): Promise<void> {
  requireStarted(context, await tryUnit(context, host, unit));
}

function requireStarted({ topology }: ClusterCreationContext, failures: readonly Rejection[]): void {
  const [first] = failures;
  if (!first) return;
  if (topology.userFiles) throw errorOfRejections(topology, failures);
  throw new HoldfastError(`${first.host}: ${first.what}:\n${first.words}`);
}

async function tryUnit(context: ClusterCreationContext, host: Host, unit: string): Promise<Rejection[]> {
  const { lab, topology, signal } = context;
  const failure = await startWithinFileLimit(context, host, unit);
  const [path] = pathsOfUnit(topology, host.name, unit);
  const missing = path === undefined ? '' : await describeMissingFiles(host, unit, signal);
  if (failure !== undefined) return [unitRejection(topology, host.name, unit, missing || failure)];
  if (missing === '') return [];
  // systemd reports the start of a simple service before it has looked for the program.
  if (/^(haproxy|nginx|keepalived)(\.service)?$/.test(unit))
    return [unitRejection(topology, host.name, unit, missing)];
  const text = `${unit} does not run in the lab: ${missing}`;
  await recordRemarks(lab, [{ kind: 'warning', program: 'systemd', where: `${host.name}:${path}`, text }]);
  return [];
}

/** HAProxy refuses a maxconn above the limit on open files, which a container inherits from the machine. A lab never has that many clients. */
async function startWithinFileLimit(
  context: ClusterCreationContext,
  host: Host,
  unit: string,
): Promise<string | undefined> {
  const { lab, topology, signal } = context;
  const failure = await start(context, host, unit);
  const [, needed] = FILE_LIMIT_PATTERN.exec(failure ?? '') ?? [];
  if (needed === undefined || !topology.userFiles || unit !== 'haproxy.service') return failure;
  const limit = (await host.run(PRINT_FILE_LIMIT, { signal })).stdout.trim();
  if (Number(needed) <= Number(limit)) return failure;
  await host.run(['sh', '-c', TOLERATE_FILE_LIMIT_SCRIPT, 'sh', limit], { signal });
  const where = `${host.name}:${CONFIG_PATH_BY_PROGRAM.haproxy}`;
  const text = `"no strict-limits", because maxconn needs ${needed} open files, and the limit on this machine is ${limit}`;
  await recordRemarks(lab, [{ kind: 'added', program: 'haproxy', where, text }]);
  return start(context, host, unit);
}

/** Returns the end of the unit's log if the unit does not start. */
async function start(
  { topology, signal }: ClusterCreationContext,
  host: Host,
  unit: string,
): Promise<string | undefined> {
  const enable = topology.userFiles ? 'preset' : 'enable';
  const script = `systemctl ${enable} --quiet "$1" && systemctl start "$1" && ! systemctl is-failed --quiet "$1"`;
  const options = { signal, timeoutMs: 100_000, acceptExitCodes: ANY_EXIT_CODE };
  const { exitCode, stderr } = await host.run(['sh', '-c', script, 'sh', unit], options);
  if (exitCode === 0) return undefined;
  const log = await lastWordsOf(host, unit.replace(/\.service$/, ''), signal);
  // systemctl refers to commands that cannot help, because the lab is about to be removed.
  return log || stderr.replaceAll(/\s*See .*for details\./g, '');
}
