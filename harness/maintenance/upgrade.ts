// The two steps in which a control-plane node gets the next minor release: kubeadm replaces the control-plane pods, then kubelet is
// replaced. The new kubelet restarts all static pods, because it calculates their UIDs differently (kubernetes/kubernetes,
// pkg/kubelet/config/common.go: a hash of all fields of the pod).
import type { Cluster } from '../cluster/cluster.ts';
import type { Host } from '../hosts/host.ts';
import { call } from '../kube/calls.ts';
import { removeMarker } from '../lab/build/marker.ts';
import { CONTROL_PLANE } from '../model/control-plane-pods.ts';
import { etcdCurl } from '../model/etcd-shell.ts';
import { supervisorOf } from '../model/facts.ts';
import type { Evidence } from '../record/events.ts';
import { HoldfastError } from '../util/errors.ts';
import { waitFor } from '../util/wait.ts';
import { type HostJob, startJob, untilStage } from './host-job.ts';
import { keeperOf, type Operation, restarting, stackedEtcd } from './operation.ts';
import {
  KUBELET_UPGRADED,
  outdatedMasters,
  PODS_UPGRADED,
  PROCEED,
  UPGRADE_FOLDER,
  UPGRADE_JOB,
} from './upgrade-programs.ts';

const BACK_TIMEOUT_MS = 120_000;
/** A new kubelet restarts the pods within 5 s, if at all. */
const RESTARTS_WITHIN_S = 30;

/** Its stage "refused": the apiserver or etcd refuses connections (curl's exit code 7). "settled": the new kubelet restarted nothing. */
function upgradeJob({ testbed, topology }: Cluster, name: string): HostJob {
  const requests = [
    `curl -sk -m 1 https://127.0.0.1:${topology.cluster.apiPort}/livez`,
    ...stackedEtcd(topology, name).map(() => etcdCurl(topology, name, 'version', 1)),
  ];
  const look = [
    `[ -z "$(find ${KUBELET_UPGRADED} -mmin +${RESTARTS_WITHIN_S / 60} 2> /dev/null)" ] || echo settled`,
    ...requests.map((request) => `${request} > /dev/null || [ $? != 7 ] || echo refused`),
  ].join('\n');
  const place = { host: testbed.host(name), name: UPGRADE_JOB, folder: UPGRADE_FOLDER };
  return { ...place, lastStage: KUBELET_UPGRADED, canResume: true, look };
}

/**
 * kubeadm replaces the control-plane pods. Requires `prepareUpgrade`. The host upgrades itself, so it also finishes without holdfast, and then
 * upgrades kubelet, too.
 * @param meanwhile runs after the first of these pods has ended. If the host loses its power, the upgrade is continued afterwards
 */
export function upgradePods(cluster: Cluster, name: string, meanwhile?: () => Promise<void>): Operation {
  const { testbed, topology } = cluster;
  const job = upgradeJob(cluster, name);
  return {
    kind: 'kubeadm-upgrade',
    host: name,
    effect: restarting(name, [...CONTROL_PLANE, ...stackedEtcd(topology, name)]),
    changes: ['manifests'],
    begin: async () => {
      const { version, names } = await outdatedMasters(cluster);
      if (!names.includes(name))
        throw new HoldfastError(`${name} is newer than ${version}: upgrade ${names.join(', ')} first`);
      // No later run may take the lab for one of its former release.
      if (topology.cluster.isLab) await removeMarker(testbed);
      await startJob(job);
      return untilStage(job, ['refused', PODS_UPGRADED]);
    },
    finish: async () => {
      await meanwhile?.();
      await untilStage(job, [PODS_UPGRADED]);
      return [await apiserverVersion(cluster, job.host)];
    },
  };
}

/** Requires `upgradePods`. */
export function upgradeKubelet(cluster: Cluster, name: string): Operation {
  const { topology } = cluster;
  const job = upgradeJob(cluster, name);
  const keeper = keeperOf(topology).filter((one) => supervisorOf(one, topology, name) === 'static-pod');
  return {
    kind: 'kubelet-upgrade',
    host: name,
    effect: restarting(name, [...CONTROL_PLANE, ...stackedEtcd(topology, name), ...keeper, 'kubelet']),
    changes: ['manifests'],
    begin: async () => {
      await job.host.run(['touch', `${UPGRADE_FOLDER}/${PROCEED}`]);
      return untilStage(job, ['refused', 'settled']);
    },
    finish: async () => {
      await untilStage(job, [KUBELET_UPGRADED]);
      return [await kubeletVersion(cluster, name), await apiserverVersion(cluster, job.host)];
    },
  };
}

async function apiserverVersion({ topology }: Cluster, host: Host): Promise<Evidence> {
  const wanted = await wantedVersion(host);
  const argv = ['curl', '-fsk', '-m', '2', `https://127.0.0.1:${topology.cluster.apiPort}/version`];
  const holds = await reaches(`the apiserver on ${host.name}`, async () =>
    (await host.run(argv)).stdout.includes(`"${wanted}"`),
  );
  return evidenceOf('the apiserver', host.name, { holds, wanted });
}

async function kubeletVersion(cluster: Cluster, name: string): Promise<Evidence> {
  const wanted = await wantedVersion(cluster.testbed.host(name));
  const holds = await reaches(`the version of ${name}`, async () => {
    const node = await call(cluster, ({ core }) => core.readNode({ name }));
    return node.status?.nodeInfo?.kubeletVersion === wanted;
  });
  return evidenceOf('the API', name, { holds, wanted });
}

async function wantedVersion(host: Host): Promise<string> {
  return (await host.download(`${UPGRADE_FOLDER}/version`)).toString().trim();
}

async function reaches(what: string, isReached: () => Promise<boolean>): Promise<boolean> {
  const limit = { timeoutMs: BACK_TIMEOUT_MS, intervalMs: 500 };
  return waitFor(what, limit, async () =>
    (await isReached()) ? { done: true } : { missing: 'another version' },
  ).catch(() => false);
}

function evidenceOf(
  witness: string,
  host: string,
  { holds, wanted }: { readonly holds: boolean; readonly wanted: string },
): Evidence {
  return { witness, holds, detail: `${host} ${holds ? 'runs' : 'does not run'} ${wanted}` };
}
