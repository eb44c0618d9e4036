// Checks a running cluster for problems that have cost others their control plane. Changes nothing.
import type { Cluster } from '../cluster/cluster.ts';
import { certificatesOn } from '../cluster/inspection/certificates.ts';
import { Coverage } from '../cluster/inspection/coverage.ts';
import { readEtcdState } from '../cluster/inspection/etcd-state.ts';
import { readWebhooks } from '../cluster/inspection/webhooks.ts';
import { surveyCluster } from '../cluster/survey/survey.ts';
import type { Testbed } from '../hosts/provider.ts';
import { lossesOf } from '../judge/defects/losses.ts';
import { knownFrom } from '../judge/lint/known.ts';
import { dayOf, lintCertificates } from '../judge/lint/lint-certificates.ts';
import { databaseSize, lintEtcd } from '../judge/lint/lint-etcd.ts';
import { lintInstances } from '../judge/lint/lint-keepalived.ts';
import { lintLease } from '../judge/lint/lint-kube-vip-lease.ts';
import { lintRoutes } from '../judge/lint/lint-kube-vip.ts';
import { lintWebhooks } from '../judge/lint/lint-webhooks.ts';
import { designResult } from '../judge/results/design.ts';
import type { Api } from '../kube/client.ts';
import { hostsWithRole } from '../model/description.ts';
import { hasVrrp, keepalivedConf } from '../model/facts.ts';
import type { LintFinding } from '../model/finding.ts';
import type { EtcdMemberState, UsedCertificate } from '../model/inspection.ts';
import { bySeverity, lintTopology } from '../model/lint.ts';
import { findDefects, type Inspection } from '../run/defects.ts';
import { withCluster } from '../run/testbeds/find.ts';
import { EnvironmentError, explainError } from '../util/errors.ts';
import { count } from '../util/text.ts';
import type { LintReport } from './lint-files.ts';
import { lintWorkloads } from './lint-workloads.ts';

export interface Part {
  readonly checked: string;
  readonly findings: readonly LintFinding[];
  /** What of it could not be checked, and why. */
  readonly missed?: readonly string[];
}

/** Parts without which the rest of the answer stands. */
const RIGHTS: Readonly<Record<string, string>> = { workloads: 'list leases and poddisruptionbudgets' };

export async function inspect(
  subject: string,
  inspection: (coverage: Coverage) => Promise<Inspection>,
  parts: Readonly<Record<string, () => Promise<Part>>>,
): Promise<LintReport> {
  const coverage = new Coverage();
  const [found, ...results] = await Promise.all([
    coverage.part('hidden defects', () => inspection(coverage)),
    ...Object.entries(parts).map(([name, check]) => coverage.part(name, check, RIGHTS[name])),
  ]);
  const done = results.filter((result) => result !== undefined);
  return {
    subject,
    hosts: found ? lossesOf(found, found.defects) : [],
    findings: bySeverity([...(found?.defects ?? []), ...done.flatMap(({ findings }) => findings)]),
    checked: [...done.map(({ checked }) => checked), ...coverage.checked.sort()],
    notChecked: [...new Set([...coverage.notChecked, ...done.flatMap(({ missed = [] }) => missed)])].sort(),
    needsAccess: coverage.needsAccess.sort(),
  };
}

function firstLine(thrown: unknown): string {
  return explainError(thrown).split('\n', 1)[0] ?? '';
}

/** A lab or an attached cluster, whose hosts holdfast reaches. */
export async function lintCluster(stored: Testbed): Promise<LintReport> {
  const missed: string[] = [];
  const testbed = await withPresentSettings(stored).catch((thrown: unknown) => {
    missed.push(`whether timers and etcd servers have changed since they were stored: ${firstLine(thrown)}`);
    return stored;
  });
  const report = await lintTestbed(testbed);
  return { ...report, notChecked: [...report.notChecked, ...missed] };
}

/** Settings can change after attach. The stored list of programs is kept, to detect those that have stopped. */
async function withPresentSettings(testbed: Testbed): Promise<Testbed> {
  const { descriptor } = testbed;
  const { cluster: stored } = descriptor.topology;
  const { timers, etcd, vip, balancer } = await surveyCluster(testbed);
  const cluster = {
    ...{ ...stored, timers, etcd: { ...stored.etcd, servers: etcd.servers } },
    vip: { ...stored.vip, ...(vip.lease && { lease: vip.lease }) },
    ...(balancer && { balancer }),
  };
  return { ...testbed, descriptor: { ...descriptor, topology: { ...descriptor.topology, cluster } } };
}

