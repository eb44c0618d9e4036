// Starts the balancers and the user's own systemd units.
import { readUserTexts, userFilesOn, userStaticPodOf } from '../../../config/lab-files/host-files.ts';
import { CONFIG_PATH_BY_PROGRAM } from '../../../config/lab-files/programs.ts';
import { type HostPlan, kubernetesNodeHosts } from '../../../domain/description.ts';
import { endpointBalancerHosts } from '../../../domain/endpoint.ts';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import { ANY_EXIT_CODE, type Host } from '../../../hosts/host.ts';
import { HoldfastError } from '../../../util/errors.ts';
import { type ClusterCreationContext, runOnEachHost } from '../context.ts';
import { hasHaproxyPods } from '../haproxy.ts';
import { lastWordsOf, rejectionError } from './rejections.ts';

/** Other steps of the build start these units. */
const UNITS_OF_THE_BUILD = ['keepalived', 'kubelet', 'containerd', 'etcd'].map((name) => `${name}.service`);
const OWN_UNIT_PATTERN = /^\/(etc|usr\/lib|lib)\/systemd\/system\/[^/@]+\.(service|timer|socket|path)$/;

export async function startServices(context: ClusterCreationContext): Promise<void> {
  const { topology, signal } = context;
  await runOnEachHost(context, topology.hosts, async (host, plan) => {
    // These units are enabled in the image, unless the user's presets say otherwise.
    if (topology.userFiles && kubernetesNodeHosts(topology).includes(plan))
      await host.run(['systemctl', 'preset', '--quiet', 'kubelet', 'containerd'], { signal });
    for (const unit of unitsToStart(topology, plan)) await startUnit(context, host, unit);
  });
}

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

/**
 * Starts a unit, and enables it at boot. With the user's files, their presets decide whether it is enabled (systemd.preset(5)).
 * @throws UsageError with the unit's log, if it does not start with the user's files
 */
export async function startUnit(
  { topology, signal }: ClusterCreationContext,
  host: Host,
  unit: string,
): Promise<void> {
  const enable = topology.userFiles ? 'preset' : 'enable';
  const script = `systemctl ${enable} --quiet "$1" && systemctl start "$1" && ! systemctl is-failed --quiet "$1"`;
  const options = { signal, timeoutMs: 100_000, acceptExitCodes: ANY_EXIT_CODE };
  const { exitCode, stderr } = await host.run(['sh', '-c', script, 'sh', unit], options);
  if (exitCode === 0) return;
  const program = unit.replace(/\.service$/, '');
  const words = (await lastWordsOf(host, program, signal)) || stderr;
  if (topology.userFiles) throw rejectionError(topology, host.name, `${program} does not start`, words);
  throw new HoldfastError(`${host.name}: ${program} does not start:\n${words}`);
}
