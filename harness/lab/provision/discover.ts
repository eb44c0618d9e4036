// Asks the hosts what the user's commands have built, as `holdfast attach` does.
import type { V1Node } from '@kubernetes/client-node';
import { findBalancerHosts } from '../../cluster/survey/balancer.ts';
import { detectDistributionName, distributionOfSurvey, hasProgram } from '../../cluster/survey/components.ts';
import { topologyFromSurvey } from '../../cluster/survey/discover.ts';
import { type HostSurvey, surveyHost } from '../../cluster/survey/host-survey.ts';
import { type KubernetesSurvey, surveyKubernetesApi } from '../../cluster/survey/kubernetes.ts';
import { findPodOfProgram } from '../../cluster/survey/manifests.ts';
import { connectToApiserver } from '../../cluster/survey/survey.ts';
import { findVip, resolveOnHost, type SurveyedVip } from '../../cluster/survey/vip.ts';
import type { DistributionName, HostPlan, ProcessName } from '../../domain/description.ts';
import { isLoopbackAddress } from '../../domain/endpoint.ts';
import { sideMachineAddresses, networkContains } from '../../domain/topology/addresses.ts';
import type { Topology } from '../../domain/topology/topology.ts';
import { listNodes } from '../../kube/calls.ts';
import { briefErrorReason, UsageError } from '../../util/errors.ts';
import { hostnameOfUrl } from '../../util/host-of-url.ts';
import { omit } from '../../util/omit.ts';
import type { LabStepContext } from '../build/context.ts';
import { chooseEndpoint, confirmRoles, untrueError, type UsedEndpoint } from './layout.ts';
import { awaitOrExplain, type Unready } from './readiness.ts';

export interface Layout {
  readonly topology: Topology;
  readonly distribution: DistributionName;
  readonly runtime: string;
}

interface ApiFacts {
  readonly kubernetes: KubernetesSurvey;
  readonly nodes: readonly V1Node[];
  readonly apiPort: number;
}

/** A distribution's unit may take a while to start its programs. */
function isMeantToRun(survey: HostSurvey, program: ProcessName): boolean {
  const { units = {} } = distributionOfSurvey(survey);
  const isStarting = survey.units.some((unit) => {
    const { starts = [] } = units[unit] ?? {};
    return starts.includes(program) && (program === 'kube-apiserver' || !starts.includes('kube-apiserver'));
  });
  return (
    isStarting ||
    (program === 'kubelet' ? survey.programs.kubelet !== undefined : hasProgram(survey, program))
  );
}

/**
 * Waits until every host has its part in the cluster.
 * @returns undefined if the commands have left no control plane
 * @throws UsageError if a host has no part, or if the topology says something untrue
 */
export function discoverLayout(context: LabStepContext): Promise<Layout | undefined> {
  return awaitOrExplain<Layout | undefined>(context, async () => {
    const surveys = await Promise.all(context.lab.hosts.map(surveyHost));
    const masters = surveys.filter((survey) => isMeantToRun(survey, 'kube-apiserver'));
    const answers = await Promise.all(
      masters.map((survey, index) => askApiserver(context, survey, index === 0)),
    );
    const silent = answers.filter((one): one is Unready => one !== undefined && 'what' in one);
    if (silent.length > 0) return { unready: silent };
    const [api] = answers as readonly (ApiFacts | undefined)[];
    const [master] = masters;
    if (!api || !master) return { done: undefined };
    const vip = await findEndpoint(context, surveys, master, api.apiPort);
    if ('what' in vip) return { unready: [vip] };
    const unready = surveys.flatMap((survey) => whyNoPart(survey, surveys, api, vip) ?? []);
    return unready.length > 0 ? { unready } : { done: describeLayout(context.topology, surveys, api, vip) };
  });
}

