// Finds problems that would stop the upgrade of a control-plane node halfway, or that would change the node's settings.
import type { Cluster } from '../cluster/cluster.ts';
import { kubeadmUpgradeArgs } from '../cluster/inspection/kubeadm-config.ts';
import { type Host, shellQuote } from '../hosts/host.ts';
import { requireValidUpgradePath } from '../lab/images/next-release.ts';
import { CONTROL_PLANE_PROGRAMS } from '../domain/control-plane-pods.ts';
import { jobUnitName } from './host-job.ts';
import { checkNoRunningJobScript, checkProgramsScript, findObstaclesOnHost } from './obstacles.ts';
import { stackedEtcdPrograms } from './operation.ts';
import { findLostSettings, readKubeadmInput } from './rewritten-files.ts';
import { outdatedMasters, UPGRADE_JOB_NAME } from './upgrade-programs.ts';

/**
 * Checks both the upgrade of the pods and the upgrade of kubelet, because the host continues with kubelet by itself. It works without
 * `prepareUpgrade`.
 */
export async function upgradeObstacles(cluster: Cluster, host: Host): Promise<readonly string[]> {
  const { topology } = cluster;
  const { version, names } = await outdatedMasters(cluster);
  if (!names.includes(host.name))
    return [`${host.name} is newer than ${version}: upgrade ${names.join(', ')} first`];
  if (topology.upgrade) requireValidUpgradePath(version, topology.upgrade.to);
  const checks = [
    checkProgramsScript('kubectl', 'curl', 'systemd-run'),
    checkNoRunningJobScript(jobUnitName(UPGRADE_JOB_NAME)),
  ];
  const missing = [
    ...(await findObstaclesOnHost(host, checks.join('\n'))),
    ...(await installCommandObstacles(cluster, host)),
  ];
  if (missing.length > 0) return missing;
  const hasCommands = topology.upgrade && 'kubeadm' in topology.upgrade;
  const keepsEtcd = !hasCommands || kubeadmUpgradeArgs(topology).includes('--etcd-upgrade=false');
  const programs = [
    ...CONTROL_PLANE_PROGRAMS,
    ...(keepsEtcd ? [] : stackedEtcdPrograms(topology, host.name)),
  ];
  return findLostSettings(host, programs, await readKubeadmInput(host, topology));
}

/** Checks the install commands in the inventory. They cannot be run as a test, so only their syntax and their first program are checked. */
export async function installCommandObstacles({ topology }: Cluster, host: Host): Promise<readonly string[]> {
  const { upgrade } = topology;
  if (!upgrade || !('kubeadm' in upgrade)) return [];
  const checks = (['kubeadm', 'kubelet'] as const).flatMap((key) => {
    // A program with a relative path is not checked, because the path is resolved in the upgrade folder.
    const [, program] = /^\s*(?:\w+=[\w-]*\s+)*(\/[\w./-]+|[\w-]+)(?:\s|$)/.exec(upgrade[key]) ?? [];
    return [
      `sh -nc ${shellQuote([upgrade[key]])} 2> /dev/null || echo "cannot run upgrade.${key}, which has a syntax error"`,
      ...(program
        ? [`command -v ${program} > /dev/null || echo "has no ${program}, which upgrade.${key} runs"`]
        : []),
    ];
  });
  return findObstaclesOnHost(host, checks.join('\n'));
}
