// The known mistakes of a runbook. The first that the record proves is the cause of a failed drill, so the gravest come first.
import type { ScenarioRecord } from '../../../record/events.ts';
import { formatNameList, formatRoundedTime } from '../../../util/text.ts';
import type { ScenarioCause } from '../../result/causes.ts';
import { ledgerWritesOf } from '../../timeline/ledger.ts';
import { injectedFaults } from '../../timeline/scenario-view.ts';
import { dataLossOf, describeDataLoss, hasLostWritesFromBefore, isWithinLimit } from './data-loss.ts';
import { examinationsOf } from './drill.ts';
import { describeFailedCommand, failedCommandOf } from '../../timeline/drill-view.ts';
import {
  describeMembership,
  describeNewDefect,
  etcdClustersOf,
  hasForeignData,
  hostsOf,
  identityOf,
} from './whole.ts';

export interface Mistake extends Pick<ScenarioCause, 'name' | 'title' | 'explanation' | 'remedy'> {
  /** @returns what proves the mistake, as a clause, or undefined if the record does not prove it */
  readonly prove: (record: ScenarioRecord) => string | undefined;
}

/** What etcdutl, and etcdctl before it, print for a snapshot without content. */
const EMPTY_SNAPSHOT_PATTERN =
  /snapshot missing hash|snapshot file integrity check failed|invalid database|file size too small|seek .*: invalid argument|expected sha256/i;
const UNREACHABLE_PATTERN =
  /unreachable|no route to host|timed out|i\/o timeout|deadline exceeded|connection refused/i;
const NO_QUORUM_PATTERN =
  /etcdserver: (request timed out|no leader|unhealthy cluster)|context deadline exceeded/;
/** What kubeadm, etcdctl and etcd print if a member is to join in the place of one that is still listed. */
const MEMBERSHIP_ERROR_PATTERN =
  /etcd cluster is not healthy|Peer URLs already exists|has already been bootstrapped|etcdserver: unhealthy cluster/;

/** Writes that are in flight together may be stored in another order. */
const REORDERED_WRITES = 4;

const emptyBackup: Mistake = {
  name: 'backup-empty',
  title: 'The backup is empty or damaged',
  explanation:
    'A backup that failed can leave a file without data. etcd also starts empty if the data was restored to another folder than its own.',
  remedy:
    'Check each snapshot with etcdutl snapshot status when it is taken, and restore it to the data directory that etcd uses.',
  prove(record) {
    const examined = examinationsOf(record);
    const line = failedCommandOf(record)?.output.find((one) => EMPTY_SNAPSHOT_PATTERN.test(one));
    if (line !== undefined) return 'etcd refuses the snapshot';
    return examined && hasForeignData(examined) ? 'etcd runs without the data of this cluster' : undefined;
  },
};

const oldMemberListed: Mistake = {
  name: 'old-member-still-listed',
  title: 'etcd still lists the old member',
  explanation:
    'A new machine cannot join under the address of a member that etcd still counts on. The other members have their quorum, and all the data.',
  remedy:
    'Before the join, run etcdctl member remove on a healthy node, with the ID that etcdctl member list shows for the lost one.',
  prove(record) {
    const [examined, failed] = [examinationsOf(record), failedCommandOf(record)];
    const peers = examined?.after.etcd.find((one) => one.peers)?.peers ?? [];
    const known = examined?.before.etcd.flatMap((one) => one.peers ?? []) ?? [];
    const gone = injectedFaults(record).flatMap(({ effect }) =>
      effect?.isForGood ? (effect.hostsDown ?? []) : [],
    );
    const listed = peers.filter(({ id, host }) => gone.includes(host) && known.some((one) => one.id === id));
    return listed.length > 0 && failed?.output.some((line) => MEMBERSHIP_ERROR_PATTERN.test(line))
      ? `etcd has its quorum, and still lists the member of ${hostsOf(listed)}`
      : undefined;
  },
};