async function askApiserver(
  { lab }: LabStepContext,
  survey: HostSurvey,
  isFirst: boolean,
): Promise<ApiFacts | Unready | undefined> {
  try {
    const { client, apiPort } = await connectToApiserver(lab.host(survey.name), survey, lab.observer);
    try {
      const { status } = await client.request('GET', '/readyz');
      if (status !== 200) throw new Error(`/readyz answers with ${status}`);
      if (!isFirst) return undefined;
      const [kubernetes, nodes] = await Promise.all([
        surveyKubernetesApi(client, distributionOfSurvey(survey)),
        listNodes(client),
      ]);
      return { kubernetes, nodes, apiPort };
    } finally {
      client.close();
    }
  } catch (thrown) {
    const what = `the apiserver of ${survey.name} does not answer: ${briefErrorReason(thrown).split('\n')[0]}`;
    return { what, host: survey.name, logs: ['kube-apiserver-*', 'etcd-*'] };
  }
}

function whyNoPart(
  survey: HostSurvey,
  surveys: readonly HostSurvey[],
  { nodes }: ApiFacts,
  vip: SurveyedVip,
): Unready | undefined {
  const { name } = survey;
  const names = nodes.map(({ metadata }) => metadata?.name);
  if (names.includes(name)) return undefined;
  const hasOtherPart =
    hasProgram(survey, 'kube-apiserver') ||
    hasProgram(survey, 'etcd') ||
    findBalancerHosts(surveys, vip).includes(survey);
  if (hasOtherPart && !isMeantToRun(survey, 'kubelet')) return undefined;
  return {
    what: `the cluster lacks the node ${name}; it has ${names.join(', ') || 'none'}`,
    host: name,
    hint: 'let the commands join every host, and give each host of the topology the name of its node',
  };
}

async function resolveEndpoint(
  { lab, topology }: LabStepContext,
  host: string,
  server: string,
): Promise<UsedEndpoint> {
  const url = new URL(server);
  const name = hostnameOfUrl(url);
  const address =
    name === 'localhost' || name === '::1' ? '127.0.0.1' : await resolveOnHost(name, lab.host(host));
  // The gateway answers for every name that the lab lacks.
  if (address === sideMachineAddresses(topology).gateway && address !== name)
    throw new UsageError(`the name ${name} of the API has no address in the lab`, {
      hint: `add names: { ${name}: <its address> } to the topology`,
    });
  return {
    address,
    port: Number(url.port || 443),
    name: address === name || isLoopbackAddress(address) ? undefined : name,
  };
}

/** Returns the endpoints of the workers' kubelets, and then those of the administrators' kubeconfigs. */
function usedEndpoints(
  context: LabStepContext,
  surveys: readonly HostSurvey[],
): Promise<readonly UsedEndpoint[]> {
  const servers = [
    ...surveys
      .filter((one) => !hasProgram(one, 'kube-apiserver'))
      .map(({ name, kubeletAccess }) => [name, kubeletAccess?.server] as const),
    ...surveys
      .filter((one) => hasProgram(one, 'kube-apiserver'))
      .map(({ name, server }) => [name, server] as const),
  ];
  return Promise.all(
    servers.flatMap(([host, server = '']) =>
      URL.canParse(server) ? resolveEndpoint(context, host, server) : [],
    ),
  );
}

async function findEndpoint(
  context: LabStepContext,
  surveys: readonly HostSurvey[],
  master: HostSurvey,
  apiPort: number,
): Promise<SurveyedVip | Unready> {
  const { lab, topology } = context;
  const used = await usedEndpoints(context, surveys);
  const { open, expected: { endpoint: written } = {} } = topology.provision ?? {};
  const said =
    written === undefined ? undefined : await resolveEndpoint(context, master.name, `https://${written}`);
  if (said && !open?.vip && said.address !== topology.vip.address)
    throw untrueError('endpoint', `${written}`, `also vip: ${topology.vip.address}`);
  const given = open?.vip
    ? said && { key: 'endpoint', address: said.address }
    : { key: 'vip', address: topology.vip.address };
  const chosen = chooseEndpoint(topology, surveys, used, given);
  if ('missing' in chosen)
    return { what: chosen.missing, host: master.name, logs: ['kube-vip*', 'keepalived*'] };
  const saidPort = written?.includes(':') ? said?.port : undefined;
  if (saidPort !== undefined && (chosen.port ?? saidPort) !== saidPort)
    throw untrueError('endpoint', `${written}`, `the cluster uses the port ${chosen.port}`);
  const { address, port = saidPort ?? apiPort, name = said?.name } = chosen;
  const own = topology.hosts.filter((host) => isLoopbackAddress(address) || host.address === address);
  if (own.length === 0) requireUsable(topology, address);
  const found: SurveyedVip =
    own.length > 0
      ? {
          address,
          port,
          prefixLength: 32,
          facts: { by: 'other' },
          instances: [],
          servedBy: own.map((host) => host.name),
        }
      : await findVip(`https://${address}:${port}`, surveys, lab.host(master.name));
  return { ...found, ...(name !== undefined && { name }) };
}

