// The members of etcd with their votes and health. etcd's own list counts; the topology only says where to ask first.
import { shellQuote } from '../../hosts/host.ts';
import { type Description, type HostPlan, hostsWithRole } from '../../domain/description.ts';
import { etcdLoginFlags, NEEDS_CURL, ownHttpUrl } from '../../domain/etcd-shell.ts';
import { etcdHttpUrl, etcdMetricsUrl, inUrl, isLoopbackUrl } from '../../domain/facts.ts';
import { ETCD_PEER_PORT } from '../../domain/ports.ts';
import { type EtcdMember, type Health, isUnread, problemOf, type Section } from '../../domain/snapshot.ts';
import { hostOf } from '../../util/host-of-url.ts';
import { CLOSED_PATHS } from '../inspection/paths.ts';
import type { Hosts } from './hosts.ts';

const ANSWER_S = 3;
/** Exit codes of curl: no connection, timeout, and a connection that ends without an answer. */
const NO_ANSWER = /^curl: \((7|28|52)\)/m;

/** A member as etcd lists it. One that has never started has neither a name nor client URLs. */
interface Listed {
  readonly ID: string;
  readonly name?: string;
  readonly peerURLs?: readonly string[];
  readonly clientURLs?: readonly string[];
  readonly isLearner?: boolean;
}

/** What the member behind one URL says. */
interface Answer {
  /** The host that asked. */
  readonly from: string;
  /** The host on which it runs, if the topology has it. */
  readonly host?: string | undefined;
  readonly id?: string | undefined;
  readonly members?: readonly Listed[] | undefined;
  readonly health: Health;
  /** No command could be run on the host that asked. */
  readonly isHostSilent?: true;
}

