// Surveys the hosts and the API of a running cluster to find out how it is built, without changing anything.
import type { Host } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { clientOn } from '../../kube/client.ts';
import type { ClusterDescription, HostPlan, ProcessName } from '../../domain/description.ts';
import { DISTRIBUTIONS } from '../../domain/distributions.ts';
import { endpointPort, inUrl, releaseOf, RUNTIME_UNITS } from '../../domain/facts.ts';
import { releaseFacts } from '../../domain/release-facts.ts';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { USER_AGENT } from '../../util/user-agent.ts';
import { readCredentials } from '../host-credentials.ts';
import { balancerOf } from './balancer.ts';
import { certifiedName } from './certified-name.ts';
import { componentsOn, distributionOf, hasProgram, rowOf } from './components.ts';
import { etcdClientOf, etcdListenersOf, etcdServersOf } from './etcd.ts';
import { type HostSurvey, surveyHost } from './host-survey.ts';
import { type FoundKubernetes, readKubernetes } from './kubernetes.ts';
import { flagOf, onHost, podRunning, type RunningProgram } from './manifests.ts';
import { programOn } from './settings.ts';
import { timersOf } from './timers.ts';
import { findVip, type FoundVip } from './vip.ts';

/** The raw results of surveying a cluster's hosts and API. */
export interface Findings {
  readonly kubernetes: FoundKubernetes;
  /** One survey per host, in the same order as the hosts. */
  readonly surveys: readonly HostSurvey[];
  readonly vip: FoundVip;
  readonly apiPort: number;
  /** Whether the health endpoints respond to clients without credentials. */
  readonly isHealthPublic: boolean;
  readonly names?: Pick<ClusterDescription, 'serverName' | 'endpointName'>;
}

