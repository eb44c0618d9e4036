// Restores etcd from a snapshot, as after the loss of all members.
//
// Each member gets new data from the same file, so everything written after the snapshot is lost. Kubernetes clients rely on revisions that
// only grow. The restore therefore raises the revision far above all earlier revisions and marks those as compacted, so that every watch
// starts again (etcd.io, "Disaster recovery", "Restoring with revision bump").
import type { Cluster } from '../cluster/cluster.ts';
import { staticPodPidsScript } from '../config/static-pods.ts';
import { type Host, shellQuote } from '../hosts/host.ts';
import { queryEtcdGateway } from '../kube/etcd.ts';
import { type HostPlan, hostsWithRole } from '../domain/description.ts';
import { etcdctlFlags } from '../domain/etcd-shell.ts';
import type { MaintenanceKind } from '../domain/fault-kinds.ts';
import type { Evidence } from '../record/events.ts';
import { EnvironmentError, HoldfastError } from '../util/errors.ts';
import { findObstaclesOnHost } from './obstacles.ts';
import type { MaintenanceOperation } from './operation.ts';

/** This folder on every etcd host holds the snapshot, etcdctl and etcdutl. */
const RESTORE_FOLDER = '/var/lib/holdfast/etcd-restore';
const SNAPSHOT_PATH = `${RESTORE_FOLDER}/snapshot.db`;
/** The folder, inside each member's data directory, that keeps the data from before the restore. */
const OLD_DATA_FOLDER = 'member.before-restore';
const SCRIPT_TIMEOUT_MS = 120_000;
/** The revision is raised by more than a cluster writes between two snapshots. etcd's documentation uses the same number. */
const REVISION_BUMP = 1_000_000_000;

/**
 * Defines the shell function `path_of <name>`, which prints the path of an etcd tool. It prefers the tool in etcd's container, whose
 * version matches the server, to the tool on the host.
 */
const FIND_ETCD_TOOL_SCRIPT = `etcd=$({ ${staticPodPidsScript('etcd')}; } | head -n 1)
path_of() { ls "/proc/$etcd/root/usr/local/bin/$1" 2> /dev/null || command -v "$1"; }`;

const COPY_ETCD_TOOLS_SCRIPT = `${FIND_ETCD_TOOL_SCRIPT}
rm -rf ${RESTORE_FOLDER}
mkdir -p -m 700 ${RESTORE_FOLDER}
for name in etcdctl etcdutl; do cp -L "$(path_of $name)" ${RESTORE_FOLDER}/$name; done`;

/**
 * Returns a script for `findObstaclesOnHost` that checks etcd's tools, its data and the free disk space. The snapshot and the restored data
 * may be on the same disk, and etcd reserves 128 MiB for a new log.
 */
function checkSnapshotNeedsScript({ etcdDataDir = '' }: HostPlan): string {
  return `${FIND_ETCD_TOOL_SCRIPT}
advice='(install etcdctl and etcdutl of version 3.5.10 or newer there)'
path_of etcdctl > /dev/null || echo "has no etcdctl $advice"
if etcdutl=$(path_of etcdutl); then
  "$etcdutl" snapshot restore --help | grep -q -e --bump-revision || echo "has an etcdutl without --bump-revision $advice"
else echo "has no etcdutl $advice"; fi
data=${shellQuote([etcdDataDir])}
[ -f "$data/member/snap/db" ] || { echo "has no data of etcd in $data/member"; exit; }
needed=$((2 * $(stat -c %s "$data/member/snap/db") / 1048576 + 128))
for folder in "$data" /var/lib; do
  [ "$(df -Pm "$folder" | awk 'NR == 2 { print $4 }')" -ge $needed ] || echo "has less than $needed MiB free in $folder"
done`;
}

interface EtcdSnapshotMember {
  readonly name: string;
  readonly peerURLs: readonly string[];
}

export interface EtcdSnapshot {
  /** The last etcd revision that the snapshot contains. */
  readonly revision: number;
  /** The members as etcd listed them when the snapshot was taken. */
  readonly members: readonly EtcdSnapshotMember[];
}

/**
 * Takes a snapshot of the first member, and copies it to all etcd hosts. `clearEtcdSnapshot` removes the copies.
 * @throws EnvironmentError if the snapshot could not be restored later; the cluster is then unchanged
 */
