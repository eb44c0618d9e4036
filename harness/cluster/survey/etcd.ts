// Finds where etcd listens, how its clients authenticate, and which members each apiserver uses.
import type { ClusterDescription, HostPlan } from '../../domain/description.ts';
import { isLoopbackUrl } from '../../domain/facts.ts';
import { ETCD_PORT } from '../../domain/ports.ts';
import { hasProgram, distributionOfSurvey } from './components.ts';
import type { HostSurvey } from './host-survey.ts';
import { flagValue, toHostPath, findPodOfProgram } from './manifests.ts';
import { etcdSetting, findProgramOnHost } from './settings.ts';

/** Returns the etcd client settings (TLS files, port, URL) of the first apiserver, which are assumed to be the same on all hosts. */
export function detectEtcdClientSettings(
  surveys: readonly HostSurvey[],
): Pick<ClusterDescription['etcd'], 'tls' | 'port' | 'localUrl'> {
  const survey = surveys.find((one) => hasProgram(one, 'kube-apiserver'));
  if (!survey) return {};
  const apiserver = findProgramOnHost(survey, 'kube-apiserver');
  const pod = findPodOfProgram(survey.pods, 'kube-apiserver') ?? {};
  const [ca, cert, key] = ['etcd-cafile', 'etcd-certfile', 'etcd-keyfile'].map((flag) => {
    const path = flagValue(apiserver, flag);
    return path === undefined ? undefined : toHostPath(pod, path);
  });
  const servers = flagValue(apiserver, 'etcd-servers') ?? '';
  const tls = apiserver ? ca && cert && key && { ca, cert, key } : distributionOfSurvey(survey).etcdTls;
  const isTls = servers.startsWith('https:') || !apiserver;
  const port = Number(/^https?:\/\/[^,]*:(\d+)(,|$)/.exec(servers)?.[1] ?? ETCD_PORT);
  return {
    ...(port !== ETCD_PORT && { port }),
    ...(tls && isTls && { tls }),
    ...(LOOPBACK_URL_PATTERN.test(servers) && { localUrl: servers }),
  };
}

/** Returns the HTTP and metrics URLs of the first etcd member. The other members are assumed to use the same ports. */
export function detectEtcdListenUrls(
  surveys: readonly HostSurvey[],
): Pick<ClusterDescription['etcd'], 'httpUrl' | 'metricsUrl'> {
  const member = surveys.find((one) => hasProgram(one, 'etcd'));
  const urlsOf = (flag: string): readonly string[] => {
    const setting = member && etcdSetting(member, flag);
    const urls = setting && 'value' in setting ? (setting.value?.split(',') ?? []) : [];
    return urls.map((url) => url.trim()).filter((url) => /^https?:\/\/.+:\d+$/.test(url));
  };
  const http = urlsOf('listen-client-http-urls');
  const httpUrl = http.find((url) => !isLoopbackUrl(url)) ?? http[0];
  const metricsUrl = urlsOf('listen-metrics-urls')
    .map((url) => url.replace(/\/\/(0\.0\.0\.0|\[::\]):/, '//127.0.0.1:'))
    .find((url) => url.startsWith('http:') && isLoopbackUrl(url));
  return { ...(httpUrl && { httpUrl }), ...(metricsUrl && { metricsUrl }) };
}

const LOOPBACK_URL_PATTERN = /^https?:\/\/(127\.0\.0\.1|localhost|\[::1\]):\d+$/;

export interface EtcdServersByApiserver {
  readonly servers: ClusterDescription['etcd']['servers'];
  /** One message, with the reason, for each apiserver whose etcd members could not be determined. */
  readonly unknown: readonly string[];
}

/** Returns the etcd URLs of the host's apiserver. An apiserver that shares a process with etcd uses that local member. */
function etcdUrlsOfApiserver(survey: HostSurvey): readonly string[] {
  const named = flagValue(findProgramOnHost(survey, 'kube-apiserver'), 'etcd-servers')?.split(',');
  const { etcdConfig } = distributionOfSurvey(survey);
  return named ?? (etcdConfig !== undefined && hasProgram(survey, 'etcd') ? ['localhost'] : []);
}

/** @param hosts the plans of the surveyed hosts, in the same order */
export function mapApiserversToEtcd(
  surveys: readonly HostSurvey[],
  hosts: readonly HostPlan[],
): EtcdServersByApiserver {
  const nameOf = (survey: HostSurvey): string => hosts[surveys.indexOf(survey)]?.name ?? survey.name;
  const members = surveys.filter((survey) => hasProgram(survey, 'etcd'));
  const servers: Record<string, readonly string[]> = {};
  const unknown: string[] = [];
  for (const survey of surveys.filter((one) => hasProgram(one, 'kube-apiserver'))) {
    const urls = etcdUrlsOfApiserver(survey);
    const used = urls.map((url) => {
      const name = URL.canParse(url) ? new URL(url).hostname : url;
      const isLocal = ['127.0.0.1', 'localhost', '[::1]'].includes(name);
      return members.find((member) =>
        isLocal
          ? member === survey
          : [member.hostname, member.name, nameOf(member)].includes(name) ||
            member.addresses.some((address) => address.startsWith(`${name}/`)),
      );
    });
    const found = used.flatMap((member) => (member ? [nameOf(member)] : []));
    if (found.length === urls.length && found.length > 0) servers[nameOf(survey)] = [...new Set(found)];
    else if (members.length > 0) {
      const flag = urls.length === 0 ? 'is not set' : `is ${urls.join(',')}, which is not in the inventory`;
      unknown.push(`the etcd members of the apiserver on ${survey.name}: --etcd-servers ${flag}`);
    }
  }
  return { servers, unknown };
}
