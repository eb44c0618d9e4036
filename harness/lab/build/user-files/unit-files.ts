// Finds the systemd units that the user's files bring or configure, and the files that these units lack.
import { readUserTexts, userFilesOn, userStaticPodOf } from '../../../config/lab-files/host-files.ts';
import { CONFIG_PATH_BY_PROGRAM } from '../../../config/lab-files/programs.ts';
import type { HostPlan } from '../../../domain/description.ts';
import { endpointBalancerHosts } from '../../../domain/endpoint.ts';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import type { Host } from '../../../hosts/host.ts';
import { hasHaproxyPods } from '../haproxy.ts';
import type { Rejection } from './rejection-error.ts';

/** Other steps of the build start these units. */
const UNITS_OF_THE_BUILD = ['keepalived', 'kubelet', 'containerd', 'etcd'].map((name) => `${name}.service`);
const OWN_UNIT_PATTERN = /^\/(etc|usr\/lib|lib)\/systemd\/system\/[^/@]+\.(service|timer|socket|path)$/;

export function unitsToStart(topology: DescribedTopology, { name }: HostPlan): readonly string[] {
  const files = userFilesOn(topology, name);
  const balancers = (['haproxy', 'nginx'] as const).filter((program) => {
    const isConfigured = Object.keys(files).some((path) => path.startsWith(`/etc/${program}/`));
    return (
      isConfigured &&
      !userStaticPodOf(topology, name, program) &&
      (program === 'nginx' || CONFIG_PATH_BY_PROGRAM[program] in files)
    );
  });
  const planned =
    topology.haproxy &&
    !hasHaproxyPods(topology) &&
    endpointBalancerHosts(topology).some((one) => one.name === name)
      ? ['haproxy']
      : [];
  const own = readUserTexts(topology, name, OWN_UNIT_PATTERN)
    .filter(({ text }) => /^\[Install\]/m.test(text))
    .map(({ path }) => path.replace(/.*\//, ''));
  const units = new Set([...own, ...[...balancers, ...planned].map((program) => `${program}.service`)]);
  return [...units].filter((unit) => !UNITS_OF_THE_BUILD.includes(unit));
}

/** A command with "-" may fail, and a unit whose condition was false runs no command. */
const MISSING_FILES_SCRIPT = String.raw`[ "$(systemctl show --value -p ConditionResult "$1")" = no ] &&
  [ "$(systemctl show --value -p ConditionTimestampMonotonic "$1")" != 0 ] && exit
systemctl show -p EnvironmentFiles -p ExecStartPre -p ExecStart "$1" |
  sed -En 's,^(EnvironmentFiles=|[^/]*path=)(/[^ *?]*) .*ignore_errors=no.*,\2,p' | sort -u |
  while read -r path; do [ -e "$path" ] || echo "$path: No such file or directory"; done`;

/** Returns a line for each program and environment file of the unit that the host lacks, or an empty text. */
export async function describeMissingFiles(host: Host, unit: string, signal: AbortSignal): Promise<string> {
  const argv = ['sh', '-c', MISSING_FILES_SCRIPT, 'sh', fullUnitName(unit)];
  return (await host.run(argv, { signal })).stdout.trim();
}

/** Returns the paths of the user's unit file and drop-ins on a host. */
export function pathsOfUnit(topology: DescribedTopology, host: string, unit: string): readonly string[] {
  const name = `/systemd/system/${fullUnitName(unit)}`;
  return Object.keys(userFilesOn(topology, host)).filter(
    (path) => path.endsWith(name) || path.includes(`${name}.d/`),
  );
}

export function unitRejection(
  topology: DescribedTopology,
  host: string,
  unit: string,
  words: string,
): Rejection {
  const files = userFilesOn(topology, host);
  const sources = pathsOfUnit(topology, host, unit).flatMap((path) => files[path]?.source ?? []);
  const what = `${unit.replace(/\.service$/, '')} does not start`;
  return { host, what: sources.length > 0 ? `${what} with ${sources.join(', ')}` : what, words };
}

function fullUnitName(unit: string): string {
  return unit.includes('.') ? unit : `${unit}.service`;
}
