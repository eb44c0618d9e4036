// Finds health checks that only look for a process or an open port, and so miss a program that hangs.
import { isStandardToolCommand } from '../../config/keepalived/keepalived-scripts.ts';
import type { LintFinding } from '../../domain/finding.ts';
import { API_PORT } from '../../domain/ports.ts';
import type { KnownClusterFacts } from '../../domain/snapshot.ts';
import type { TrackScript, VrrpInstance } from '../../domain/vrrp.ts';
import { withClientCertificateAdvice } from '../cluster-facts.ts';
import type { VrrpLocator } from './places.ts';
import { CURL_CLIENT_CERT_HINT } from './requests.ts';

export const STOP_KEEPALIVED_PATTERN = /(stop|kill\w*)( +-\w+)* +keepalived|keepalived +stop/;
export const EXIT_INSTEAD_OF_STOP_REMEDY =
  'exit with 1 instead of stopping keepalived, with a weight that moves the VIP';

const REQUEST_PATTERN = /curl|wget|kubectl|healthz|readyz|livez|show (info|stat)|s_client/i;
const PROCESS_TOOLS = String.raw`\b(?:ps|pgrep|pidof|killall|pkill|kill|systemctl|service)\b`;
const PORT_TOOLS = String.raw`\b(?:ss|netstat|lsof|nc|ncat|nmap|dev/tcp)\b`;
const BALANCER_PATTERN = /haproxy|nginx/i;

interface ShallowTest {
  readonly subject: 'apiserver' | 'balancer';
  readonly isProcess: boolean;
}

function textOf({ command, content = '' }: TrackScript): string {
  return `${command}\n${content}`.replaceAll(/^[ \t]*#.*/gm, '');
}

/** Returns undefined if the script sends a request, or tests neither an apiserver nor a load balancer. */
function shallowTestOf(script: TrackScript, { balancerPort }: KnownClusterFacts): ShallowTest | undefined {
  const text = textOf(script);
  const uses = (tools: string, argument: string): boolean => new RegExp(`${tools}.*${argument}`).test(text);
  if (REQUEST_PATTERN.test(text)) return undefined;
  if (uses(PROCESS_TOOLS, '(haproxy|nginx)')) return { subject: 'balancer', isProcess: true };
  if (uses(PROCESS_TOOLS, 'apiserver')) return { subject: 'apiserver', isProcess: true };
  const isOfBalancer =
    (balancerPort !== undefined && uses(PORT_TOOLS, String.raw`\b${balancerPort}\b`)) ||
    (uses(PORT_TOOLS, '') && BALANCER_PATTERN.test(`${script.name}\n${text}`));
  if (isOfBalancer) return { subject: 'balancer', isProcess: false };
  return uses(PORT_TOOLS, String.raw`\b6443\b`) ? { subject: 'apiserver', isProcess: false } : undefined;
}

/** An open port is only a note, because a load balancer may listen there. */
export function lintShallowApiserverCheck(
  script: TrackScript,
  known: KnownClusterFacts,
): Omit<LintFinding, 'where'>[] {
  const test = shallowTestOf(script, known);
  if (test?.subject !== 'apiserver') return [];
  const { isProcess } = test;
  const remedy = `${isProcess ? '' : 'if an apiserver listens there, '}let it run curl -fsk -m 1 https://127.0.0.1:6443/readyz, or with the address and port of that apiserver`;
  return [
    {
      id: 'check-proves-little',
      severity: isProcess ? 'weakness' : 'note',
      what: `vrrp_script ${script.name} only looks for ${isProcess ? "the apiserver's process" : 'an open port'}`,
      consequence: 'an apiserver that hangs or has lost etcd keeps the VIP',
      remedy: withClientCertificateAdvice(
        STOP_KEEPALIVED_PATTERN.test(textOf(script))
          ? `${remedy}, and ${EXIT_INSTEAD_OF_STOP_REMEDY}`
          : remedy,
        CURL_CLIENT_CERT_HINT,
        known,
      ),
    },
  ];
}

/** This is only a note: an apiserver stops serving whenever it loses etcd, but a load balancer depends on no other program. */
export function lintShallowBalancerChecks(
  instance: VrrpInstance,
  placeOf: VrrpLocator,
  known: KnownClusterFacts,
): LintFinding[] {
  const { trackScripts, otherChecks = [] } = instance;
  if (trackScripts.some((script) => mayRequestBalancer(script, known))) return [];
  const common = {
    id: 'check-proves-little',
    severity: 'note',
    consequence: 'a load balancer that hangs keeps the VIP, and no client reaches the API',
    remedy:
      "let a vrrp_script request a page that the balancer answers itself, with curl -f -m 1: HAProxy's monitor-uri, or return 200 in nginx",
  } as const;
  const ofScripts = trackScripts.flatMap((script) => {
    const test = shallowTestOf(script, known);
    if (test?.subject !== 'balancer') return [];
    const what = `vrrp_script ${script.name} only looks for the load balancer's ${test.isProcess ? 'process' : 'open port'}`;
    return { ...common, what, script: script.name, where: placeOf(instance, script) };
  });
  const ofProcesses = otherChecks
    .filter(({ process = '' }) => BALANCER_PATTERN.test(process))
    .map(({ name }) => ({
      ...common,
      what: `vrrp_track_process ${name} only looks for the load balancer's process`,
      where: placeOf(instance),
    }));
  return [...ofScripts, ...ofProcesses];
}

/** Whether the script is unread, or sends a request that is not known to go straight to an apiserver. */
function mayRequestBalancer(
  script: TrackScript,
  { apiPort = API_PORT, balancerPort }: KnownClusterFacts,
): boolean {
  const text = textOf(script);
  if (script.content === undefined && !isStandardToolCommand(script.command))
    return shallowTestOf(script, {}) === undefined;
  const ports = [...text.matchAll(/https?:\/\/[^\s/:]+(?::(\d+))?/g)].map(([, port]) => Number(port));
  const isDirect =
    balancerPort !== undefined &&
    balancerPort !== apiPort &&
    ports.length > 0 &&
    ports.every((port) => port === apiPort);
  return REQUEST_PATTERN.test(text) && !isDirect;
}