export async function saveEtcd(cluster: Cluster): Promise<EtcdSnapshot> {
  const { testbed, topology } = cluster;
  const { members, obstacles } = await checkSnapshotPreconditions(cluster);
  const hosts = hostsWithRole(topology, 'etcd').map(({ name }) => testbed.host(name));
  const [first, ...others] = hosts;
  if (!first || obstacles.length > 0)
    throw new EnvironmentError(`cannot restore etcd: ${obstacles.join('; ')}`);
  await Promise.all(
    hosts.map((host) => host.run(['sh', '-euc', COPY_ETCD_TOOLS_SCRIPT], { timeoutMs: SCRIPT_TIMEOUT_MS })),
  );
  const { revision } = await runAndParseLastLine<EtcdSnapshotStatus>(
    first,
    `ETCDCTL_API=3 ${RESTORE_FOLDER}/etcdctl ${etcdctlFlags(topology, first.name)} snapshot save ${SNAPSHOT_PATH} > /dev/null
${RESTORE_FOLDER}/etcdutl snapshot status ${SNAPSHOT_PATH} --write-out json`,
  );
  const snapshot = await first.download(SNAPSHOT_PATH);
  await Promise.all(others.map((host) => host.upload(SNAPSHOT_PATH, snapshot, { mode: 0o600 })));
  return { revision, members };
}

/** Lists etcd's members and any obstacles to saving and restoring a snapshot. It changes nothing, and needs a running etcd. */
async function checkSnapshotPreconditions({
  testbed,
  topology,
}: Cluster): Promise<Pick<EtcdSnapshot, 'members'> & { readonly obstacles: readonly string[] }> {
  const plans = hostsWithRole(topology, 'etcd');
  const [first] = plans;
  if (!first) return { members: [], obstacles: ['no host of this cluster runs etcd'] };
  const onHosts = await Promise.all(
    plans.map((plan) => findObstaclesOnHost(testbed.host(plan.name), checkSnapshotNeedsScript(plan))),
  );
  const obstacles = onHosts.flat();
  const { members, message } = await queryEtcdGateway<EtcdSnapshot>(
    testbed,
    first.name,
    'cluster/member/list',
  );
  if (!members)
    return {
      members: [],
      obstacles: [...obstacles, `etcd on ${first.name} lists no members: ${message ?? 'no reason'}`],
    };
  const [listed, known] = [members.map(({ name }) => name || '(not started)'), plans.map(memberName)].map(
    (names) => names.toSorted().join(', '),
  );
  if (listed !== known)
    obstacles.push(
      `etcd has the members ${listed}, but the hosts of the inventory run ${known} ` +
        '(add the hosts of all members to the inventory, and attach the cluster again)',
    );
  return { members, obstacles };
}

/** Checks that every etcd host has the snapshot and etcdutl. The check does not query etcd, which is stopped by now. */
async function missingSnapshotObstacles({ testbed, topology }: Cluster): Promise<readonly string[]> {
  const script = `for file in ${SNAPSHOT_PATH} ${RESTORE_FOLDER}/etcdutl; do [ -s $file ] || echo "has no $file"; done`;
  const found = hostsWithRole(topology, 'etcd').map(({ name }) =>
    findObstaclesOnHost(testbed.host(name), script),
  );
  return (await Promise.all(found)).flat();
}

/** Deletes the snapshot from all hosts, because it contains all Secrets of the cluster. The operation is idempotent. */
export async function clearEtcdSnapshot({ testbed, topology }: Cluster): Promise<void> {
  const clear = (plan: HostPlan): Promise<unknown> =>
    testbed.host(plan.name).run(['rm', '-rf', RESTORE_FOLDER, restoredDataFolder(plan)]);
  await Promise.all(hostsWithRole(topology, 'etcd').map(clear));
}

/**
 * Replaces the data of all members with the snapshot. etcd must be stopped on all members.
 * @param snapshot is omitted in the `steps` of a scenario, which are only checked and not run
 * @param bump the amount by which the revision is raised; 0 demonstrates the problem that etcd's recommended bump prevents
 */
