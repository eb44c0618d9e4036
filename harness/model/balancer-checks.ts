// Reads from keepalived's checks whether they notice that the load balancer on their host is down, or that it hangs.
import { isStandardToolCommand, programOfCommand } from '../config/keepalived/keepalived-scripts.ts';
import type { BalancerProgram, Description } from '../domain/description.ts';
import { balancerPortOf, balancerProgramOf } from '../domain/facts.ts';
import { ETCD_PORT } from '../domain/ports.ts';
import type { NonScriptCheck, TrackScript } from '../domain/vrrp.ts';
import { curlFailsOnHttpError, splitShellCommands } from './election.ts';

export interface CheckedBalancer {
  readonly program: BalancerProgram;
  /** The ports on which the balancer is known to listen. */
  readonly ports: readonly number[];
  /** The ports that are known to belong to other programs. A check of any further port may or may not reach the balancer. */
  readonly isOtherPort: (port: number) => boolean;
  /** The host's own addresses, besides the loopback. */
  readonly addresses?: readonly string[];
}

/**
 * What a check learns about the balancer, from the most to the least:
 * - answer: it sends a request through the balancer, and fails unless an apiserver answers with success
 * - request: it sends a request through the balancer, and accepts any answer
 * - unknown: its commands do not show what it tests
 * - connection: it only connects, which the kernel also allows while the balancer hangs
 * - process: it only looks for the process or its unit
 * - nothing: it tests only other programs
 */
const CHECK_KINDS = ['answer', 'request', 'unknown', 'connection', 'process', 'nothing'] as const;
export type BalancerCheckKind = (typeof CHECK_KINDS)[number];

type ScriptText = Pick<TrackScript, 'command' | 'content'>;

