// Surveys the hosts and the API of a running cluster to find out how it is built, without changing anything.
import type { Host } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { createApiserverClient, type KubeClient } from '../../kube/client.ts';
import type { ClusterDescription, HostPlan, ProcessName } from '../../domain/description.ts';
import { DISTRIBUTIONS } from '../../domain/distributions.ts';
import { endpointPort, bracketIfIpv6, releaseFactsOf, CONTAINER_RUNTIME_UNITS } from '../../domain/facts.ts';
import { releaseFacts } from '../../domain/release-facts.ts';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { USER_AGENT } from '../../util/user-agent.ts';
import { readCredentials } from '../host-credentials.ts';
import { detectBalancer, detectBalancerComponents } from './balancer.ts';
import { findTlsServerName } from './certified-name.ts';
import { detectComponents, detectDistributionName, hasProgram, distributionOfSurvey } from './components.ts';
import { detectEtcdClientSettings, detectEtcdListenUrls, mapApiserversToEtcd } from './etcd.ts';
import { type HostSurvey, surveyHost } from './host-survey.ts';
import { type KubernetesSurvey, surveyKubernetesApi } from './kubernetes.ts';
import { flagValue, toHostPath, findPodOfProgram, type RunningProgram } from './manifests.ts';
import { findProgramOnHost } from './settings.ts';
import { detectClusterTimers } from './timers.ts';
import { readProgramVersions } from './versions.ts';
import { endpointWithoutVip, findVip, type SurveyedVip } from './vip.ts';

/** The raw results of surveying a cluster's hosts and API. */
export interface ClusterSurvey {
  readonly kubernetes: KubernetesSurvey;
  /** One survey per host, in the same order as the hosts. */
  readonly surveys: readonly HostSurvey[];
  readonly vip: SurveyedVip;
  readonly apiPort: number;
  /** Whether the health endpoints respond to clients without credentials. */
  readonly isHealthPublic: boolean;
  readonly names?: Pick<ClusterDescription, 'serverName' | 'endpointName'>;
}

export interface ClusterSurveyOptions {
  readonly hosts: readonly Host[];
  readonly observer: Host;
  /** The "host" or "host:port" that clients use for the API. The default is the server in the administrator's kubeconfig. */
  readonly endpoint?: string | undefined;
  /** Set if the endpoint need not be looked for. */
  readonly knownEndpoint?: SurveyedVip | undefined;
  /** The name to verify in an apiserver's certificate instead of its address. */
  readonly serverName?: string | undefined;
  /** The name to verify in the certificate when connecting through the endpoint, if an earlier survey found one. */
  readonly knownName?: string | undefined;
  /** The function that surveys a host. The default is `surveyHost`. */
  readonly surveyOf?: typeof surveyHost | undefined;
}

const REQUEST_TIMEOUT_MS = 10_000;
const DEFAULT_API_PORT = 6443;

/** @throws UsageError if no host runs a control plane */
export async function surveyHostsAndApi({
  hosts,
  observer,
  endpoint = '',
  knownEndpoint,
  serverName,
  knownName,
  surveyOf = surveyHost,
}: ClusterSurveyOptions): Promise<ClusterSurvey> {
  const surveys = await Promise.all(hosts.map((host) => surveyOf(host)));
  const survey = surveys.find((one) => hasProgram(one, 'kube-apiserver'));
  const master = hosts.find(({ name }) => name === survey?.name);
  if (!survey || !master) {
    const distributions = Object.keys(DISTRIBUTIONS).join(', ');
    throw new UsageError('no control-plane node found: no host in the inventory runs an apiserver', {
      hint: `add the control-plane nodes to the inventory; holdfast finds those of ${distributions}`,
    });
  }
  const { kubeconfig } = distributionOfSurvey(survey);
  if (survey.server === undefined) {
    throw new UsageError(`${master.name}: cannot read ${kubeconfig}`, {
      hint: survey.isRoot
        ? 'copy an administrator kubeconfig to that path'
        : 'set ssh: { sudo: true } in the inventory',
    });
  }
  const { apiPort, clientFor, client, ownName } = await connectToApiserver(
    master,
    survey,
    observer,
    serverName,
  );
  const kubernetes = await surveyKubernetesApi(client, distributionOfSurvey(survey)).finally(() =>
    client.close(),
  );
  const server = /:\d+$/.test(endpoint) ? endpoint : `${endpoint}:${apiPort}`;
  const vip =
    knownEndpoint ?? (await findVip(endpoint === '' ? survey.server : `https://${server}`, surveys, master));
  const isHealthPublic = await allowsAnonymousHealthCheck(observer, vip, kubernetes.version);
  const endpointName = knownName ?? (await findTlsServerName(clientFor(vip), vip.name));
  const names = {
    // The name was given for the planned release. The release that really runs may imply none, while its certificates still need it.
    ...(ownName !== undefined && { serverName: ownName }),
    ...(endpointName !== undefined && { endpointName }),
  };
  return { kubernetes, surveys, vip, apiPort, isHealthPublic, names };
}

