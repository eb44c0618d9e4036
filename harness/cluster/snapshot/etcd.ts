// Reads the etcd members, with their voting status and health. etcd's own member list is authoritative; the topology only determines which
// hosts are queried first.
import { shellQuote } from '../../hosts/host.ts';
import { type Description, type HostPlan, hostsWithRole } from '../../domain/description.ts';
import { etcdTlsFlags, REQUIRE_CURL_SCRIPT, localEtcdHttpUrl } from '../../domain/etcd-shell.ts';
import { etcdHttpUrl, etcdMetricsUrl, bracketIfIpv6, isLoopbackUrl } from '../../domain/facts.ts';
import { ETCD_PEER_PORT } from '../../domain/ports.ts';
import {
  type EtcdMember,
  type Health,
  isUnread,
  describeHealthProblem,
  type SnapshotSection,
} from '../../domain/snapshot.ts';
import { hostnameOfUrl } from '../../util/host-of-url.ts';
import { BLOCKED_PATHS_SCRIPT } from '../inspection/paths.ts';
import type { HostScriptRunner } from './hosts.ts';

const CURL_TIMEOUT_S = 3;
/** Matches curl's errors for a failed connection (7), a timeout (28) and an empty reply (52). */
const CURL_NO_RESPONSE_PATTERN = /^curl: \((7|28|52)\)/m;

/** An entry of etcd's member list. A member that has never started has neither a name nor client URLs. */
interface EtcdMemberListEntry {
  readonly ID: string;
  readonly name?: string;
  readonly peerURLs?: readonly string[];
  readonly clientURLs?: readonly string[];
  readonly isLearner?: boolean;
}

/** The result of querying the etcd member at one URL. */
interface MemberQueryResult {
  /** The host that sent the query. */
  readonly from: string;
  /** The host that runs the member, if that host is in the topology. */
  readonly host?: string | undefined;
  readonly id?: string | undefined;
  readonly members?: readonly EtcdMemberListEntry[] | undefined;
  readonly health: Health;
  /** Set if the query could not be run because the sending host was unreachable. */
  readonly isHostSilent?: true;
}