const needsLostHost: Mistake = {
  name: 'runbook-needs-lost-host',
  title: 'The runbook needs a host that is lost',
  explanation: 'A step connects to a lost host.',
  remedy: 'Run the step only on the hosts that are left.',
  prove(record) {
    const failed = failedCommandOf(record);
    if (!failed || failed.stage === 'before') return undefined;
    const down = hostsDownDuring(record, failed.fromMs);
    const errors = failed.output.filter((line) => UNREACHABLE_PATTERN.test(line));
    const words = errors.flatMap((line) => line.toLowerCase().split(/[^\w.-]+/));
    const needed = record.run.topology.hosts.filter(
      ({ name, address }) =>
        down.includes(name) &&
        ((failed.end === 'host lost' && failed.host === name) ||
          words.includes(name) ||
          words.includes(address)),
    );
    return needed.length > 0 ? `the step needs ${formatNameList(needed.map(({ name }) => name))}` : undefined;
  },
};

const needsQuorum: Mistake = {
  name: 'runbook-needs-quorum',
  title: 'The runbook needs a quorum that etcd has lost',
  explanation: 'A step asks etcd for a change that needs the vote of a lost member.',
  remedy: 'Restore a snapshot: without a quorum, etcd cannot remove members.',
  prove(record) {
    const failed = failedCommandOf(record);
    const down = failed && failed.stage !== 'before' ? hostsDownDuring(record, failed.fromMs) : [];
    const hasQuorum = examinationsOf(record)?.after.etcd.some(({ peers }) => peers) ?? true;
    return down.length > 0 && !hasQuorum && failed?.output.some((line) => NO_QUORUM_PATTERN.test(line))
      ? `the step needs a quorum, which etcd lacks without ${formatNameList(down)}`
      : undefined;
  },
};

function hostsDownDuring(record: ScenarioRecord, atMs: number): readonly string[] {
  return injectedFaults(record).flatMap(({ effect, healed }) =>
    (healed?.atMs ?? Infinity) > atMs || effect?.isForGood ? (effect?.hostsDown ?? []) : [],
  );
}

const oldMembersReturn: Mistake = {
  name: 'old-members-split-cluster',
  title: 'The old members returned and split the cluster',
  explanation:
    'Members that were away during the restore still have their data and each other. They form a quorum of their own, and their apiservers serve the old state.',
  remedy:
    'Fence the lost hosts, and restore with a new --initial-cluster-token. When they return, delete their data and join them as new members.',
  prove(record) {
    const examined = examinationsOf(record);
    const clusters = examined ? etcdClustersOf(examined.after) : [];
    const known = examined?.before.etcd.map(identityOf) ?? [];
    const [old, takenIn] = clusters.filter(([member]) => member && known.includes(identityOf(member)));
    if (old && takenIn)
      return `all are members of the old cluster again, but the data on ${hostsOf(old)} differs from that on ${hostsOf(takenIn)}`;
    const others = clusters.filter((one) => one !== old).flat();
    return old && others.length > 0
      ? `${hostsOf(old)} run the old cluster beside the new one on ${hostsOf(others)}`
      : undefined;
  },
};

const differentSnapshots: Mistake = {
  name: 'members-restored-from-different-snapshots',
  title: 'The members were restored from different snapshots',
  explanation:
    'Restored members form one cluster without comparing their data. Each keeps what its own snapshot had, and each apiserver sees other data.',
  remedy: 'Copy one snapshot to all members, and restore that.',
  prove(record) {
    const examined = examinationsOf(record);
    const clusters = examined ? etcdClustersOf(examined.after) : [];
    return clusters.length > 1 && new Set(clusters.flat().map(identityOf)).size === 1
      ? `all are members of one cluster, but their revisions differ: ${clusters.map(hostsOf).join('; ')}`
      : undefined;
  },
};

const restoredApart: Mistake = {
  name: 'members-restored-apart',
  title: 'Each member was restored as a cluster of its own',
  explanation:
    'A restore makes a new cluster of exactly the members in --initial-cluster. Members that list only themselves never join, and each apiserver sees other data.',
  remedy:
    'Give every member the same --initial-cluster with all members, or restore one member and add the others.',
  prove(record) {
    const examined = examinationsOf(record);
    const clusters = examined ? etcdClustersOf(examined.after) : [];
    return clusters.length > 1
      ? `etcd runs as ${clusters.length} clusters: ${clusters.map(hostsOf).join('; ')}`
      : undefined;
  },
};