interface ApiserverConnection {
  readonly apiPort: number;
  readonly client: KubeClient;
  /** The name that the apiserver's certificate has in place of its address. */
  readonly ownName: string | undefined;
  readonly clientFor: (at: Pick<SurveyedVip, 'address' | 'port'>) => (name?: string) => KubeClient;
}

/** Connects from the observer to the apiserver of one host, with the administrator's credentials of that host. */
export async function connectToApiserver(
  master: Host,
  survey: HostSurvey,
  observer: Host,
  serverName?: string,
): Promise<ApiserverConnection> {
  const apiserver = findProgramOnHost(survey, 'kube-apiserver');
  const apiPort = Number(flagValue(apiserver, 'secure-port') ?? DEFAULT_API_PORT);
  const credentials = await readCredentials(master);
  const clientFor: ApiserverConnection['clientFor'] = (at) => (name) =>
    createApiserverClient(at, credentials, { from: observer, serverName: name });
  const own = clientFor({
    address: flagValue(apiserver, 'advertise-address') ?? master.address,
    port: apiPort,
  });
  const ownName = serverName ?? (await findTlsServerName(own));
  return { apiPort, clientFor, ownName, client: own(ownName) };
}

/** @param plans the plans of the surveyed hosts, in the same order as the surveys */
export async function descriptionFromSurvey(
  { kubernetes, surveys, vip, apiPort, isHealthPublic, names }: ClusterSurvey,
  plans: readonly HostPlan[],
  hosts: readonly Host[],
): Promise<Omit<ClusterDescription, 'isLab'>> {
  const { timers, unknown } = detectClusterTimers(surveys, kubernetes);
  const { servers, unknown: unknownServers } = mapApiserversToEtcd(surveys, plans);
  const { lease } = vip.facts;
  const [distribution] = surveys
    .filter((survey) => hasProgram(survey, 'kube-apiserver'))
    .flatMap((survey) => detectDistributionName(survey) ?? []);
  const runtime = kubernetes.nodes[0]?.runtime ?? 'containerd';
  const { balancer } = detectBalancer(surveys, vip);
  return {
    ...(distribution && { distribution }),
    kubernetesVersion: kubernetes.version,
    components: [
      ...surveys.flatMap((survey, index) =>
        detectComponents(survey, plans[index]?.name ?? survey.name, CONTAINER_RUNTIME_UNITS[runtime]),
      ),
      ...(balancer ? detectBalancerComponents(surveys, plans, balancer.port ?? vip.port, vip) : []),
    ],
    apiPort,
    ...(vip.port !== apiPort && { endpointPort: vip.port }),
    ...names,
    ...(!isHealthPublic && { health: 'authenticated' as const }),
    etcd: { servers, ...detectEtcdClientSettings(surveys), ...detectEtcdListenUrls(surveys) },
    timers,
    unknown: [
      ...unknown,
      ...unknownServers,
      ...(lease?.isGuess ? [`the times of kube-vip's lease: ${lease.from ?? ''}`] : []),
      ...(await findUnreadableCertificates(hosts, surveys)),
    ],
    vip: vip.facts,
    ...(balancer && { balancer }),
    runtime,
    hasWorkload: kubernetes.hasWorkload,
  };
}