export async function readEtcdMembers(
  hosts: HostScriptRunner,
): Promise<SnapshotSection<readonly EtcdMember[]>> {
  const { topology } = hosts;
  const { answers, from } = await queryTopologyMembers(hosts);
  const listed = mergeMemberLists(answers);
  if (listed.length === 0) return { unread: explainMissingMemberList(topology, answers) };
  const members = await Promise.all(
    listed.map(async (member): Promise<EtcdMember> => {
      const named = findHostOfMember(member, topology)?.name;
      const answer = member.name
        ? (answers.find(({ id, host }) => id === member.ID && host !== undefined) ??
          answers.find(({ id, host }) => id === undefined && host !== undefined && host === named) ??
          (await queryMemberByClientUrl(hosts, from, member)))
        : undefined;
      const host = answer?.host ?? named;
      return {
        id: member.ID,
        name: member.name || (member.peerURLs?.join(', ') ?? member.ID),
        ...(host !== undefined && { host }),
        isVoter: !member.isLearner,
        peer: (member.peerURLs?.[0] ?? '').replace(/^\w+:\/\//, ''),
        health: answer
          ? effectiveMemberHealth(answer, listed)
          : { broken: 'was added to etcd, but has never started', cause: 'never-started' },
      };
    }),
  );
  return testPeerConnections(hosts, members);
}

/**
 * Tests the peer connections between members. Health checks miss these, because followers that cannot reach each other stay healthy while
 * they reach the leader.
 */
async function testPeerConnections(
  hosts: HostScriptRunner,
  members: readonly EtcdMember[],
): Promise<readonly EtcdMember[]> {
  const healthy = members.filter(({ health, isVoter }) => health === 'healthy' && isVoter);
  const peerOf = ({ peer = '' }: EtcdMember): string => peer;
  const tried = members.map(async (member) => {
    // With fewer than three healthy members, there is no pair of followers to test.
    if (member.host === undefined || !healthy.includes(member) || healthy.length < 3) return member;
    const others = healthy.filter((other) => other !== member);
    const script = `set -- ${shellQuote(others.map(peerOf))}\necho '@@ closed'\n${BLOCKED_PATHS_SCRIPT}`;
    const sections = await hosts.read(member.host, script);
    if (isUnread(sections)) return member;
    const closed = sections.get('closed')?.split('\n') ?? [];
    const unreached = others.filter((other) => closed.includes(peerOf(other))).map(({ id }) => id);
    // A healthy member reaches at least one other member. If the test reached none, the host lacks something that etcd has, such as the
    // names in its pod's /etc/hosts, so the result is ignored.
    return unreached.length === others.length ? member : { ...member, unreached };
  });
  return Promise.all(tried);
}

/**
 * Queries the members on the hosts of the topology.
 * @returns the responses, and in `from` the best host for querying other members
 */
async function queryTopologyMembers(
  hosts: HostScriptRunner,
): Promise<{ answers: readonly MemberQueryResult[]; from: string }> {
  const { topology } = hosts;
  const [members, masters] = [hostsWithRole(topology, 'etcd'), hostsWithRole(topology, 'master')];
  // If the topology lists no etcd hosts, the control-plane nodes are queried, because one may have gained a member since the cluster was
  // attached. The port could also be a proxy, so the host is left unset.
  const own = await Promise.all(
    (members.length > 0 ? members : masters).map(async (plan) => ({
      ...(await queryEtcdUrl(hosts, plan.name, localEtcdHttpUrl(topology, plan.name), plan)),
      host: members.includes(plan) ? plan.name : undefined,
    })),
  );
  // External etcd hosts may lack a client certificate, so the control-plane nodes send the queries if no local query worked.
  const askers = own.filter(({ id }) => id !== undefined).map(({ from }) => from);
  if (askers.length === 0) askers.push(...masters.map(({ name }) => name));
  const answers = await Promise.all(
    own.map(async (answer): Promise<MemberQueryResult> => {
      const plan = members.find(({ name }) => name === answer.host);
      const url = plan && etcdHttpUrl(topology, plan.address);
      if (url === undefined || answer.id !== undefined) return answer;
      for (const asker of askers) {
        const remote = await queryEtcdUrl(hosts, asker, url);
        if (remote.id !== undefined) return { ...remote, host: answer.host };
        if (!isReportedBroken(remote)) continue;
        // If the member's host is unreachable and the member does not respond to other hosts either, the member counts as broken.
        return answer.isHostSilent ? { ...remote, host: answer.host } : answer;
      }
      return answer;
    }),
  );
  return { answers, from: answers.find(({ id }) => id !== undefined)?.from ?? askers[0] ?? '' };
}

function isReportedBroken({ health }: MemberQueryResult): boolean {
  return typeof health === 'object' && !isUnread(health);
}

/** Queries a member that is missing from the topology, at the client URL in etcd's member list. */
async function queryMemberByClientUrl(
  hosts: HostScriptRunner,
  from: string,
  { ID, clientURLs = [] }: EtcdMemberListEntry,
): Promise<MemberQueryResult> {
  const { topology } = hosts;
  const listed = clientURLs.find((one) => !isLoopbackUrl(one)) ?? clientURLs[0];
  const isGrpcOnly = topology.cluster.etcd.httpUrl !== undefined;
  const url = listed && isGrpcOnly ? etcdHttpUrl(topology, hostnameOrRawUrl(listed)) : listed;
  const unread = { from, health: { unread: 'it answers only on its own host' } };
  if (url === undefined) return unread;
  const answer = await queryEtcdUrl(hosts, from, url);
  if (answer.id === ID) return answer;
  // A loopback URL may lead to a different member: in k0s, all members list the same loopback URL.
  if (isLoopbackUrl(url) && !isReportedBroken(answer)) return unread;
  return answer.id === undefined
    ? answer
    : { from, health: { broken: `is gone: another member answers at ${url}` } };
}

/**
 * Queries the health and member list at one etcd URL.
 * @param own the member's host, if the query runs on that host, where the peer and metrics ports serve as fallbacks
 */
async function queryEtcdUrl(
  hosts: HostScriptRunner,
  from: string,
  url: string,
  own?: HostPlan,
): Promise<MemberQueryResult> {
  const { topology } = hosts;
  const curl = (to: string, login = etcdTlsFlags(topology)): string =>
    `curl -sS --noproxy '*' -m ${CURL_TIMEOUT_S} ${login}${shellQuote([to])}`;
  const scheme = topology.cluster.etcd.tls ? 'https' : 'http';
  // The JSON gateway may be disabled. The peer port serves the same member list.
  const asPeer = own && `${curl(`${scheme}://${bracketIfIpv6(own.address)}:${ETCD_PEER_PORT}/members`)} -f`;
  const withoutLogin = own && `${curl(`${etcdMetricsUrl(topology)}/health`, '')} 2> /dev/null`;
  const sections = await hosts.read(
    from,
    `${REQUIRE_CURL_SCRIPT}
echo '@@ health'; ${curl(`${url}/health`)} -w '\\n@@ address\\n%{remote_ip}\\n@@ connect\\n%{time_connect}\\n' 2>&1; code=$?
case $code in 0 | 7 | 28) ;; *) echo '@@ metrics'; ${withoutLogin ?? ':'}; echo ;; esac
[ $code = 0 ] || exit 0
echo '@@ members'; ${curl(`${url}/v3/cluster/member/list`)} -f -d '{}' || ${asPeer ?? ':'}`,
  );
  if (isUnread(sections)) return { from, health: sections, isHostSilent: true };
  const address = sections.get('address')?.trim();
  return {
    from,
    host: topology.hosts.find((plan) => plan.address === address)?.name,
    ...parseMemberList(sections.get('members') ?? ''),
    health: parseEtcdHealth(
      ['health', 'address', 'connect'].map((name) => sections.get(name) ?? '').join('\n'),
      sections.get('metrics'),
      /^[\d.,]*[1-9]/m.test(sections.get('connect') ?? ''),
    ),
  };
}

/** Parses the response of /health. etcd reports healthy only with a leader, a quorum and no alarm. */
function parseEtcdHealth(text: string, metricsHealth = '', isConnected = false): Health {
  const [, verdict] = /"health"\s*:\s*"?(true|false)/.exec(`${text}${metricsHealth}`) ?? [];
  if (verdict === 'true') return 'healthy';
  const [, reason] = /"reason"\s*:\s*"([^"]+)"/.exec(`${text}${metricsHealth}`) ?? [];
  if (verdict === 'false')
    return { broken: `is not healthy${reason ? ` (${reason})` : ''}`, cause: 'reports-unhealthy' };
  if (isConnected && /^curl: \(28\)/m.test(text)) return { broken: 'does not answer', cause: 'timeout' };
  if (CURL_NO_RESPONSE_PATTERN.test(text)) return { broken: 'does not answer' };
  return { unread: /^curl: .*/m.exec(text)?.[0] ?? 'its answer is not that of etcd' };
}

