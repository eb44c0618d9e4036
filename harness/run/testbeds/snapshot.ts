// Takes the snapshot of a lab or an attached cluster with the sections that all rules of lint need. The cluster is not modified.
import type { Cluster } from '../../cluster/cluster.ts';
import { readHostCertificates } from '../../cluster/inspection/certificates.ts';
import { InspectionCoverage } from '../../cluster/inspection/coverage.ts';
import { readEtcdStatus } from '../../cluster/inspection/etcd-status.ts';
import { readWebhooksAndWorkloads } from '../../cluster/snapshot/api-sections.ts';
import { type HostSnapshotOptions, snapshotThroughHosts } from '../../cluster/snapshot/through-hosts.ts';
import { type surveyHost, createCachedHostSurveyor } from '../../cluster/survey/host-survey.ts';
import { surveyCluster } from '../../cluster/survey/survey.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { hostsWithRole } from '../../domain/description.ts';
import { type SnapshotWithDesign, isUnread, type Snapshot } from '../../domain/snapshot.ts';
import { readRemarks } from '../../lab/build/user-files/remarks.ts';
import { withCluster } from './find.ts';
import { EnvironmentError } from '../../util/errors.ts';
import { pluralize } from '../../util/text.ts';

const MAX_WORKERS_TO_READ = 16;

export async function snapshotOfTestbed(
  stored: Testbed,
  maxWorkers = MAX_WORKERS_TO_READ,
  surveyOf = createCachedHostSurveyor(),
): Promise<SnapshotWithDesign> {
  const coverage = new InspectionCoverage();
  // A failed survey is ignored here, because the code that uses the survey reports the failure.
  const settled = Promise.allSettled(stored.hosts.map(surveyOf));
  const readingHosts = readCertificatesAndEtcd(stored, coverage);
  const unreachable = stored.hosts[(await settled).findIndex(({ status }) => status === 'rejected')];
  const present = await coverage
    .of(undefined, unreachable?.name)
    .readOptional('whether timers and etcd servers have changed since they were stored', () =>
      withCurrentSettings(stored, surveyOf),
    );
  const testbed = present ?? stored;
  const { topology: design } = testbed.descriptor;
  coverage.checked.push(pluralize(design.hosts.length, 'host'));
  const [onHosts, found] = await Promise.all([
    readingHosts,
    coverage
      .of('hosts')
      .read('hidden defects', () =>
        withCluster(testbed, (cluster) => readSnapshotForLint(cluster, coverage, { maxWorkers, surveyOf })),
      ),
  ]);
  const read = isUnread(found)
    ? {
        design,
        etcd: found,
        apiservers: found,
        holders: found,
        hosts: found,
        pods: found,
        webhooks: found,
        dns: found,
        vrrp: found,
      }
    : found;
  const ofBuild = design.userFiles && {
    buildRemarks: await coverage
      .of('buildRemarks')
      .read('the warnings of the build', () => readRemarks(testbed)),
  };
  const { checked, gaps } = coverage;
  return { access: 'hosts', takenAtMs: Date.now(), ...read, ...onHosts, ...ofBuild, checked, gaps };
}

async function readSnapshotForLint(
  cluster: Cluster,
  coverage: InspectionCoverage,
  extent: HostSnapshotOptions,
): Promise<SnapshotWithDesign> {
  const [snapshot, more] = await Promise.all([
    snapshotThroughHosts(cluster, coverage, extent),
    readWebhooksAndWorkloads(cluster.patient, coverage),
  ]);
  return { ...snapshot, ...more };
}

/**
 * Surveys the settings again, because they can change after `holdfast attach`. The stored list of programs is kept, to detect programs that
 * have stopped since.
 */
async function withCurrentSettings(testbed: Testbed, surveyOf: typeof surveyHost): Promise<Testbed> {
  const { descriptor } = testbed;
  const { cluster: stored } = descriptor.topology;
  const { timers, etcd, vip, balancer } = await surveyCluster(testbed, surveyOf);
  const cluster = {
    ...stored,
    timers,
    etcd: { ...stored.etcd, servers: { ...stored.etcd.servers, ...etcd.servers } },
    vip: { ...stored.vip, ...(vip.lease && { lease: vip.lease }) },
    ...(balancer && { balancer }),
  };
  return { ...testbed, descriptor: { ...descriptor, topology: { ...descriptor.topology, cluster } } };
}

/** Reads the certificates and the status of etcd on the hosts, which works even while the API is down. */
async function readCertificatesAndEtcd(
  testbed: Testbed,
  coverage: InspectionCoverage,
): Promise<Pick<Snapshot, 'certificates' | 'etcdStatus'>> {
  const read = await Promise.all(
    testbed.hosts.map((host) =>
      coverage
        .of('certificates', host.name)
        .readOptional(`certificates of ${host.name}`, () => readHostCertificates(host)),
    ),
  );
  const found = read.flatMap((some) => some ?? []);
  const certificates =
    found.length > 0 ? found : coverage.of('certificates').failed('certificates: none found');
  if (hostsWithRole(testbed.descriptor.topology, 'etcd').length === 0) return { certificates };
  const unreachable = testbed.hosts.filter((_, index) => read[index] === undefined).map(({ name }) => name);
  const own = coverage.of('etcdStatus');
  const etcdStatus = await own.read('etcd', async () => {
    const status = await readEtcdStatus(testbed, unreachable);
    if (status.members.length === 0) throw new EnvironmentError('no member answers');
    for (const text of status.unread ?? []) own.failed(text);
    return status;
  });
  return { certificates, etcdStatus };
}
