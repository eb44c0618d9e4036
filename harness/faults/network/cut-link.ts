// This fault cuts the links between two groups of hosts, or only some TCP ports on those links. For example, it cuts control-plane nodes
// off from etcd.
import { bracketIfIpv6 } from '../../domain/facts.ts';
import { resolveHostList } from '../../domain/topology/host-lists.ts';
import type { Evidence } from '../../record/events.ts';
import { UsageError } from '../../util/errors.ts';
import { type FaultCall, type FaultPlan, impairedEffect } from '../fault.ts';
import {
  type LinkCut,
  defineCutFault,
  cutsBetween,
  effectOfCuts,
  DIRECTION_PARAMETER,
} from './network-cuts.ts';
import { runningHosts } from './network-evidence.ts';
import { hostAddress, networkFaultTargets } from './network-hosts.ts';

const REQUIRE_CURL_SCRIPT =
  'command -v curl > /dev/null || { echo "it has no curl to try the ports with" >&2; exit 127; }';

export const cutLink = defineCutFault({
  name: 'cut-link',
  summary: 'Cuts the links between the targets and other hosts, or only some TCP ports on these links.',
  parameters: {
    to: {
      summary: 'other end of the links: comma-separated hosts or targets, such as masters or etcd-leader',
    },
    direction: DIRECTION_PARAMETER,
    ports: {
      summary: 'comma-separated TCP ports to cut, such as 2379,2380 for etcd; empty cuts all traffic',
      default: '',
    },
  },
  cuts: linkCutsOf,
  only: (plan) =>
    portsToCut(plan).length === 0 ? undefined : `-p tcp -m multiport --ports ${portsToCut(plan).join(',')}`,
  effect: (plan) => {
    const ports = portsToCut(plan);
    if (ports.length === 0) return effectOfCuts(linkCutsOf(plan));
    // The model understands cuts of etcd's ports only, so the targets count as impaired.
    const by = `TCP traffic with ${peerHostsOf(plan).join(', ')} is lost on port ${ports.join(', ')}`;
    const portCuts = plan.targets.flatMap((from) => peerHostsOf(plan).map((to) => ({ from, to, ports })));
    return { ...impairedEffect(networkFaultTargets(plan), by), portCuts };
  },
  witnesses: (call) => (portsToCut(call).length === 0 ? undefined : checkConnectionsFail(call)),
});

function linkCutsOf(plan: FaultPlan): readonly LinkCut[] {
  const cuts = cutsBetween(networkFaultTargets(plan), peerHostsOf(plan), plan.params['direction']);
  if (cuts.length > 0) return cuts;
  throw new UsageError('cut-link has no link to cut: "to" names only the targets themselves');
}

function peerHostsOf({ topology, params }: FaultPlan): readonly string[] {
  return resolveHostList(topology, String(params['to']));
}

/** @throws UsageError for an invalid port */
function portsToCut({ params }: FaultPlan): readonly number[] {
  const text = String(params['ports']);
  if (text === '') return [];
  return text.split(',').map((part) => {
    const port = Number(part);
    if (Number.isInteger(port) && port > 0 && port < 65_536) return port;
    throw new UsageError(
      `invalid ports for cut-link: "${text}"; expected comma-separated port numbers such as 2379,2380`,
    );
  });
}

/** Tries to connect from the sending end of every cut. A TCP connection fails no matter which direction is cut. */
async function checkConnectionsFail(call: FaultCall): Promise<readonly Evidence[]> {
  const senders = await runningHosts(call, [...new Set(linkCutsOf(call).map(({ from }) => from))]);
  return Promise.all(senders.map((host) => checkConnectionsFailFrom(call, host)));
}

async function checkConnectionsFailFrom(call: FaultCall, host: string): Promise<Evidence> {
  const { testbed, topology } = call;
  const others = [...new Set(linkCutsOf(call).flatMap(({ from, to }) => (from === host ? [to] : [])))];
  const ends = others.flatMap((other) => portsToCut(call).map((port) => ({ other, port })));
  const tries = ends.map(({ other, port }) => {
    const url = `http://${bracketIfIpv6(hostAddress(topology, other))}:${port}`;
    return `echo "${other}:${port} $(curl -s --noproxy '*' -m 1 -o /dev/null -w '%{time_connect}' ${url})" &`;
  });
  const argv = ['sh', '-c', [REQUIRE_CURL_SCRIPT, ...tries, 'wait'].join('\n')];
  const { stdout } = await testbed.host(host).run(argv, { timeoutMs: 10_000 });
  // curl reports a connect time of zero if it could not connect.
  const connected = [...stdout.matchAll(/^(\S+) (.*)$/gm)].flatMap(([, end = '', time = '']) =>
    /^0[.,]?0*$/.test(time) ? [] : end,
  );
  const tried = ends.map(({ other, port }) => `${other}:${port}`).join(', ');
  return {
    witness: `connections from ${host}`,
    holds: connected.length === 0,
    detail: connected.length === 0 ? `no connection to ${tried}` : `connected to ${connected.join(', ')}`,
  };
}