export async function readEtcdMembers(hosts: Hosts): Promise<Section<readonly EtcdMember[]>> {
  const { topology } = hosts;
  const { answers, from } = await askKnownHosts(hosts);
  const listed = listOf(answers);
  if (listed.length === 0) return { unread: whyNoList(topology, answers) };
  const members = await Promise.all(
    listed.map(async (member): Promise<EtcdMember> => {
      const named = hostNamedBy(member, topology)?.name;
      const answer = member.name
        ? (answers.find(({ id, host }) => id === member.ID && host !== undefined) ??
          answers.find(({ id, host }) => id === undefined && host !== undefined && host === named) ??
          (await askListed(hosts, from, member)))
        : undefined;
      const host = answer?.host ?? named;
      return {
        id: member.ID,
        name: member.name || (member.peerURLs?.join(', ') ?? member.ID),
        ...(host !== undefined && { host }),
        isVoter: !member.isLearner,
        peer: (member.peerURLs?.[0] ?? '').replace(/^\w+:\/\//, ''),
        health: answer ? healthOf(answer, listed) : { broken: 'was added to etcd, but has never started' },
      };
    }),
  );
  return withPaths(hosts, members);
}

/** Followers that cannot reach each other are healthy as long as they have their leader. */
async function withPaths(hosts: Hosts, members: readonly EtcdMember[]): Promise<readonly EtcdMember[]> {
  const healthy = members.filter(({ health, isVoter }) => health === 'healthy' && isVoter);
  const peerOf = ({ peer = '' }: EtcdMember): string => peer;
  const tried = members.map(async (member) => {
    // Of two members, one is the leader.
    if (member.host === undefined || !healthy.includes(member) || healthy.length < 3) return member;
    const others = healthy.filter((other) => other !== member);
    const script = `set -- ${shellQuote(others.map(peerOf))}\necho '@@ closed'\n${CLOSED_PATHS}`;
    const sections = await hosts.read(member.host, script);
    if (isUnread(sections)) return member;
    const closed = sections.get('closed')?.split('\n') ?? [];
    const unreached = others.filter((other) => closed.includes(peerOf(other))).map(({ id }) => id);
    // A healthy member reaches at least one other. Here the host lacks what etcd has, such as the names in the /etc/hosts of its pod.
    return unreached.length === others.length ? member : { ...member, unreached };
  });
  return Promise.all(tried);
}

/** @returns also a host that is best able to ask members on other hosts */
async function askKnownHosts(hosts: Hosts): Promise<{ answers: readonly Answer[]; from: string }> {
  const { topology } = hosts;
  const [members, masters] = [hostsWithRole(topology, 'etcd'), hostsWithRole(topology, 'master')];
  // Without a known member, a control-plane node may have got one since it was attached. Its port could also be a proxy.
  const own = await Promise.all(
    (members.length > 0 ? members : masters).map(async (plan) => ({
      ...(await ask(hosts, plan.name, ownHttpUrl(topology, plan.name), plan)),
      host: members.includes(plan) ? plan.name : undefined,
    })),
  );
  // The hosts of an external etcd lack the certificate of its clients, which the control-plane nodes have.
  const askers = own.filter(({ id }) => id !== undefined).map(({ from }) => from);
  if (askers.length === 0) askers.push(...masters.map(({ name }) => name));
  const answers = await Promise.all(
    own.map(async (answer): Promise<Answer> => {
      const plan = members.find(({ name }) => name === answer.host);
      const url = plan && etcdHttpUrl(topology, plan.address);
      if (url === undefined || answer.id !== undefined) return answer;
      for (const asker of askers) {
        const remote = await ask(hosts, asker, url);
        if (remote.id !== undefined) return { ...remote, host: answer.host };
        if (!isSilent(remote)) continue;
        // Its own host cannot be asked, and to others it does not answer.
        return answer.isHostSilent ? { ...remote, host: answer.host } : answer;
      }
      return answer;
    }),
  );
  return { answers, from: answers.find(({ id }) => id !== undefined)?.from ?? askers[0] ?? '' };
}

function isSilent({ health }: Answer): boolean {
  return typeof health === 'object' && !isUnread(health);
}

/** Asks a member that the topology does not know, at the address that etcd lists for it. */
async function askListed(hosts: Hosts, from: string, { ID, clientURLs = [] }: Listed): Promise<Answer> {
  const { topology } = hosts;
  const listed = clientURLs.find((one) => !isLoopbackUrl(one)) ?? clientURLs[0];
  const isGrpcOnly = topology.cluster.etcd.httpUrl !== undefined;
  const url = listed && isGrpcOnly ? etcdHttpUrl(topology, hostnameOf(listed)) : listed;
  const unread = { from, health: { unread: 'it answers only on its own host' } };
  if (url === undefined) return unread;
  const answer = await ask(hosts, from, url);
  if (answer.id === ID) return answer;
  // All members of k0s list the same URL on loopback.
  if (isLoopbackUrl(url) && !isSilent(answer)) return unread;
  return answer.id === undefined
    ? answer
    : { from, health: { broken: `is gone: another member answers at ${url}` } };
}

/** @param own set if the member runs on the host that asks, where it has further ways to answer */
async function ask(hosts: Hosts, from: string, url: string, own?: HostPlan): Promise<Answer> {
  const { topology } = hosts;
  const curl = (to: string, login = etcdLoginFlags(topology)): string =>
    `curl -sS --noproxy '*' -m ${ANSWER_S} ${login}${shellQuote([to])}`;
  const scheme = topology.cluster.etcd.tls ? 'https' : 'http';
  // The JSON gateway can be switched off. Members read the same list from each other.
  const asPeer = own && `${curl(`${scheme}://${inUrl(own.address)}:${ETCD_PEER_PORT}/members`)} -f`;
  const withoutLogin = own && `${curl(`${etcdMetricsUrl(topology)}/health`, '')} 2> /dev/null`;
  const sections = await hosts.read(
    from,
    `${NEEDS_CURL}
echo '@@ health'; ${curl(`${url}/health`)} -w '\\n@@ address\\n%{remote_ip}\\n' 2>&1; code=$?
case $code in 0 | 7 | 28) ;; *) echo '@@ metrics'; ${withoutLogin ?? ':'}; echo ;; esac
[ $code = 0 ] || exit 0
echo '@@ members'; ${curl(`${url}/v3/cluster/member/list`)} -f -d '{}' || ${asPeer ?? ':'}`,
  );
  if (isUnread(sections)) return { from, health: sections, isHostSilent: true };
  const address = sections.get('address')?.trim();
  return {
    from,
    host: topology.hosts.find((plan) => plan.address === address)?.name,
    ...membersIn(sections.get('members') ?? ''),
    health: healthIn(
      `${sections.get('health') ?? ''}${sections.get('address') ?? ''}`,
      sections.get('metrics'),
    ),
  };
}

/** etcd's health check needs a leader, a quorum and no alarm. */
function healthIn(text: string, ofMetrics = ''): Health {
  const [, verdict] = /"health"\s*:\s*"?(true|false)/.exec(`${text}${ofMetrics}`) ?? [];
  if (verdict === 'true') return 'healthy';
  const [, reason] = /"reason"\s*:\s*"([^"]+)"/.exec(`${text}${ofMetrics}`) ?? [];
  if (verdict === 'false') return { broken: `is not healthy${reason ? ` (${reason})` : ''}` };
  if (NO_ANSWER.test(text)) return { broken: 'does not answer' };
  return { unread: /^curl: .*/m.exec(text)?.[0] ?? 'its answer is not that of etcd' };
}

