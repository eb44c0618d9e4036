// Finds weaknesses and mistakes in the backends of HAProxy and the upstreams of nginx that serve the API.
import { apiBackendsIn, servesApi } from '../../config/haproxy/api-backends.ts';
import type { Backend, BalancerFile } from '../../domain/balancer.ts';
import type { LintFinding } from '../../domain/finding.ts';
import type { Known } from '../../domain/snapshot.ts';
import { count } from '../../util/text.ts';
import { knownIn, SLOW_CHECK_MS } from '../known.ts';
import { fatal, joined, mistake, note, type Reading, ruleSet, weakness } from '../rule.ts';

export const BACKEND_RULES = ruleSet({
  subject: 'HAProxy and nginx',
  needs: ['balancers'],
  rules: {
    'balancer-one-server': weakness(
      'The balancer has one apiserver.',
      'Add a server for every control-plane node.',
    ),
    'balancer-same-server': mistake(
      'Several servers have the same address.',
      'Give each server the address of a different control-plane node.',
    ),
    'balancer-speaks-http': fatal('HAProxy expects plain HTTP.', 'Set mode tcp.'),
    'balancer-sends-proxy-header': fatal(
      'The balancer starts connections with a PROXY header.',
      'Remove send-proxy or proxy_protocol.',
    ),
    'balancer-cuts-idle': weakness(
      'The balancer closes connections that are idle for 30 s or less.',
      'Raise its timeouts.',
    ),
    'balancer-notices-late': weakness(
      'The balancer needs more than 15 s to leave out a failed apiserver.',
      'Shorten its checks or its connect timeout.',
    ),
    'balancer-keeps-sessions': note(
      'Connections stay with a server that is marked down.',
      'Add on-marked-down shutdown-sessions.',
    ),
    'balancer-few-connections': note(
      'The balancer allows fewer than 1,000 connections.',
      'Remove or raise maxconn.',
    ),
  },
  borrows: ['not-read', 'balancer-does-not-start'],
  check: (snapshot) => joined(snapshot.balancers.map((one) => lintBalancer(one, knownIn(snapshot)))),
});

/** Kubernetes clients ping an idle connection after this time (client-go, HTTP2_READ_IDLE_TIMEOUT_SECONDS). */
const KEEPALIVE_MS = 30_000;
/** A lower connection limit is reported, because every node and every controller keeps several connections open. */
const FEW_CONNECTIONS = 1_000;
/** The ports through which nodes join the cluster or keep their tunnels open, each with its purpose. */
const JOIN_PORTS: Readonly<Record<number, string>> = {
  9345: "RKE2's supervisor",
  8132: 'konnectivity',
  9443: 'the join API of k0s',
  22623: 'the machine configuration of OpenShift',
};

function lintBalancer(balancer: BalancerFile, { distribution }: Known): Reading {
  const { file, program, backends, gaps, templateLine } = balancer;
  const serving = apiBackendsIn([balancer]);
  const isPartial = gaps.length > 0 || templateLine !== undefined;
  const findings = serving.flatMap(({ backend, where }) =>
    [
      ...lintServers(backend, balancer.verify, isPartial),
      ...lintNotice(backend),
      ...lintTransport(backend),
      ...lintCapacity(backend),
    ].map((finding) => ({ ...finding, where })),
  );
  const unread = gaps.map(({ line, what }): LintFinding => ({
    id: 'not-read',
    severity: 'note',
    where: `${file}:${line}`,
    what,
    consequence: 'holdfast judges the rest of the file',
    remedy: 'replace variables by their values to have everything checked',
  }));
  const ofJoins = backends
    .filter((one) => !servesApi(one))
    .flatMap(({ name, line, servers: [first] }) => {
      const purpose = JOIN_PORTS[first?.port ?? 0];
      return purpose === undefined
        ? []
        : `${file}:${line}: ${name}, for port ${first?.port ?? ''} (${purpose})`;
    });
  return {
    findings: [...findings, ...unread],
    files: serving.length > 0 ? [file] : [],
    checked: serving.map(
      ({ backend: { name, servers }, where }) =>
        `${where}: ${program}'s ${name} with ${count(servers.length, 'server')}${distribution ? ` of ${distribution}` : ''}`,
    ),
    notChecked: [
      ...(serving.length === 0 ? [`no backend in ${file} serves the Kubernetes API`] : ofJoins),
      ...(templateLine === undefined
        ? []
        : [`${file}:${templateLine}: the conditions and loops of this template`]),
      ...balancer.unjudged.map(({ line, what }) => `${file}:${line}: ${what}`),
    ],
  };
}

type Finding = Omit<LintFinding, 'where'>;