export function restoreEtcd(
  cluster: Cluster,
  snapshot?: EtcdSnapshot,
  bump = REVISION_BUMP,
): MaintenanceOperation {
  const { testbed, topology } = cluster;
  const { revision = 1, members = [] } = snapshot ?? {};
  const plans = hostsWithRole(topology, 'etcd');
  let evidence: readonly Evidence[] = [];
  return {
    kind: 'restore-etcd' satisfies MaintenanceKind,
    host: plans.map(({ name }) => name),
    effect: { etcdRestoredTo: revision },
    changes: [],
    obstacles: async () =>
      snapshot ? missingSnapshotObstacles(cluster) : (await checkSnapshotPreconditions(cluster)).obstacles,
    begin: async () => {
      if (!snapshot) throw new HoldfastError('restoreEtcd needs the snapshot that saveEtcd returns');
      // All members prepare their data before any member switches to it, because members with data of different origins cannot form a
      // cluster.
      await Promise.all(
        plans.map((plan) =>
          testbed.host(plan.name).run(['sh', '-euc', restoreSnapshotScript(plan, members, bump)], {
            timeoutMs: SCRIPT_TIMEOUT_MS,
          }),
        ),
      );
      const fromNs = process.hrtime.bigint();
      evidence = await Promise.all(
        plans.map((plan) => replaceMemberData(testbed.host(plan.name), plan, revision, bump)),
      );
      return { fromNs, toNs: process.hrtime.bigint() };
    },
    finish: () => Promise.resolve(evidence),
  };
}

/** Returns a script that restores the snapshot into a separate folder, without changing the data that etcd uses. */
function restoreSnapshotScript(plan: HostPlan, members: readonly EtcdSnapshotMember[], bump: number): string {
  const name = memberName(plan);
  const own = members.find((member) => member.name === name)?.peerURLs ?? [];
  const all = members.flatMap((member) => member.peerURLs.map((url) => `${member.name}=${url}`));
  const [data, restored] = [plan.etcdDataDir ?? '', restoredDataFolder(plan)].map((path) =>
    shellQuote([path]),
  );
  const flags = [
    '--name',
    name,
    '--initial-cluster',
    all.join(),
    '--initial-advertise-peer-urls',
    own.join(),
  ];
  return `if { ${staticPodPidsScript('etcd')}; } > /dev/null; then echo "etcd is running" >&2; exit 1; fi
rm -rf ${restored}
${RESTORE_FOLDER}/etcdutl snapshot restore ${SNAPSHOT_PATH} --data-dir ${restored} ${shellQuote(flags)} \\
  ${bump > 0 ? `--bump-revision ${bump} --mark-compacted` : ''} 2>&1
chown -R --reference=${data} ${restored}`;
}

/** Swaps the member's data for the restored data. The data directory itself stays, because it is often a mount point. */
async function replaceMemberData(
  host: Host,
  plan: HostPlan,
  wanted: number,
  bump: number,
): Promise<Evidence> {
  const { revision } = await runAndParseLastLine<EtcdSnapshotStatus>(
    host,
    `cd ${shellQuote([plan.etcdDataDir ?? ''])}
rm -rf ${OLD_DATA_FOLDER}
mv member ${OLD_DATA_FOLDER}
mv ${shellQuote([`${restoredDataFolder(plan)}/member`])} member
${RESTORE_FOLDER}/etcdutl snapshot status member/snap/db --write-out json`,
  );
  return {
    witness: `data of etcd on ${host.name}`,
    holds: revision >= wanted + bump,
    detail: `restored to revision ${wanted}, continues after ${revision}`,
  };
}

type EtcdSnapshotStatus = Pick<EtcdSnapshot, 'revision'>;

async function runAndParseLastLine<Json>(host: Host, script: string): Promise<Json> {
  const { stdout } = await host.run(['sh', '-euc', script], { timeoutMs: SCRIPT_TIMEOUT_MS });
  return JSON.parse(stdout.trim().split('\n').at(-1) ?? '') as Json;
}

function memberName({ name, etcdName = name }: HostPlan): string {
  return etcdName;
}

function restoredDataFolder({ etcdDataDir = '' }: HostPlan): string {
  return `${etcdDataDir}/holdfast-restored`;
}
