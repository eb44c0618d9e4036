// Finds weaknesses and mistakes in the backends of HAProxy and the upstreams of nginx that serve the API.
import { findApiBackends, isApiBackend } from '../../config/haproxy/api-backends.ts';
import { type BalancerBackend, type BalancerFile, isReadCompletely } from '../../domain/balancer.ts';
import type { LintFinding } from '../../domain/finding.ts';
import type { KnownClusterFacts } from '../../domain/snapshot.ts';
import { pluralize } from '../../util/text.ts';
import { clusterFactsOfSnapshot, SLOW_CHECK_THRESHOLD_MS } from '../cluster-facts.ts';
import {
  fatalRule,
  mergeRuleSetResults,
  mistakeRule,
  noteRule,
  type RuleSetResult,
  defineRuleSet,
  weaknessRule,
} from '../rule.ts';

export const BACKEND_RULES = defineRuleSet({
  subject: 'HAProxy and nginx',
  needs: ['balancers'],
  rules: {
    'balancer-one-server': weaknessRule(
      'The balancer has one apiserver, or no working server line for one of them.',
      'Add a server for every control-plane node.',
    ),
    'balancer-same-server': mistakeRule(
      'Several servers have the same address.',
      'Give each server the address of a different control-plane node.',
    ),
    'balancer-speaks-http': fatalRule('HAProxy expects plain HTTP.', 'Set mode tcp.'),
    'balancer-sends-proxy-header': fatalRule(
      'The balancer starts connections with a PROXY header.',
      'Remove send-proxy or proxy_protocol.',
    ),
    'balancer-cuts-idle': weaknessRule(
      'The balancer closes connections that are idle for 30 s or less.',
      'Raise its timeouts.',
    ),
    'balancer-notices-late': weaknessRule(
      'The balancer needs more than 15 s to leave out a failed apiserver.',
      'Shorten its checks or its connect timeout.',
    ),
    'balancer-keeps-sessions': noteRule(
      'Connections stay with a server that is marked down.',
      'Add on-marked-down shutdown-sessions.',
    ),
    'balancer-few-connections': noteRule(
      'The balancer allows fewer than 1,000 connections.',
      'Remove or raise maxconn.',
    ),
  },
  borrows: ['not-read', 'balancer-does-not-start'],
  check: (snapshot) =>
    mergeRuleSetResults(snapshot.balancers.map((one) => lintBalancer(one, clusterFactsOfSnapshot(snapshot)))),
});

/** Kubernetes clients ping an idle connection after this time (client-go, HTTP2_READ_IDLE_TIMEOUT_SECONDS). */
const CLIENT_PING_INTERVAL_MS = 30_000;
/** A lower connection limit is reported, because every node and every controller keeps several connections open. */
const MIN_CONNECTION_LIMIT = 1_000;
/** The ports through which nodes join the cluster or keep their tunnels open, each with its purpose. */
const NODE_JOIN_PORTS: Readonly<Record<number, string>> = {
  9345: "RKE2's supervisor",
  8132: 'konnectivity',
  9443: 'the join API of k0s',
  22623: 'the machine configuration of OpenShift',
};

function describeServers(servers: BalancerBackend['servers'], templateLine: number | undefined): string {
  const isLoop = templateLine !== undefined && servers.length === 1 && servers[0]?.mayBeSeveral === true;
  return isLoop ? 'servers from a loop' : pluralize(servers.length, 'server');
}

