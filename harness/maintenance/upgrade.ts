// The two steps in which a control-plane node gets the next minor release: kubeadm replaces the control-plane pods, then kubelet is
// replaced. The new kubelet restarts all static pods, because it calculates their UIDs differently (kubernetes/kubernetes,
// pkg/kubelet/config/common.go: a hash of all fields of the pod).
import type { VersionInfo } from '@kubernetes/client-node';
import type { Cluster } from '../cluster/cluster.ts';
import type { Host } from '../hosts/host.ts';
import { callTypedApi, requestJson } from '../kube/calls.ts';
import { removeCreationMarker } from '../lab/build/marker.ts';
import { CONTROL_PLANE_PROGRAMS } from '../domain/control-plane-pods.ts';
import { etcdCurlCommand } from '../domain/etcd-shell.ts';
import { supervisorOf } from '../domain/facts.ts';
import type { MaintenanceKind } from '../domain/fault-kinds.ts';
import type { Evidence } from '../record/events.ts';
import { asError } from '../util/errors.ts';
import { waitFor } from '../util/wait.ts';
import { type HostJob, JOB_SCRIPT_FILE, STAGE_UNDER_WAY, startJob, waitForJobStage } from './host-job.ts';
import {
  apiClientForHost,
  vipManagerPrograms,
  type MaintenanceOperation,
  restartEffect,
  stackedEtcdPrograms,
} from './operation.ts';
import { installCommandObstacles, upgradeObstacles } from './upgrade-obstacles.ts';
import {
  STAGE_KUBELET_UPGRADED,
  STAGE_PODS_UPGRADED,
  PROCEED_FILE,
  UPGRADE_FOLDER,
  UPGRADE_JOB_NAME,
} from './upgrade-programs.ts';

const RECOVERY_TIMEOUT_MS = 120_000;
/** If a new kubelet restarts the pods, it does so within 5 s. After this longer time, holdfast assumes that no restart follows. */
const POD_RESTART_WINDOW_S = 30;

/**
 * Describes the upgrade job, with two extra stages. "refused" means that the apiserver or etcd refuses connections (curl's exit code 7).
 * An apiserver fails requests before that, from the moment that it is no longer ready.
 * "settled" means that the new kubelet has had enough time to restart the pods.
 */
function upgradeJob({ testbed, topology }: Cluster, name: string): HostJob {
  const ifRefused = '|| [ $? != 7 ] || echo refused';
  const look = [
    `[ -z "$(find ${STAGE_KUBELET_UPGRADED} -mmin +${POD_RESTART_WINDOW_S / 60} 2> /dev/null)" ] || echo settled`,
    `status=$(curl -sk -m 1 -o /dev/null -w '%{http_code}' https://127.0.0.1:${topology.cluster.apiPort}/readyz) ${ifRefused}`,
    `case $status in 200 | 401 | 403) ;; *) echo ${STAGE_UNDER_WAY} ;; esac`,
    ...stackedEtcdPrograms(topology, name).map(
      () => `${etcdCurlCommand(topology, name, 'version', 1)} > /dev/null ${ifRefused}`,
    ),
  ].join('\n');
  const place = { host: testbed.host(name), name: UPGRADE_JOB_NAME, folder: UPGRADE_FOLDER };
  const afterFailure = `Neither the host nor holdfast heal continues it: remove the cause, then run there: sh ${UPGRADE_FOLDER}/${JOB_SCRIPT_FILE}`;
  return { ...place, lastStage: STAGE_KUBELET_UPGRADED, canResume: true, look, afterFailure };
}

/**
 * Returns the operation in which kubeadm replaces the control-plane pods. Call `prepareUpgrade` first. The host runs the upgrade itself, so
 * it finishes, including kubelet, even if holdfast is killed.
 * @param meanwhile runs after the first control-plane pod has stopped. If it cuts the host's power, the upgrade resumes afterwards.
 */