function parseMemberList(text: string): Pick<MemberQueryResult, 'id' | 'members'> {
  try {
    // The peer API returns IDs as numbers that exceed JavaScript's precision, so they are quoted before parsing.
    const found = JSON.parse(text.replaceAll(/"id":\s*(\d+)/g, '"ID":"$1"')) as
      EtcdMemberListEntry[] | { header?: { member_id?: string }; members?: EtcdMemberListEntry[] };
    return Array.isArray(found)
      ? { members: found }
      : { id: found.header?.member_id, members: found.members };
  } catch {
    return {};
  }
}

/**
 * Merges the member lists, preferring those from healthy members, because a member without a leader may have a stale list. If the lists
 * disagree, the result is their union, and a member is a voter if any list says so.
 */
function mergeMemberLists(answers: readonly MemberQueryResult[]): readonly EtcdMemberListEntry[] {
  const current = answers.filter(({ health, members }) => health === 'healthy' && members);
  const all = (current.length > 0 ? current : answers).flatMap(({ members = [] }) => members);
  const votersLast = all.toSorted((one, other) => Number(!one.isLearner) - Number(!other.isLearner));
  return [...new Map(votersLast.map((member) => [member.ID, member])).values()];
}

/**
 * A member that was restarted as its own cluster reports itself healthy, but counts as broken because it is useless to the other members.
 */
function effectiveMemberHealth(
  { health, members }: MemberQueryResult,
  listed: readonly EtcdMemberListEntry[],
): Health {
  const isApart = members && listed.some(({ ID }) => members.every((member) => member.ID !== ID));
  return health === 'healthy' && isApart ? { broken: 'does not know all other members' } : health;
}

function findHostOfMember(
  { name, peerURLs = [], clientURLs = [] }: EtcdMemberListEntry,
  { hosts }: Description,
): HostPlan | undefined {
  const places = [...peerURLs, ...clientURLs.filter((url) => !isLoopbackUrl(url))].map(hostnameOrRawUrl);
  return (
    hosts.find((plan) => places.includes(plan.address) || places.includes(plan.name)) ??
    hosts.find((plan) => plan.name === name)
  );
}

function hostnameOrRawUrl(url: string): string {
  return URL.canParse(url) ? hostnameOfUrl(new URL(url)) : url;
}

function explainMissingMemberList(topology: Description, answers: readonly MemberQueryResult[]): string {
  if (hostsWithRole(topology, 'etcd').length === 0) return 'no host in the topology runs etcd; add its hosts';
  const reasons = answers.map(
    ({ from, host = from, health }) =>
      describeHealthProblem(host, health) ?? `${host} does not list the members`,
  );
  return reasons.join(', ');
}
