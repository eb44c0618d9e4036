// Finds the address that clients of an existing cluster use for the API, and what manages it.
import { isIP } from 'node:net';
import { parseKeepalivedConf } from '../../config/keepalived/keepalived-conf.ts';
import type { Host } from '../../hosts/host.ts';
import type { BalancerTimes, ClusterDescription, Description } from '../../domain/description.ts';
import { endpointBalancerHosts, hasMovingVip } from '../../domain/endpoint.ts';
import { endpointPort } from '../../domain/facts.ts';
import type { VrrpInstance } from '../../domain/vrrp.ts';
import { UsageError } from '../../util/errors.ts';
import { hostnameOfUrl } from '../../util/host-of-url.ts';
import { hasProgram, distributionOfSurvey } from './components.ts';
import type { HostSurvey } from './host-survey.ts';
import { kubeVipAddress, detectKubeVip } from './kube-vip.ts';

export interface SurveyedVip {
  readonly address: string;
  /** The DNS name of the VIP, if clients use a name instead of the address. */
  readonly name?: string;
  readonly prefixLength: number;
  readonly port: number;
  readonly facts: ClusterDescription['vip'];
  /** Set if every control-plane node announces the address to routers. */
  readonly routers?: BalancerTimes;
  /** One instance per host that can hold the VIP if keepalived manages the VIP; otherwise empty. */
  readonly instances: readonly VrrpInstance[];
  /** The hosts that serve the endpoint of a lab without a VIP. */
  readonly servedBy?: readonly string[];
}

/** Returns the endpoint of a lab without a VIP, which no file on the hosts declares. */
export function endpointWithoutVip(topology: Description): SurveyedVip | undefined {
  if (hasMovingVip(topology)) return undefined;
  const servedBy = endpointBalancerHosts(topology).map(({ name }) => name);
  return { ...topology.vip, port: endpointPort(topology), facts: { by: 'other' }, instances: [], servedBy };
}

/**
 * @param server the URL that clients use
 * @param master the host on which the URL's host name is resolved
 * @throws UsageError if the URL has a loopback address and the hosts do not have exactly one VIP
 */
export async function findVip(
  server: string,
  surveys: readonly HostSurvey[],
  master: Host,
): Promise<SurveyedVip> {
  const url = new URL(server);
  const name = hostnameOfUrl(url);
  const found = await describeVipAtUrl(url, surveys, master);
  return isIP(name) === 0 && name !== 'localhost' ? { ...found, name } : found;
}

async function describeVipAtUrl(
  url: URL,
  surveys: readonly HostSurvey[],
  master: Host,
): Promise<SurveyedVip> {
  const named = await resolveOnHost(hostnameOfUrl(url), master);
  const port = Number(url.port || 443);
  const isLoopback = named.startsWith('127.') || named === '::1';
  const [vip, ...others] = isLoopback ? configuredVips(surveys) : [];
  if (isLoopback && (vip === undefined || others.length > 0)) {
    throw new UsageError(`${master.name}: its kubeconfig contains the loopback address ${url.origin}`, {
      hint: 'set the address that clients use in the inventory, such as endpoint: 10.0.0.10:6443',
    });
  }
  const address = vip ?? named;
  if (address.includes(':'))
    return { address, prefixLength: 128, port, facts: { by: 'other' }, instances: [] };
  const carried = surveys.flatMap((survey) => {
    const own = survey.addresses[0]?.split('/')[0] ?? '';
    return sortMainConfFirst(survey.keepalivedConfs).flatMap(([file, text]) =>
      parseKeepalivedConf(text, { host: survey.name, address: own, file }).flatMap((instance) => {
        const vip = instance.virtualAddresses.find((one) => one.split('/')[0] === address);
        return vip === undefined ? [] : [{ survey, file, instance, prefixLength: vip.split('/')[1] }];
      }),
    );
  });
  const isFirstOfHost = ({ survey, instance }: (typeof carried)[number], index: number): boolean =>
    carried.findIndex((one) => one.survey === survey && one.instance.name === instance.name) === index;
  const [first] = carried;
  if (!first) {
    const found = detectKubeVip(surveys, address) ?? {
      facts: { by: isTalosVip(surveys, address) ? 'Talos' : 'other' },
    };
    return { address, prefixLength: 32, port, ...found, instances: [] };
  }
  return {
    address,
    prefixLength: Number(first.prefixLength ?? 32),
    port,
    facts: { by: 'keepalived', conf: first.file },
    instances: carried.filter(isFirstOfHost).map(({ instance }) => instance),
  };
}

/** Detects a VIP that Talos manages: Talos adds the VIP as a /32 address next to the host's own address. */
function isTalosVip(surveys: readonly HostSurvey[], address: string): boolean {
  return surveys.some(
    (survey) =>
      distributionOfSurvey(survey).hasOwnVip &&
      survey.addresses.length > 1 &&
      survey.addresses.includes(`${address}/32`),
  );
}

/** The IPv4 addresses that keepalived and kube-vip move between the control-plane hosts, or else between other hosts. */
export function configuredVips(surveys: readonly HostSurvey[]): readonly string[] {
  const ofMasters = vipsConfiguredOn(surveys.filter((survey) => hasProgram(survey, 'kube-apiserver')));
  return ofMasters.length > 0
    ? ofMasters
    : vipsConfiguredOn(surveys.filter((survey) => !hasProgram(survey, 'kubelet')));
}

export function vipsConfiguredOn(surveys: readonly HostSurvey[]): readonly string[] {
  const found = surveys.flatMap((survey) => [
    ...Object.entries(survey.keepalivedConfs).flatMap(([file, text]) =>
      parseKeepalivedConf(text, { host: survey.name, address: '', file }).flatMap(
        ({ virtualAddresses }) => virtualAddresses,
      ),
    ),
    kubeVipAddress(survey) ?? '',
  ]);
  return [...new Set(found.map((address) => address.split('/')[0] ?? ''))].filter((one) => isIP(one) === 4);
}

/** Sorts keepalived.conf before the other files, which it may include. */
function sortMainConfFirst(confs: HostSurvey['keepalivedConfs']): [string, string][] {
  const isMain = (file: string): boolean => file.endsWith('/keepalived.conf');
  return Object.entries(confs).toSorted(([one], [other]) => Number(isMain(other)) - Number(isMain(one)));
}

export async function resolveOnHost(hostname: string, host: Host): Promise<string> {
  if (isIP(hostname) !== 0) return hostname;
  // IPv4 is preferred: a client may use either address of a name, but holdfast can track only an IPv4 address between hosts.
  const script = 'getent ahostsv4 "$1" || getent ahosts "$1"';
  const { stdout } = await host.run(['sh', '-c', script, 'sh', hostname], { timeoutMs: 10_000 });
  return stdout.trim().split(/\s+/)[0] ?? hostname;
}