const REQUEST_TOOLS = /^(curl|wget)$/;
const CONNECT_TOOLS = /^(nc|ncat|netcat)$/;
const PROCESS_TOOLS = /^(killall|pkill|pidof|pgrep|systemctl)$/;
/** The commands that print text or steer the script, and so test nothing. */
const INERT_COMMANDS =
  /^(echo|printf|logger|exit|return|set|sleep|true|false|local|export|for|fi|done|esac|:|\[\[?|test|grep|wc|date|ip|seq)$/;
const COMMAND_PREFIXES =
  /^(if|then|else|elif|while|until|do|!|[{}]|sudo|exec|command|timeout|[\d.]+s?|-\S*|(ba|da)?sh|\w+=\S*)$/;

/** The ports of etcd's metrics, and of the health endpoints of kubelet, kube-proxy, controller-manager and scheduler. */
const HEALTH_PORTS = [2381, 10_248, 10_250, 10_256, 10_257, 10_259];

/** Returns the balancer as a check on this host can reach it, or undefined if the cluster has no HAProxy or nginx behind its VIP. */
export function checkedBalancerOn(topology: Description, host: string): CheckedBalancer | undefined {
  const program = balancerProgramOf(topology);
  const { apiPort, etcd } = topology.cluster;
  const others = [apiPort, etcd.port ?? ETCD_PORT, ...HEALTH_PORTS];
  return (
    program && {
      program,
      ports: [balancerPortOf(topology)],
      isOtherPort: (port) => others.includes(port),
      addresses: topology.hosts.flatMap(({ name, address }) => (name === host ? [name, address] : [])),
    }
  );
}

export function balancerCheckKind(
  check: ScriptText | NonScriptCheck,
  balancer: CheckedBalancer,
): BalancerCheckKind {
  if ('kind' in check) return nonScriptCheckKind(check, balancer);
  if (check.content === undefined && !isStandardToolCommand(check.command)) return 'unknown';
  const text = withKnownVariables(check);
  const functions = [...text.matchAll(/^\s*(?:function\s+([\w-]+)|([\w-]+)\s*\(\))/gm)].map(
    ([, one, other]) => one ?? other,
  );
  const kinds = splitShellCommands(text.replaceAll(/\s#\s.*/g, '').replaceAll(/\$\(|`/g, ';')).map(
    (command) => {
      const words = command
        .replaceAll(/["'()]/g, ' ')
        .trim()
        .split(/\s+/);
      const at = words.findIndex(
        (word) => !COMMAND_PREFIXES.test(withoutFolder(word)) && !/^\w+=/.test(word),
      );
      const tool = withoutFolder(words[at] ?? '');
      const isInert =
        tool === '' || tool === 'function' || INERT_COMMANDS.test(tool) || functions.includes(tool);
      const socket = /\/dev\/tcp\/([^/]+)\/([^\s/]+)/.exec(words.join(' '));
      if (socket) return endpointKind(socket[1], socket[2], 'connection', balancer);
      return isInert ? 'nothing' : commandKind(tool, words.slice(at + 1), balancer);
    },
  );
  return CHECK_KINDS.find((kind) => kinds.includes(kind)) ?? 'nothing';
}

/** Whether a script consists only of commands that print text or steer it. */
export function testsNothing(content: string): boolean {
  const anyPort = { program: 'haproxy', ports: [], isOtherPort: () => false } as const;
  const check = { command: 'sh', content };
  return (
    balancerCheckKind(check, anyPort) === 'nothing' &&
    !content.split(/\W+/).some((word) => PROCESS_TOOLS.test(word))
  );
}

/** Whether a check of this kind fails when the balancer is gone or paused. Returns undefined if that is unknown. */
export function noticesLostBalancer(kind: BalancerCheckKind, isPaused: boolean): boolean | undefined {
  if (kind === 'unknown') return undefined;
  return kind === 'answer' || kind === 'request' || (kind !== 'nothing' && !isPaused);
}

function nonScriptCheckKind(
  { kind, process }: NonScriptCheck,
  { program }: CheckedBalancer,
): BalancerCheckKind {
  if (kind === 'interface' || kind === 'bfd') return 'nothing';
  // Any program may write a tracked file, and older journals lack the name of a tracked process.
  if (process === undefined) return 'unknown';
  return process.includes(program) ? 'process' : 'nothing';
}

/** Returns the script with its arguments, and the variables that it sets once to a fixed word, filled in. */
function withKnownVariables({ command, content }: ScriptText): string {
  if (content === undefined) return command;
  const words = command.replaceAll(/["']/g, '').split(/\s+/);
  // In a function, $1 is the function's own argument.
  const given = /\(\)|^\s*function\b/m.test(content)
    ? []
    : words.slice(words.indexOf(programOfCommand(command)));
  const values = new Map(given.map((word, index) => [String(index), word]));
  const fillIn = (text: string): string =>
    text.replaceAll(
      /\$(?:\{(\w+)(?::-([\w.]+))?\}|(\w+))/g,
      (whole, braced?: string, fallback?: string, plain?: string) =>
        values.get(braced ?? plain ?? '') ?? fallback ?? whole,
    );
  const assignments = [...content.matchAll(/^\s*(?:export |readonly |local )?(\w+)=["']?([^\s"';]*)/gm)];
  for (const [, name = '', value = ''] of assignments) {
    const isOnly = assignments.filter(([, other]) => other === name).length === 1;
    if (isOnly && !/[(`]/.test(value)) values.set(name, fillIn(value));
  }
  return fillIn(content);
}

function commandKind(tool: string, words: readonly string[], balancer: CheckedBalancer): BalancerCheckKind {
  const line = words.join(' ');
  if (REQUEST_TOOLS.test(tool)) {
    const [, scheme, host, written] =
      /(?:^|\s)(?:(https?):\/\/|(?=localhost|127\.))(\[[^\]]*\]|[^\s/:]+)(?::([^\s/]+))?/.exec(line) ?? [];
    // A variable in place of the host may contain the port too.
    const port = written ?? (host?.includes('$') ? undefined : scheme === 'https' ? '443' : '80');
    const needsSuccess = tool === 'wget' || curlFailsOnHttpError(line);
    return endpointKind(host, port, needsSuccess ? 'answer' : 'request', balancer);
  }
  if (CONNECT_TOOLS.test(tool)) {
    const at = words.findIndex((word) => /^(localhost$|::1$|\d+\.\d+\.)/.test(word));
    return endpointKind(words[at], at < 0 ? undefined : words[at + 1], 'connection', balancer);
  }
  if (!PROCESS_TOOLS.test(tool) || line.includes('$')) return 'unknown';
  // A script that starts the balancer again, or stops keepalived, does more than fail.
  const isQuestion =
    tool === 'systemctl'
      ? /\b(is-active|status)\b/.test(line)
      : !tool.includes('kill') || /-(s )?0\b/.test(line);
  if (!isQuestion) return 'unknown';
  return line.includes(balancer.program) ? 'process' : 'nothing';
}

function endpointKind(
  host: string | undefined,
  port: string | undefined,
  kind: BalancerCheckKind,
  { ports, isOtherPort, addresses = [] }: CheckedBalancer,
): BalancerCheckKind {
  if (host === undefined || !/^\d+$/.test(port ?? '')) return 'unknown';
  if (!ports.includes(Number(port))) return isOtherPort(Number(port)) ? 'nothing' : 'unknown';
  // A request to the VIP reaches this host's balancer only while the host holds the VIP.
  return /^(localhost$|127\.|0\.0\.0\.0$|\[?::1\]?$)/.test(host) || addresses.includes(host)
    ? kind
    : 'unknown';
}

function withoutFolder(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}