const keyMissing: Mistake = {
  name: 'encryption-key-missing',
  title: 'The backup lacks the key that encrypts Secrets',
  explanation:
    'A snapshot of etcd has the Secrets only in encrypted form. The key is in a file on the control-plane nodes.',
  remedy:
    'Back up the file that --encryption-provider-config names, and restore it before the apiservers start.',
  prove(record) {
    const { etcd = [], secret = [] } = examinationsOf(record)?.after ?? {};
    const failing = secret.filter(
      ({ status, missingKeyFile, problem = '' }) =>
        missingKeyFile !== undefined ||
        (status === 500 && /transform|decrypt|padding|prefix|authentication failed/i.test(problem)),
    );
    return failing.length > 0 && etcd.some((member) => member.secret === 'encrypted')
      ? `etcd has the encrypted Secret, and the apiserver on ${hostsOf(failing)} cannot decrypt it`
      : undefined;
  },
};

const commandFailed: Mistake = {
  name: 'runbook-step-failed',
  title: 'A step of the runbook fails',
  explanation: 'The drill ends at the first command that fails or runs into its timeout.',
  remedy: 'There is no known cause. Read the last lines of the step, and correct it.',
  prove: describeFailedCommand,
};

const staleBackup: Mistake = {
  name: 'backup-too-old',
  title: 'The backup is older than the data that you may lose',
  explanation: 'A restore loses every write since its snapshot.',
  remedy:
    'Take snapshots more often, and restore the newest. In a drill, take it under "before", and set a limit such as "data loss 60s".',
  prove(record) {
    if (examinationsOf(record)?.after.etcd.some(({ secret }) => secret === 'absent'))
      return 'the restored data is from before the drill';
    const loss = dataLossOf(record);
    if (!loss || isWithinLimit(loss) || !hasLostWritesFromBefore(record)) return undefined;
    const limit =
      loss.limitMs === undefined ? 'no loss is allowed' : `the limit is ${formatRoundedTime(loss.limitMs)}`;
    return `${describeDataLoss(loss)}, and ${limit}`;
  },
};

const revisionWentBack: Mistake = {
  name: 'revision-not-bumped',
  title: 'The restore did not bump the revision',
  explanation:
    'Clients resume their watches at the revision that they saw last. If revisions go back, clients get no error, miss changes, and keep objects that no longer exist.',
  remedy: 'Restore with --bump-revision 1000000000 --mark-compacted, so that every watch starts again.',
  prove(record) {
    const { watch } = examinationsOf(record)?.after ?? {};
    if (!watch || (watch.seesChanges && watch.staleObjects === 0)) return undefined;
    const revisions = ledgerWritesOf(record).flatMap(({ revision }) => revision ?? []);
    const index = revisions.findIndex((one, place) => one < (revisions[place - REORDERED_WRITES] ?? 0));
    if (index >= 0)
      return `the revision went back from ${Math.max(...revisions.slice(0, index))} to ${revisions[index] ?? 0}`;
    return watch.staleObjects > 0 ? 'a watch was never told that objects were lost' : undefined;
  },
};

const staysSmaller: Mistake = {
  name: 'redundancy-not-restored',
  title: 'The runbook leaves the cluster without its redundancy',
  explanation: 'The cluster works again, but one more failure can take it down.',
  remedy:
    'Join the other members again, and spread the pods that have gathered on one node. If the cluster is meant to go on without hosts, list them under "without".',
  prove(record) {
    const examined = examinationsOf(record);
    return examined && (describeMembership(examined) ?? describeNewDefect(examined));
  },
};

/** The order matters: the cause of a failed drill is the first of these mistakes that its journal proves. */
export const MISTAKES: readonly Mistake[] = [
  emptyBackup,
  oldMemberListed,
  needsLostHost,
  needsQuorum,
  keyMissing,
  commandFailed,
  oldMembersReturn,
  differentSnapshots,
  restoredApart,
  staleBackup,
  revisionWentBack,
  staysSmaller,
];
