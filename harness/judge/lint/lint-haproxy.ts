// Finds weaknesses and mistakes in an HAProxy that balances the API, also together with keepalived.
import { servesApi } from '../../config/haproxy/api-backends.ts';
import { type Backend, parseHaproxyCfg } from '../../config/haproxy/haproxy-cfg.ts';
import { parseKeepalivedConf } from '../../config/keepalived/keepalived-conf.ts';
import type { LintFinding } from '../../model/lint.ts';
import { lintHealthCheck } from './lint-health-check.ts';
import type { ConfFile } from './lint-keepalived.ts';

export interface CfgFile {
  readonly file: string;
  readonly text: string;
}

export interface HaproxyFindings {
  readonly findings: readonly LintFinding[];
  /** Files without a backend that serves the API. */
  readonly unrelated: readonly string[];
}

/** The lease of controller-manager and scheduler: until then, none of them has to be replaced. */
const SLOW_MS = 15_000;
/** Clients of Kubernetes ask idle connections for a sign of life after this time (client-go, HTTP2_READ_IDLE_TIMEOUT_SECONDS). */
const KEEPALIVE_MS = 30_000;

/** @param confs keepalived.conf files of the same hosts, if there are any */
export function lintHaproxyFiles(files: readonly CfgFile[], confs: readonly ConfFile[]): HaproxyFindings {
  const unrelated: string[] = [];
  const findings = files.flatMap(({ file, text }) => {
    const { backends, gaps } = parseHaproxyCfg(text);
    const serving = backends.filter(servesApi);
    if (serving.length === 0) unrelated.push(file);
    return [
      ...serving.flatMap((backend) =>
        lintBackend(backend).map((finding) => ({ ...finding, where: `${file}:${backend.line}` })),
      ),
      ...lintKeepalivedCheck(serving, file, confs),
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
  return { findings, unrelated };
}

type Finding = Omit<LintFinding, 'where'>;

function lintBackend(backend: Backend): Finding[] {
  const { name, servers } = backend;
  const unchecked = servers.filter(({ isChecked }) => !isChecked).map((server) => server.name);
  if (unchecked.length === 0) {
    return [...lintHealthCheck(backend), ...lintNotice(backend), ...lintTransport(backend)];
  }
  return [
    {
      id: 'balancer-without-check',
      severity: 'weakness',
      what: `${name} does not check ${unchecked.join(', ')}`,
      consequence: 'clients are still sent there when it is down',
      remedy: 'add check to the server, with option httpchk GET /readyz',
    },
    ...lintTransport(backend),
  ];
}

/** What happens to clients of a server that fails. */
function lintNotice({ name, check, servers }: Backend): Finding[] {
  const findings: Finding[] = [];
  const silentMs = Math.max(...servers.map((server) => server.silentMs));
  const hungMs = check.kind === 'http' ? Math.max(...servers.map((server) => server.hungMs)) : silentMs;
  if (Math.max(silentMs, hungMs) > SLOW_MS) {
    const isSilentSlow = silentMs > SLOW_MS;
    findings.push({
      id: 'balancer-notices-late',
      severity: isSilentSlow ? 'weakness' : 'note',
      what: `${name} notices a ${isSilentSlow ? 'silent host' : 'hanging apiserver'} after up to ${(isSilentSlow ? silentMs : hungMs) / 1000} s`,
      consequence: 'until then, some new clients are sent to it and wait',
      remedy: isSilentSlow ? 'shorten the checks, for example inter 2s fall 3' : 'set timeout check 2s',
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
): LintFinding[] {
  const ports = serving.flatMap(({ frontends }) => frontends.flatMap((frontend) => frontend.ports));
  const scripts = confs.flatMap(({ text, ...source }) =>
    parseKeepalivedConf(text, source).flatMap(({ trackScripts }) => trackScripts),
  );
  const ignores = scripts.filter(({ command }) => ignoresBalancer(command, ports));
  if (serving.length === 0 || scripts.length === 0 || ignores.length < scripts.length) return [];
  return [
    {
      id: 'check-ignores-balancer',
      severity: 'weakness',
      where: file,
      what: 'no check script of keepalived looks at HAProxy',
      consequence: 'the VIP stays on a host whose HAProxy is down, and no client reaches the API',
      remedy: `let a vrrp_script request https://127.0.0.1:${ports[0] ?? 8443}/readyz`,
    },
  ];
}

/** Only commands that name what they look at can be judged. The content of a script file is unknown. */
function ignoresBalancer(command: string, ports: readonly number[]): boolean {
  if (/haproxy/i.test(command) || ports.some((port) => new RegExp(`\\b${port}\\b`).test(command)))
    return false;
  const programs = command.split(/[\s"';&|]+/).map((word) => word.split('/').at(-1) ?? '');
  return programs.some((program) =>
    /^(curl|wget|nc|ncat|killall|pidof|pgrep|pkill|systemctl)$/.test(program),
  );
}