async function lintTestbed(testbed: Testbed): Promise<LintReport> {
  const { topology } = testbed.descriptor;
  const lease = topology.cluster.vip.lease;
  const inspection = (coverage: Coverage): Promise<Inspection> =>
    withCluster(testbed, (cluster) => findDefects(cluster, coverage));
  return inspect(topology.name, inspection, {
    design: () =>
      Promise.resolve({ checked: count(topology.hosts.length, 'host'), findings: lintTopology(topology) }),
    certificates: async () => {
      const read = await Promise.allSettled(testbed.hosts.map(certificatesOn));
      const missed = read.flatMap((result, index) =>
        result.status === 'rejected'
          ? [`certificates of ${testbed.hosts[index]?.name ?? ''}: ${firstLine(result.reason)}`]
          : [],
      );
      return {
        ...lintUsed(read.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))),
        missed,
      };
    },
    ...(hostsWithRole(topology, 'etcd').length > 0 && { etcd: () => lintMembers(testbed) }),
    webhooks: () => withCluster(testbed, (cluster) => lintApiWebhooks(cluster.patient)),
    workloads: () =>
      withCluster(testbed, async (cluster) => lintWorkloads(cluster.patient, await failoverMsOf(cluster))),
    ...(lease &&
      !lease.isGuess && {
        'kube-vip': () =>
          Promise.resolve({
            checked: `lease of ${lease.durationS} s`,
            findings: lintLease(topology, lease.from ?? 'kube-vip'),
          }),
      }),
    ...(topology.cluster.vip.bgp && {
      'kube-vip': () =>
        Promise.resolve({ checked: 'health check of kube-vip', findings: lintRoutes(topology) }),
    }),
    ...(hasVrrp(topology) && {
      keepalived: () =>
        withCluster(testbed, async (cluster) => {
          const instances = await cluster.vrrpInstances();
          const file = keepalivedConf(topology);
          return {
            checked: `${file} of ${count(new Set(instances.map(({ host }) => host)).size, 'host')}`,
            findings: lintInstances(instances, ({ host }) => `${host}:${file}`, knownFrom(topology)),
          };
        }),
    }),
  });
}

/** The longest of all single losses that the cluster survives. */
async function failoverMsOf(cluster: Cluster): Promise<number | undefined> {
  const losses = designResult(cluster.topology, await cluster.vrrpInstances().catch(() => [])) ?? [];
  return Math.max(0, ...losses.map(({ withinMs = 0 }) => withinMs)) || undefined;
}

async function lintMembers(testbed: Testbed): Promise<Part> {
  const state = await readEtcdState(testbed);
  if (state.members.length === 0) throw new EnvironmentError('no member answers');
  return { checked: describeEtcd(state.members), findings: lintEtcd(state), missed: state.unread ?? [] };
}

export async function lintApiWebhooks(api: Api): Promise<Part> {
  const { total, required } = await readWebhooks(api);
  return { checked: count(total, 'admission webhook'), findings: lintWebhooks(required) };
}

export function lintUsed(certificates: readonly UsedCertificate[]): Part {
  const [first] = certificates.toSorted((one, other) => one.untilMs - other.untilMs);
  if (!first) throw new EnvironmentError('none found');
  const { where, untilMs } = first;
  return {
    checked: `${count(certificates.length, 'certificate')}; first to expire: ${where} on ${dayOf(untilMs)}`,
    findings: lintCertificates(certificates, Date.now()),
  };
}

/** "etcd 3.5.16 with 3 members; largest database: 21 MiB of 2048 MiB" */
function describeEtcd(members: readonly EtcdMemberState[]): string {
  const [largest] = members.toSorted((one, other) => (other.sizeBytes ?? 0) - (one.sizeBytes ?? 0));
  return `${membersInWords(members)}; largest database: ${databaseSize(largest ?? {})}`;
}

/** "etcd 3.5.16 with 3 members" */
export function membersInWords(members: readonly EtcdMemberState[]): string {
  const versions = [...new Set(members.map(({ version }) => version))].join(', ');
  return `etcd ${versions} with ${count(members.length, 'member')}`;
}