/** Returns the current description of a lab or an attached cluster. */
export async function surveyCluster(
  testbed: Testbed,
  surveyOf?: typeof surveyHost,
): Promise<ClusterDescription> {
  const { hosts, observer, descriptor } = testbed;
  const { topology } = descriptor;
  const endpoint = `${bracketIfIpv6(topology.vip.address)}:${endpointPort(topology)}`;
  const { serverName } = releaseFactsOf(topology);
  const findings = await surveyHostsAndApi({
    hosts,
    observer,
    endpoint,
    knownEndpoint: endpointWithoutVip(topology),
    serverName,
    knownName: topology.cluster.endpointName,
    surveyOf,
  });
  const [description, versions] = await Promise.all([
    descriptionFromSurvey(findings, topology.hosts, hosts),
    readProgramVersions(testbed, findings.kubernetes.nodes),
  ]);
  return { isLab: topology.cluster.isLab, ...description, versions };
}

/** Returns the first process or pod that runs the program. Its flags are assumed to be the same on all hosts. */
export function findProgramOnAnyHost(
  surveys: readonly HostSurvey[],
  program: ProcessName,
): RunningProgram | undefined {
  return surveys.flatMap((survey) => findProgramOnHost(survey, program) ?? [])[0];
}

/**
 * Tests whether the health endpoint responds without credentials, through the address that all clients use.
 * @throws EnvironmentError if the observer cannot reach that address, because it then cannot measure anything
 */
async function allowsAnonymousHealthCheck(
  observer: Host,
  { address, port }: SurveyedVip,
  kubernetesVersion: string,
): Promise<boolean> {
  const url = `https://${bracketIfIpv6(address)}:${port}${releaseFacts(kubernetesVersion).readyPath}`;
  const argv = ['curl', '-sSk', '-m', '5', '-o', '/dev/null', '-w', '%{http_code}', '-A', USER_AGENT, url];
  try {
    const { stdout } = await observer.run(argv, { timeoutMs: REQUEST_TIMEOUT_MS });
    return !['401', '403'].includes(stdout.trim());
  } catch (thrown) {
    throw new EnvironmentError(`the observer ${observer.name} cannot reach the API at ${url}`, {
      cause: thrown,
      hint: 'choose an observer that has curl and can reach the API like its clients',
    });
  }
}

/**
 * Returns the host path of the apiserver's serving certificate. Without --tls-cert-file, the apiserver generates a certificate in
 * --cert-dir.
 */
export function apiserverCertificatePath(survey: HostSurvey): string {
  const program = findProgramOnHost(survey, 'kube-apiserver');
  const folder = flagValue(program, 'cert-dir') ?? '/var/run/kubernetes';
  const path = flagValue(program, 'tls-cert-file') ?? `${folder}/apiserver.crt`;
  return toHostPath(findPodOfProgram(survey.pods, 'kube-apiserver') ?? {}, path);
}

/** Reports serving certificates that cannot be read. Probes need them to tell which apiserver responded. */
async function findUnreadableCertificates(
  hosts: readonly Host[],
  surveys: readonly HostSurvey[],
): Promise<readonly string[]> {
  const masters = surveys.filter((survey) => findProgramOnHost(survey, 'kube-apiserver'));
  const found = masters.map(async (survey) => {
    const path = apiserverCertificatePath(survey);
    const host = hosts.find(({ name }) => name === survey.name);
    const test = await host?.run(['test', '-r', path], { acceptExitCodes: [0, 1] });
    if (test?.exitCode === 0) return [];
    return [`which apiserver answers: its certificate ${path} on ${survey.name} is not readable`];
  });
  return (await Promise.all(found)).flat();
}