function membersIn(text: string): Pick<Answer, 'id' | 'members'> {
  try {
    // Between members, IDs are numbers, with more digits than JavaScript keeps.
    const found = JSON.parse(text.replaceAll(/"id":\s*(\d+)/g, '"ID":"$1"')) as
      Listed[] | { header?: { member_id?: string }; members?: Listed[] };
    return Array.isArray(found)
      ? { members: found }
      : { id: found.header?.member_id, members: found.members };
  } catch {
    return {};
  }
}

/** A member without a leader may have an old list. If the others disagree, every member counts, with its vote. */
function listOf(answers: readonly Answer[]): readonly Listed[] {
  const current = answers.filter(({ health, members }) => health === 'healthy' && members);
  const all = (current.length > 0 ? current : answers).flatMap(({ members = [] }) => members);
  const votersLast = all.toSorted((one, other) => Number(!one.isLearner) - Number(!other.isLearner));
  return [...new Map(votersLast.map((member) => [member.ID, member])).values()];
}

/** A member that was restarted as a cluster of its own is healthy, but of no use to the others. */
function healthOf({ health, members }: Answer, listed: readonly Listed[]): Health {
  const isApart = members && listed.some(({ ID }) => members.every((member) => member.ID !== ID));
  return health === 'healthy' && isApart ? { broken: 'does not know all other members' } : health;
}

function hostNamedBy(
  { name, peerURLs = [], clientURLs = [] }: Listed,
  { hosts }: Description,
): HostPlan | undefined {
  const places = [...peerURLs, ...clientURLs.filter((url) => !isLoopbackUrl(url))].map(hostnameOf);
  return (
    hosts.find((plan) => places.includes(plan.address) || places.includes(plan.name)) ??
    hosts.find((plan) => plan.name === name)
  );
}

function hostnameOf(url: string): string {
  return URL.canParse(url) ? hostOf(new URL(url)) : url;
}

function whyNoList(topology: Description, answers: readonly Answer[]): string {
  if (hostsWithRole(topology, 'etcd').length === 0) return 'no host in the topology runs etcd; add its hosts';
  const reasons = answers.map(
    ({ from, host = from, health }) => problemOf(host, health) ?? `${host} does not list the members`,
  );
  return reasons.join(', ');
}