export function upgradePods(
  cluster: Cluster,
  name: string,
  meanwhile?: () => Promise<void>,
): MaintenanceOperation {
  const { testbed, topology } = cluster;
  const job = upgradeJob(cluster, name);
  return {
    kind: 'kubeadm-upgrade' satisfies MaintenanceKind,
    host: name,
    effect: restartEffect(name, [...CONTROL_PLANE_PROGRAMS, ...stackedEtcdPrograms(topology, name)]),
    changes: ['manifests'],
    obstacles: () => upgradeObstacles(cluster, job.host),
    begin: async () => {
      // The marker is removed so that later runs do not mistake the lab for a cluster of its former release.
      if (topology.cluster.isLab) await removeCreationMarker(testbed);
      await startJob(job);
      return waitForJobStage(job, ['refused', STAGE_PODS_UPGRADED]);
    },
    finish: async () => {
      await meanwhile?.();
      await waitForJobStage(job, [STAGE_PODS_UPGRADED]);
      return [await verifyApiserverVersion(cluster, job.host)];
    },
  };
}

/** Returns the operation that replaces kubelet. `upgradePods` must have run on the node first. */
export function upgradeKubelet(cluster: Cluster, name: string): MaintenanceOperation {
  const { topology } = cluster;
  const job = upgradeJob(cluster, name);
  const keeper = vipManagerPrograms(topology).filter(
    (one) => supervisorOf(one, topology, name) === 'static-pod',
  );
  return {
    kind: 'kubelet-upgrade' satisfies MaintenanceKind,
    host: name,
    effect: restartEffect(name, [
      ...CONTROL_PLANE_PROGRAMS,
      ...stackedEtcdPrograms(topology, name),
      ...keeper,
      'kubelet',
    ]),
    changes: ['manifests'],
    obstacles: () => installCommandObstacles(cluster, job.host),
    begin: async () => {
      await job.host.run(['touch', `${UPGRADE_FOLDER}/${PROCEED_FILE}`]);
      return waitForJobStage(job, ['refused', 'settled']);
    },
    finish: async () => {
      await waitForJobStage(job, [STAGE_KUBELET_UPGRADED]);
      return [await verifyKubeletVersion(cluster, name), await verifyApiserverVersion(cluster, job.host)];
    },
  };
}

/**
 * Waits until the host's apiserver reports the new version. The request uses holdfast's credentials, because the apiserver may refuse
 * anonymous requests.
 */
function verifyApiserverVersion(cluster: Cluster, host: Host): Promise<Evidence> {
  return waitForNewVersion('the apiserver', host, async () => {
    const { gitVersion } = await requestJson<VersionInfo>(
      apiClientForHost(cluster, host.name),
      'GET',
      '/version',
    );
    return gitVersion;
  });
}

function verifyKubeletVersion(cluster: Cluster, name: string): Promise<Evidence> {
  return waitForNewVersion('the API', cluster.testbed.host(name), async () => {
    const node = await callTypedApi(cluster, ({ core }) => core.readNode({ name }));
    return node.status?.nodeInfo?.kubeletVersion;
  });
}

async function waitForNewVersion(
  witness: string,
  host: Host,
  readVersion: () => Promise<string | undefined>,
): Promise<Evidence> {
  const wanted = (await host.download(`${UPGRADE_FOLDER}/version`)).toString().trim();
  const limit = { timeoutMs: RECOVERY_TIMEOUT_MS, intervalMs: 500 };
  return waitFor<Evidence>(`${host.name} to run ${wanted}`, limit, async () => {
    const version = await readVersion();
    const evidence = { witness, holds: true, detail: `${host.name} runs ${wanted}` };
    return version === wanted
      ? { done: evidence }
      : { missing: `it runs ${version ?? 'an unknown version'}` };
  }).catch((thrown: unknown) => ({ witness, holds: false, detail: asError(thrown).message }));
}