/** holdfast chose the network and the addresses of its own machines before it knew the VIP. */
function requireUsable(topology: Topology, address: string): void {
  const taken = [topology.observer.address, ...Object.values(sideMachineAddresses(topology))];
  if (networkContains(topology.network, address) && !taken.includes(address)) return;
  throw new UsageError(
    `the cluster's VIP ${address} is ${taken.includes(address) ? 'an address that holdfast uses' : `outside the network ${topology.network}`}`,
    {
      hint: `add vip: ${address} to the topology`,
    },
  );
}

function describeLayout(
  planned: Topology,
  surveys: readonly HostSurvey[],
  { kubernetes, nodes, apiPort }: ApiFacts,
  vip: SurveyedVip,
): Layout {
  const { name, observer, provision } = planned;
  const inventory = { name, observer, hosts: planned.hosts.map((host) => ({ name: host.name, ssh: {} })) };
  const found = topologyFromSurvey(inventory, observer.address, { kubernetes, surveys, vip });
  const hasWorkers = found.hosts.some(({ roles }) => roles.includes('node'));
  const hosts = planned.hosts.map((planOfHost, index): HostPlan => {
    const plan = omit(planOfHost, 'priority', 'etcdName', 'etcdDataDir');
    const surveyed = found.hosts[index] ?? plan;
    const node = nodes.find(({ metadata }) => metadata?.name === plan.name);
    // Taints such as not-ready pass.
    const takesPods =
      node !== undefined &&
      !node.spec?.taints?.some(
        ({ key, effect }) => effect !== 'PreferNoSchedule' && !key.startsWith('node.kubernetes.io/'),
      );
    const mayHoldVip = vip.instances.some(({ host }) => host === plan.name) || plan.address === vip.address;
    const given = provision?.open?.rolesOf.includes(plan.name) ? undefined : plan.roles;
    return {
      ...omit(surveyed, 'ssh'),
      ...plan,
      roles: confirmRoles(surveyed, given, { takesPods, hasWorkers, mayHoldVip }),
    };
  });
  const [distribution = 'kubeadm'] = surveys.flatMap(
    (one) => (hasProgram(one, 'kube-apiserver') && detectDistributionName(one)) || [],
  );
  const { distribution: said = distribution } = provision?.expected ?? {};
  if (said !== distribution)
    throw untrueError('distribution', said, `your commands installed ${distribution}`);
  const kept = omit(planned, 'haproxy', 'balancer', 'hasEtcdPods', 'etcdServers');
  const hasEndpoint = vip.port !== apiPort || vip.name !== undefined;
  const topology: Topology = {
    ...kept,
    hosts,
    vip: found.vip,
    keepalived: found.keepalived,
    podNetwork: found.podNetwork,
    serviceNetwork: found.serviceNetwork,
    kubernetesVersion: kubernetes.version,
    apiPort,
    ...(hasEndpoint && { endpoint: { port: vip.port, ...(vip.name !== undefined && { name: vip.name }) } }),
    ...(surveys.some(({ pods }) => findPodOfProgram(pods, 'etcd')) && { hasEtcdPods: true }),
  };
  return { topology, distribution, runtime: kubernetes.nodes[0]?.runtime ?? 'containerd' };
}
