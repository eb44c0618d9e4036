// The steps that create a cluster, with their dependencies.
import { hostsWithRole } from '../../../domain/description.ts';
import { hasLoopbackEndpoint, hasMovingVip } from '../../../domain/endpoint.ts';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import type { StepWithDependencies } from '../../../util/steps.ts';
import type { ClusterCreationContext } from '../context.ts';
import { replaceKubeadmFiles } from '../user-files/lay.ts';
import { importUserImages, installUserPodNetwork } from '../user-files/pods.ts';
import { checkUserFiles } from '../user-files/rejections.ts';
import { startServices } from '../user-files/units.ts';
import * as controlPlane from './control-plane.ts';
import { deployDns, verifyDns } from './dns.ts';
import { startEtcd } from './etcd.ts';
import { startGuards } from './guard.ts';
import { configureHosts, importImageOnMasters, verifyContainerd } from './hosts.ts';
import { startObserverBalancer } from './loopback.ts';
import * as services from './services.ts';
import { bindVip, isVipTakenOverLate, startFirstVipManager, startOtherVipManagers } from './vip.ts';

type ClusterStep = StepWithDependencies<Omit<ClusterCreationContext, 'signal'>>;

/** A step, or false if the topology does not need it. A dependency on such a step is ignored. */
type OptionalStep = ClusterStep | false;

function step(
  name: string,
  needs: readonly string[],
  timeoutS: number,
  work: (context: ClusterCreationContext) => Promise<void>,
): ClusterStep {
  const run: ClusterStep['run'] = (context, signal) => work({ ...context, signal });
  return { name, needs, timeoutMs: timeoutS * 1000, run };
}

export function clusterCreationSteps(topology: DescribedTopology): readonly ClusterStep[] {
  const steps = [...controlPlaneSteps(topology), ...podSteps(topology)].filter((one) => one !== false);
  const names = steps.map(({ name }) => name);
  return steps.map((one) => ({ ...one, needs: one.needs.filter((name) => names.includes(name)) }));
}

function controlPlaneSteps(topology: DescribedTopology): readonly OptionalStep[] {
  const [hasFiles, isLate] = [topology.userFiles !== undefined, isVipTakenOverLate(topology)];
  const [hasVip, isOnLoopback] = [hasMovingVip(topology), hasLoopbackEndpoint(topology)];
  const hasBalancers = hostsWithRole(topology, 'balancer').length > 0;
  const [program, role] = [
    topology.kubeVip ? 'kube-vip' : 'keepalived',
    hasBalancers ? 'balancer' : 'master',
  ];
  const [bound, first, others] = [
    `VIP bound to the first ${role}`,
    `${program} on the first ${role}`,
    `${program} on the other ${role}s`,
  ];
  const configured = ['hosts configured', 'your files checked'];
  const initialized = ['first master initialized', first];
  const joined = ['other masters joined', "kubeadm's files replaced"];
  const needsOfInit = ['first master prepared', 'etcd running', 'services started', isLate ? bound : first];
  return [
    step('hosts configured', [], 120, configureHosts),
    hasFiles && step('your files checked', ['hosts configured'], 60, checkUserFiles),
    step('containerd running', configured, hasFiles ? 900 : 120, async (context) => {
      await verifyContainerd(context);
      await importImageOnMasters(context, context.endpointImage);
      await importUserImages(context);
    }),
    !topology.hasEtcdPods && step('etcd running', configured, 180, startEtcd),
    hasVip && step(bound, configured, 60, bindVip),
    (hasFiles || hasBalancers || isOnLoopback) &&
      step('services started', [...configured, bound], 120, startServices),
    hasVip && !isLate && step(first, [bound], 120, startFirstVipManager),
    step('first master prepared', ['containerd running'], 190, controlPlane.prepareFirstMaster),
    step('first master initialized', needsOfInit, 430, controlPlane.initializeControlPlane),
    hasVip && isLate && step(first, ['first master initialized'], 120, startFirstVipManager),
    hasWorkers(topology) && step('nodes joined', initialized, 120, controlPlane.joinNodes),
    step('other masters joined', initialized, topology.hasEtcdPods ? 480 : 120, controlPlane.joinMasters),
    // The user's documents may switch the elections off, which the survey then reports.
    !hasFiles &&
      step('leader election verified', ['other masters joined'], 190, controlPlane.verifyLeaderElection),
    hasFiles &&
      step("kubeadm's files replaced", ['nodes joined', 'other masters joined'], 200, replaceKubeadmFiles),
    hasWorkers(topology) &&
      step('nodes labelled', ['nodes joined', ...joined], 90, (context) =>
        controlPlane.labelNodesWithRole(context, 'node'),
      ),
    step('masters labelled', joined, 90, (context) => controlPlane.labelNodesWithRole(context, 'master')),
    hasVip && step(others, joined, 120, startOtherVipManagers),
    isOnLoopback && step('balancer on the observer', joined, 60, startObserverBalancer),
    step(
      `${hasVip ? 'VIP' : 'endpoint'} answering`,
      [...joined, others, 'balancer on the observer'],
      90,
      services.verifyVip,
    ),
  ];
}

function podSteps(topology: DescribedTopology): readonly OptionalStep[] {
  const { guard, dns = 'none', userFiles } = topology;
  const labelled = ['nodes labelled', 'masters labelled'];
  const ready = ['all hosts Ready'];
  return [
    userFiles?.podNetwork !== undefined && step('pod network applied', labelled, 200, installUserPodNetwork),
    step('all hosts Ready', [...labelled, 'pod network applied'], 120, controlPlane.awaitHostsReady),
    step('kube-proxy on every host', ready, 200, controlPlane.awaitKubeProxy),
    // The workload waits for all hosts, because otherwise all its pods would be scheduled on the first worker that becomes Ready.
    hasWorkers(topology) && step('workload deployed', ready, 30, services.deployWorkload),
    hasWorkers(topology) && step('workload answering', ['workload deployed'], 120, services.verifyWorkload),
    guard === 'on' && step('guard on every master', ['VIP answering', ...ready], 30, startGuards),
    dns !== 'none' && step('DNS deployed', ready, 30, deployDns),
    dns !== 'none' && step('DNS answering', ['DNS deployed', 'workload answering'], 120, verifyDns),
  ];
}

function hasWorkers(topology: DescribedTopology): boolean {
  return hostsWithRole(topology, 'node').length > 0;
}