export interface Subject {
  readonly hosts: readonly Host[];
  readonly observer: Host;
  /** The "host" or "host:port" that clients use for the API. The default is the server in the administrator's kubeconfig. */
  readonly endpoint?: string | undefined;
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
export async function inspectCluster({
  hosts,
  observer,
  endpoint = '',
  serverName,
  knownName,
  surveyOf = surveyHost,
}: Subject): Promise<Findings> {
  const surveys = await Promise.all(hosts.map((host) => surveyOf(host)));
  const survey = surveys.find((one) => hasProgram(one, 'kube-apiserver'));
  const master = hosts.find(({ name }) => name === survey?.name);
  if (!survey || !master) {
    const distributions = Object.keys(DISTRIBUTIONS).join(', ');
    throw new UsageError('no control-plane node found: no host in the inventory runs an apiserver', {
      hint: `add the control-plane nodes to the inventory; holdfast finds those of ${distributions}`,
    });
  }
  const apiserver = programOn(survey, 'kube-apiserver');
  const { kubeconfig } = rowOf(survey);
  if (survey.server === undefined) {
    throw new UsageError(`${master.name}: cannot read ${kubeconfig}`, {
      hint: survey.isRoot
        ? 'copy an administrator kubeconfig to that path'
        : 'set ssh: { sudo: true } in the inventory',
    });
  }
  const apiPort = Number(flagOf(apiserver, 'secure-port') ?? DEFAULT_API_PORT);
  const credentials = await readCredentials(master);
  const clientFor = (at: Pick<FoundVip, 'address' | 'port'>) => (name?: string) =>
    clientOn(at, credentials, { from: observer, serverName: name });
  const own = clientFor({ address: flagOf(apiserver, 'advertise-address') ?? master.address, port: apiPort });
  const ownName = serverName ?? (await certifiedName(own));
  const client = own(ownName);
  const kubernetes = await readKubernetes(client, rowOf(survey)).finally(() => client.close());
  const server = /:\d+$/.test(endpoint) ? endpoint : `${endpoint}:${apiPort}`;
  const vip = await findVip(endpoint === '' ? survey.server : `https://${server}`, surveys, master);
  const isHealthPublic = await answersAnybody(observer, vip, kubernetes.version);
  const endpointName = knownName ?? (await certifiedName(clientFor(vip), vip.name));
  const names = {
    ...(ownName !== serverName && ownName !== undefined && { serverName: ownName }),
    ...(endpointName !== undefined && { endpointName }),
  };
  return { kubernetes, surveys, vip, apiPort, isHealthPublic, names };
}

/** @param plans the plans of the surveyed hosts, in the same order as the surveys */
export async function describeCluster(
  { kubernetes, surveys, vip, apiPort, isHealthPublic, names }: Findings,
  plans: readonly HostPlan[],
  hosts: readonly Host[],
): Promise<Omit<ClusterDescription, 'isLab'>> {
  const { timers, unknown } = timersOf(surveys, kubernetes);
  const { servers, unknown: unknownServers } = etcdServersOf(surveys, plans);
  const { lease } = vip.facts;
  const [distribution] = surveys
    .filter((survey) => hasProgram(survey, 'kube-apiserver'))
    .flatMap((survey) => distributionOf(survey) ?? []);
  const runtime = kubernetes.nodes[0]?.runtime ?? 'containerd';
  return {
    ...(distribution && { distribution }),
    kubernetesVersion: kubernetes.version,
    components: surveys.flatMap((survey, index) =>
      componentsOn(survey, plans[index]?.name ?? survey.name, RUNTIME_UNITS[runtime]),
    ),
    apiPort,
    ...(vip.port !== apiPort && { endpointPort: vip.port }),
    ...names,
    ...(!isHealthPublic && { health: 'authenticated' as const }),
    etcd: { servers, ...etcdClientOf(surveys), ...etcdListenersOf(surveys) },
    timers,
    unknown: [
      ...unknown,
      ...unknownServers,
      ...(lease?.isGuess ? [`the times of kube-vip's lease: ${lease.from ?? ''}`] : []),
      ...(await unreadableCertificates(hosts, surveys)),
    ],
    vip: vip.facts,
    ...balancerOf(surveys, vip),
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
  const endpoint = `${inUrl(topology.vip.address)}:${endpointPort(topology)}`;
  const { serverName } = releaseOf(topology);
  const findings = await inspectCluster({
    hosts,
    observer,
    endpoint,
    serverName,
    knownName: topology.cluster.endpointName,
    surveyOf,
  });
  return { isLab: topology.cluster.isLab, ...(await describeCluster(findings, topology.hosts, hosts)) };
}

/** Returns the first process or pod that runs the program. Its flags are assumed to be the same on all hosts. */
export function programIn(surveys: readonly HostSurvey[], program: ProcessName): RunningProgram | undefined {
  return surveys.flatMap((survey) => programOn(survey, program) ?? [])[0];
}

/**
 * Tests whether the health endpoint responds without credentials, through the address that all clients use.
 * @throws EnvironmentError if the observer cannot reach that address, because it then cannot measure anything
 */
async function answersAnybody(
  observer: Host,
  { address, port }: FoundVip,
  kubernetesVersion: string,
): Promise<boolean> {
  const url = `https://${inUrl(address)}:${port}${releaseFacts(kubernetesVersion).readyPath}`;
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
export function certificateOf(survey: HostSurvey): string {
  const program = programOn(survey, 'kube-apiserver');
  const folder = flagOf(program, 'cert-dir') ?? '/var/run/kubernetes';
  const path = flagOf(program, 'tls-cert-file') ?? `${folder}/apiserver.crt`;
  return onHost(podRunning(survey.pods, 'kube-apiserver') ?? {}, path);
}

/** Reports serving certificates that cannot be read. Probes need them to tell which apiserver responded. */
async function unreadableCertificates(
  hosts: readonly Host[],
  surveys: readonly HostSurvey[],
): Promise<readonly string[]> {
  const masters = surveys.filter((survey) => programOn(survey, 'kube-apiserver'));
  const found = masters.map(async (survey) => {
    const path = certificateOf(survey);
    const host = hosts.find(({ name }) => name === survey.name);
    const test = await host?.run(['test', '-r', path], { acceptExitCodes: [0, 1] });
    if (test?.exitCode === 0) return [];
    return [`which apiserver answers: its certificate ${path} on ${survey.name} is not readable`];
  });
  return (await Promise.all(found)).flat();
}
