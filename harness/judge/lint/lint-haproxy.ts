// Finds weaknesses and mistakes in an HAProxy that balances the API, also together with keepalived.
import { servesApi } from '../../config/haproxy/api-backends.ts';
import { type Backend, parseHaproxyCfg } from '../../config/haproxy/haproxy-cfg.ts';
import { parseKeepalivedConf } from '../../config/keepalived/keepalived-conf.ts';
import { controlLineIn } from '../../config/placeholders.ts';
import type { LintFinding } from '../../model/finding.ts';
import type { FileReading } from '../../model/lint.ts';
import { count } from '../../util/text.ts';
import { IS_HEALTH_PUBLIC, type Known, SLOW_CHECK_MS, withCondition } from './known.ts';
import { HAPROXY_CERTIFICATE, hasCredentials, lintHealthCheck } from './lint-health-check.ts';
import type { ConfFile } from './lint-keepalived.ts';
import { CURL_CERTIFICATE } from './lint-requests.ts';

export interface CfgFile {
  readonly file: string;
  readonly text: string;
}

/** Clients of Kubernetes ask idle connections for a sign of life after this time (client-go, HTTP2_READ_IDLE_TIMEOUT_SECONDS). */
const KEEPALIVE_MS = 30_000;

/** @param confs keepalived.conf files of the same hosts, if there are any */
export function lintHaproxyFiles(
  files: readonly CfgFile[],
  confs: readonly ConfFile[],
  known: Known = {},
): FileReading {
  const [read, checked, notChecked]: [string[], string[], string[]] = [[], [], []];
  const findings = files.flatMap(({ file, text }) => {
    const { backends, gaps, verify } = parseHaproxyCfg(text);
    const serving = backends.filter(servesApi);
    if (serving.length === 0) notChecked.push(`no backend in ${file} serves the Kubernetes API`);
    else read.push(file);
    const control = controlLineIn(text);
    if (control !== undefined)
      notChecked.push(`${file}:${control}: the conditions and loops of this template`);
    for (const backend of serving) {
      const { name, line, servers, check } = backend;
      checked.push(
        `${file}:${line}: HAProxy's ${name} with ${count(servers.length, 'server')}${known.distribution ? ` of ${known.distribution}` : ''}`,
      );
      if (check.kind === 'other' || servers.some((one) => one.isCheckedElsewhere))
        notChecked.push(`what the health checks of ${name} prove`);
      else if (check.kind === 'http' && !hasCredentials(backend) && known.isHealthPublic === undefined)
        notChecked.push(IS_HEALTH_PUBLIC);
    }
    return [
      ...serving.flatMap((backend) =>
        [
          ...lintServers(backend, verify, gaps.length > 0 || control !== undefined),
          ...lintBackend(backend, known),
        ].map((finding) => ({
          ...finding,
          where: `${file}:${backend.line}`,
        })),
      ),
      ...lintKeepalivedCheck(serving, file, confs, known),
      ...gaps.map(({ line, what }): LintFinding => ({
        id: 'not-read',
        severity: 'note',
        where: `${file}:${line}`,
        what,
        consequence: 'holdfast judges the rest of the file',
        remedy: 'replace variables by their values to have everything checked',
      })),
    ];
  });
  return { files: read, findings, checked, notChecked };
}

type Finding = Omit<LintFinding, 'where'>;

/** @param isPartial some lines of the file were not read */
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

function lintBackend(backend: Backend, known: Known): Finding[] {
  const { name, servers } = backend;
  const unchecked = servers.filter(({ isChecked }) => !isChecked).map((server) => server.name);
  if (unchecked.length === 0) {
    return [...lintHealthCheck(backend, known), ...lintNotice(backend), ...lintTransport(backend)];
  }
  return [
    {
      id: 'balancer-without-check',
      severity: 'weakness',
      what: `${name} does not check ${unchecked.some((one) => one.includes('{')) ? 'its servers' : unchecked.join(', ')}`,
      consequence: 'clients are still sent there when it is down',
      remedy: withCondition(
        'use option httpchk GET /readyz, and check check-ssl verify none on-marked-down shutdown-sessions on all servers',
        HAPROXY_CERTIFICATE,
        known,
      ),
    },
    ...lintTransport(backend),
  ];
}

/** What happens to clients of a server that fails. */
function lintNotice({ name, check, servers }: Backend): Finding[] {
  const findings: Finding[] = [];
  const silentMs = Math.max(...servers.map((server) => server.silentMs));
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

/** What happens to the clients' data. */
function lintTransport({ name, mode, servers, idleMs }: Backend): Finding[] {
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
      remedy: 'remove send-proxy from the servers',
    });
  }
  if (idleMs <= KEEPALIVE_MS) {
    findings.push({
      id: 'balancer-cuts-idle',
      severity: 'weakness',
      what: `${name} closes connections that are idle for ${idleMs / 1000} s`,
      consequence:
        'watches, kubectl logs -f and kubectl exec end when nothing happens for that long; clients send a sign of life only every 30 s',
      remedy: 'set timeout client and timeout server to 35s or more, or timeout tunnel 1h',
    });
  }
  return findings;
}

/** keepalived must also notice when HAProxy itself is down. */
function lintKeepalivedCheck(
  serving: readonly Backend[],
  file: string,
  confs: readonly ConfFile[],
  known: Known,
): LintFinding[] {
  const ports = serving.flatMap(({ frontends }) => frontends.flatMap((frontend) => frontend.ports));
  const scripts = confs.flatMap(({ text, ...source }) =>
    parseKeepalivedConf(text, source).flatMap(({ trackScripts }) => trackScripts),
  );
  const ignores = scripts.filter(
    ({ command, content }) => !content?.includes('$') && ignoresBalancer(content ?? command, ports),
  );
  if (serving.length === 0 || scripts.length === 0 || ignores.length < scripts.length) return [];
  return [
    {
      id: 'check-ignores-balancer',
      severity: 'weakness',
      where: file,
      what: 'no check script of keepalived looks at HAProxy',
      consequence: 'the VIP stays on a host whose HAProxy is down, and no client reaches the API',
      remedy: withCondition(
        `if HAProxy listens on 127.0.0.1, let a vrrp_script request https://127.0.0.1:${ports[0] ?? 8443}/readyz`,
        CURL_CERTIFICATE,
        known,
      ),
    },
  ];
}

/** Only commands that name what they look at can be judged. A variable in a script may stand for the port. */
function ignoresBalancer(command: string, ports: readonly number[]): boolean {
  if (/haproxy/i.test(command) || ports.some((port) => new RegExp(`\\b${port}\\b`).test(command)))
    return false;
  const programs = command.split(/[\s"';&|]+/).map((word) => word.split('/').at(-1) ?? '');
  return programs.some((program) =>
    /^(curl|wget|nc|ncat|killall|pidof|pgrep|pkill|systemctl)$/.test(program),
  );
}
