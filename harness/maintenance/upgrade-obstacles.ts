// Finds problems that would stop the upgrade of a control-plane node halfway, or that would change the node's settings.
import type { Cluster } from '../cluster/cluster.ts';
import { upgradeWords } from '../cluster/inspection/kubeadm-config.ts';
import { type Host, shellQuote } from '../hosts/host.ts';
import { requireNext } from '../lab/images/next-release.ts';
import { CONTROL_PLANE } from '../domain/control-plane-pods.ts';
import { jobUnit } from './host-job.ts';
import { needsNoRunningJob, needsPrograms, obstaclesOn } from './obstacles.ts';
import { stackedEtcd } from './operation.ts';
import { lostSettings, readKubeadmInput } from './rewritten-files.ts';
import { outdatedMasters, UPGRADE_JOB } from './upgrade-programs.ts';

/**
 * Checks both the upgrade of the pods and the upgrade of kubelet, because the host continues with kubelet by itself. It works without
 * `prepareUpgrade`.
 */
export async function upgradeObstacles(cluster: Cluster, host: Host): Promise<readonly string[]> {
  const { topology } = cluster;
  const { version, names } = await outdatedMasters(cluster);
  if (!names.includes(host.name))
    return [`${host.name} is newer than ${version}: upgrade ${names.join(', ')} first`];
  if (topology.upgrade) requireNext(version, topology.upgrade.to);
  const checks = [needsPrograms('kubectl', 'curl', 'systemd-run'), needsNoRunningJob(jobUnit(UPGRADE_JOB))];
  const missing = [
    ...(await obstaclesOn(host, checks.join('\n'))),
    ...(await installerObstacles(cluster, host)),
  ];
  if (missing.length > 0) return missing;
  const hasCommands = topology.upgrade && 'kubeadm' in topology.upgrade;
  const keepsEtcd = !hasCommands || upgradeWords(topology).includes('--etcd-upgrade=false');
  const programs = [...CONTROL_PLANE, ...(keepsEtcd ? [] : stackedEtcd(topology, host.name))];
  return lostSettings(host, programs, await readKubeadmInput(host, topology));
}

/** Checks the install commands in the inventory. They cannot be run as a test, so only their syntax and their first program are checked. */
export async function installerObstacles({ topology }: Cluster, host: Host): Promise<readonly string[]> {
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
  return obstaclesOn(host, checks.join('\n'));
}