/** @param isPartial whether some lines of the file could not be interpreted */
function lintServers({ name, servers, check }: Backend, verify: string, isPartial: boolean): Finding[] {
  const findings: Finding[] = [];
  const encrypted = servers.filter(
    ({ usesTls, checksTls, isChecked }) =>
      usesTls || (isChecked && (checksTls || check.connect?.tls === true)),
  );
  if (
    encrypted.some(
      ({ verifyWithoutCa }) => verifyWithoutCa !== undefined && (verifyWithoutCa || verify) === 'required',
    )
  ) {
    findings.push({
      id: 'balancer-does-not-start',
      severity: 'mistake',
      what: `${name} uses TLS to its servers, with neither ca-file nor verify none`,
      consequence: 'HAProxy rejects the file and does not start',
      remedy: "add ca-file with the cluster's CA to the servers, or verify none",
    });
  }
  const twice = servers.find(
    (one, at) => !one.mayBeSeveral && servers.findIndex((other) => other.name === one.name) < at,
  );
  if (twice && !isPartial) {
    findings.push({
      id: 'balancer-does-not-start',
      severity: 'mistake',
      what: `${name} has several servers named ${twice.name}`,
      consequence: 'recent versions of HAProxy reject the file and do not start',
      remedy: 'give each server its own name',
    });
  }
  const targets = servers
    .filter((one) => !one.mayBeSeveral)
    .map(({ address, port }) => `${address}:${port ?? ''}`);
  const shared = targets.find((target, at) => targets.indexOf(target) < at);
  if (shared !== undefined) {
    findings.push({
      id: 'balancer-same-server',
      severity: 'mistake',
      what: `${name} has several servers with the address ${shared.replace(/:$/, '')}`,
      consequence: 'fewer apiservers can take over than the file suggests',
      remedy: 'give each server the address of its own control-plane node',
    });
  }
  if (servers.length === 1 && !isPartial && !servers.some(({ mayBeSeveral }) => mayBeSeveral)) {
    findings.push({
      id: 'balancer-one-server',
      severity: 'weakness',
      what: `${name} has only one server`,
      consequence: 'clients have no API while that apiserver is down',
      remedy: 'add a server line for every control-plane node',
    });
  }
  return findings;
}

/** Checks how quickly the balancer stops using a failed server, and whether it closes that server's connections. */
function lintNotice({ name, check, servers }: Backend): Finding[] {
  const findings: Finding[] = [];
  const silentMs = Math.max(...servers.map((server) => server.silentMs));
  if (check.kind === 'passive') return silentMs > SLOW_CHECK_MS ? [waitsForConnection(name, silentMs)] : [];
  if (!servers.every(({ isChecked }) => isChecked)) return [];
  const hungMs = check.kind === 'http' ? Math.max(...servers.map((server) => server.hungMs)) : silentMs;
  if (Math.max(silentMs, hungMs) > SLOW_CHECK_MS) {
    const isSilentSlow = silentMs > SLOW_CHECK_MS;
    findings.push({
      id: 'balancer-notices-late',
      severity: isSilentSlow ? 'weakness' : 'note',
      what: `${name} notices a ${isSilentSlow ? 'silent host' : 'hanging apiserver'} after up to ${(isSilentSlow ? silentMs : hungMs) / 1000} s`,
      consequence: 'until then, some new clients are sent to it and wait',
      remedy: isSilentSlow
        ? 'shorten the checks, for example inter 2s fall 3 and timeout check 2s'
        : 'set timeout check 2s',
    });
  }
  if (!servers.every(({ endsSessions }) => endsSessions)) {
    findings.push({
      id: 'balancer-keeps-sessions',
      severity: 'note',
      what: `${name} keeps connections to a server that is marked down`,
      consequence: 'clients with an open connection, such as kubelet, notice by themselves, after up to 45 s',
      remedy: 'if that is too long, add on-marked-down shutdown-sessions to the servers',
    });
  }
  return findings;
}

function waitsForConnection(name: string, silentMs: number): Finding {
  return {
    id: 'balancer-notices-late',
    severity: 'weakness',
    what: `${name} waits ${silentMs / 1000} s for a silent host before it tries the next`,
    consequence: 'some new clients wait that long, for as long as the host is down',
    remedy: 'set proxy_connect_timeout 1s',
  };
}

function lintCapacity({ name, servers, frontends, check }: Backend): Finding[] {
  const limit = Math.min(
    ...[...servers, ...frontends].map(({ maxConnections = Infinity }) => maxConnections),
  );
  if (limit >= FEW_CONNECTIONS) return [];
  return [
    {
      id: 'balancer-few-connections',
      severity: 'note',
      what: `${name} has a limit of ${count(limit, 'connection')}`,
      consequence:
        'watches keep their connections, and after a failure the remaining servers must carry all of them; further clients wait',
      remedy: `remove ${check.kind === 'passive' ? 'max_conns' : 'maxconn'}, or raise it well above the number of connections that all servers have together`,
      seenIn: ['https://github.com/Cray-HPE/docs-csm/pull/6536'],
    },
  ];
}

/** Checks how the balancer forwards client traffic: its mode, PROXY headers and idle timeouts. */
function lintTransport({ name, mode, servers, idleMs, check }: Backend): Finding[] {
  const findings: Finding[] = [];
  if (mode === 'http' && servers.some(({ usesTls }) => !usesTls)) {
    findings.push({
      id: 'balancer-speaks-http',
      severity: 'mistake',
      what: `${name} has mode http and servers without ssl`,
      consequence: 'HAProxy expects plain HTTP, and an apiserver and its clients use TLS',
      remedy: 'set mode tcp in the backend and its frontend',
    });
  }
  if (servers.some(({ sendsProxyHeader }) => sendsProxyHeader)) {
    findings.push({
      id: 'balancer-sends-proxy-header',
      severity: 'mistake',
      what: `${name} starts connections with a PROXY header`,
      consequence: 'an apiserver does not understand it and closes the connection',
      remedy: check.kind === 'passive' ? 'remove proxy_protocol on' : 'remove send-proxy from the servers',
    });
  }
  if (idleMs <= KEEPALIVE_MS) {
    findings.push({
      id: 'balancer-cuts-idle',
      severity: 'weakness',
      what: `${name} closes connections that are idle for ${idleMs / 1000} s`,
      consequence:
        'watches, kubectl logs -f and kubectl exec end when nothing happens for that long; clients send a sign of life only every 30 s',
      remedy:
        check.kind === 'passive'
          ? 'set proxy_timeout 1h'
          : 'set timeout client and timeout server to 35s or more, or timeout tunnel 1h',
    });
  }
  return findings;
}