function lintBalancer(balancer: BalancerFile, { distribution }: KnownClusterFacts): RuleSetResult {
  const { file, program, backends, gaps, templateLine } = balancer;
  const serving = findApiBackends([balancer]);
  const isPartial = !isReadCompletely(balancer);
  const findings = serving.flatMap(({ backend, where }) =>
    [
      ...lintBackendServers(backend, balancer.verify, isPartial),
      ...lintFailureDetection(backend),
      ...lintTransport(backend),
      ...lintConnectionLimit(backend),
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
  const joinBackends = backends
    .filter((one) => !isApiBackend(one))
    .flatMap(({ name, line, servers: [first] }) => {
      const purpose = NODE_JOIN_PORTS[first?.port ?? 0];
      return purpose === undefined
        ? []
        : `${file}:${line}: ${name}, for port ${first?.port ?? ''} (${purpose})`;
    });
  return {
    findings: [...findings, ...unread],
    files: serving.length > 0 ? [file] : [],
    checked: serving.map(
      ({ backend: { name, servers }, where }) =>
        `${where}: ${program}'s ${name} with ${describeServers(servers, templateLine)}${distribution ? ` of ${distribution}` : ''}`,
    ),
    notChecked: [
      ...(serving.length === 0 && !balancer.httpProxies
        ? [`${templateLine === undefined ? 'no' : 'whether a'} backend in ${file} serves the Kubernetes API`]
        : joinBackends),
      ...(templateLine === undefined
        ? []
        : [`${file}:${templateLine}: the conditions and loops of this template`]),
      ...balancer.unjudged.map(({ line, what }) => `${file}:${line}: ${what}`),
    ],
  };
}

type UnlocatedBackendFinding = Omit<LintFinding, 'where'>;

/** @param isPartial whether some lines of the file could not be interpreted */
function lintBackendServers(
  { name, servers, check }: BalancerBackend,
  verify: string,
  isPartial: boolean,
): UnlocatedBackendFinding[] {
  const findings: UnlocatedBackendFinding[] = [];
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
function lintFailureDetection({ name, check, servers }: BalancerBackend): UnlocatedBackendFinding[] {
  const findings: UnlocatedBackendFinding[] = [];
  const silentMs = Math.max(...servers.map((server) => server.silentMs));
  if (check.kind === 'passive')
    return silentMs > SLOW_CHECK_THRESHOLD_MS ? [slowConnectTimeoutFinding(name, silentMs)] : [];
  if (!servers.every(({ isChecked }) => isChecked)) return [];
  const hungMs = check.kind === 'http' ? Math.max(...servers.map((server) => server.hungMs)) : silentMs;
  if (Math.max(silentMs, hungMs) > SLOW_CHECK_THRESHOLD_MS) {
    const isSilentSlow = silentMs > SLOW_CHECK_THRESHOLD_MS;
    findings.push({
      id: 'balancer-notices-late',
      severity: isSilentSlow ? 'weakness' : 'note',
      ...(Number.isFinite(hungMs) && { outageMs: hungMs }),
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

function slowConnectTimeoutFinding(name: string, silentMs: number): UnlocatedBackendFinding {
  return {
    id: 'balancer-notices-late',
    severity: 'weakness',
    what: `${name} waits ${silentMs / 1000} s for a silent host before it tries the next`,
    consequence: 'some new clients wait that long, for as long as the host is down',
    remedy: 'set proxy_connect_timeout 1s',
  };
}

function lintConnectionLimit({
  name,
  servers,
  frontends,
  check,
}: BalancerBackend): UnlocatedBackendFinding[] {
  const limit = Math.min(
    ...[...servers, ...frontends].map(({ maxConnections = Infinity }) => maxConnections),
  );
  if (limit >= MIN_CONNECTION_LIMIT) return [];
  return [
    {
      id: 'balancer-few-connections',
      severity: 'note',
      what: `${name} has a limit of ${pluralize(limit, 'connection')}`,
      consequence:
        'watches keep their connections, and after a failure the remaining servers must carry all of them; further clients wait',
      remedy: `remove ${check.kind === 'passive' ? 'max_conns' : 'maxconn'}, or raise it well above the number of connections that all servers have together`,
      seenIn: ['https://github.com/Cray-HPE/docs-csm/pull/6536'],
    },
  ];
}

/** Checks how the balancer forwards client traffic: its mode, PROXY headers and idle timeouts. */
function lintTransport({ name, mode, servers, idleMs, check }: BalancerBackend): UnlocatedBackendFinding[] {
  const findings: UnlocatedBackendFinding[] = [];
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
  if (idleMs <= CLIENT_PING_INTERVAL_MS) {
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
