// Finds requests in keepalived's check scripts that ignore HTTP errors, or that an apiserver rejects.
import type { LintFinding } from '../../domain/finding.ts';
import type { Known } from '../../domain/snapshot.ts';
import type { TrackScript, VrrpInstance } from '../../domain/vrrp.ts';
import { failsOnStatus, requestsOf } from '../../model/election.ts';
import { isPublicPath, withCondition } from '../known.ts';

type Finding = Omit<LintFinding, 'where'>;

export const CURL_CERTIFICATE = 'curl --cert and --key';
/** Matches the usual ports of apiservers and their load balancers, and shell variables with "API" in their name. */
const API_PORTS = /^(1?6443|8443|\$\{?\w*API\w*\}?)$/i;

const STATUS_WORDS = [
  'kind',
  'Status',
  'apiVersion',
  'v1',
  'metadata',
  'status',
  'Failure',
  'message',
  'reason',
  'code',
  'Forbidden',
  'forbidden',
  'Unauthorized',
  '401',
  '403',
];

export function lintRequests(script: TrackScript, known: Known): readonly Finding[] {
  const requests = requestsOf(script);
  if (acceptsRefusal(script)) return [matchesRefusal(script, known)];
  if (requests.length === 0 || readsResponse(script)) return [];
  if (!requests.some(failsOnStatus)) {
    return [
      {
        ...{ id: 'check-ignores-errors', severity: 'mistake' },
        what: `vrrp_script ${script.name} uses curl without -f`,
        consequence: 'an apiserver that responds with HTTP 500 counts as healthy and keeps the VIP',
        remedy: withSuccess('add -f', script, known),
      },
    ];
  }
  return requests.filter(failsOnStatus).flatMap((request): Finding[] => {
    if (/\bhttp:\/\/[^\s/]+:6443\b/.test(request)) return [withoutTls(script, known)];
    const { port = '', path } = targetOf(request) ?? {};
    if (path === undefined || !API_PORTS.test(port) || hasCredentials(request)) return [];
    if (isPublicPath(path) && known.isHealthPublic !== false) return [];
    return [
      {
        ...{ id: 'check-refused', severity: 'mistake' },
        what: `vrrp_script ${script.name} requests ${path} with -f and without credentials`,
        consequence: `an apiserver answers ${known.isHealthPublic === false ? 401 : 403}, so the check fails on every host`,
        remedy: withCondition('request /readyz', CURL_CERTIFICATE, known),
      },
    ];
  });
}

/** Whether the script greps for a word in the body of a 401 or 403 response. An apiserver sends that body even when it has lost etcd. */
function acceptsRefusal({ command, content = '' }: TrackScript): boolean {
  const pipes = `${command}\n${content}`.matchAll(
    /^[^#\n]*\b(curl\b[^|\n]*)\| *grep(?: +-[a-uw-zA-Z]+)* +["']?(\w+)["']?\s*(?:$|[;>|&])/gm,
  );
  return [...pipes].some(
    ([, request = '', word = '']) =>
      !failsOnStatus(request) && API_PORTS.test(targetOf(request)?.port ?? '') && STATUS_WORDS.includes(word),
  );
}

function matchesRefusal({ name }: TrackScript, known: Known): Finding {
  return {
    id: 'check-ignores-errors',
    severity: 'mistake',
    what: `vrrp_script ${name} looks for a word that every refusal of an apiserver contains`,
    consequence: 'an apiserver that has lost etcd counts as healthy and keeps the VIP',
    remedy: withCondition('remove the grep, add -f to curl, and request /readyz', CURL_CERTIFICATE, known),
  };
}

function withoutTls({ name }: TrackScript, known: Known): Finding {
  return {
    ...{ id: 'check-refused', severity: 'mistake' },
    what: `vrrp_script ${name} sends plain HTTP to port 6443`,
    consequence: 'an apiserver answers 400, so the check fails on every host',
    remedy: withCondition('request /readyz over HTTPS, with -k', CURL_CERTIFICATE, known),
  };
}

/** Reports a script that checks the VIP, or the same server on several hosts. A check has to test its own host. */
export function lintTarget(
  script: TrackScript,
  instance: VrrpInstance,
  all: readonly VrrpInstance[],
): readonly Finding[] {
  const asked = serversOf(script);
  const hasOtherChecks =
    instance.trackScripts.length > 1 ||
    /\b(ps|pgrep|pidof|killall|systemctl|nc|ip)\b/.test(script.content ?? '');
  const isVip = (server: string): boolean =>
    instance.virtualAddresses.some((one) => one.split('/')[0] === server);
  if (
    asked.length === 0 ||
    asked.some((one) => !/^[a-z\d][\w.-]*$/.test(one) || /^(127\.|0\.0|localhost|kubernetes$)/.test(one))
  )
    return [];
  const isShared = all.some(
    ({ host, trackScripts }) =>
      host !== instance.host && trackScripts.some((one) => serversOf(one).join() === asked.join()),
  );
  if (asked.every(isVip) ? hasOtherChecks : !isShared) return [];
  return [
    {
      ...{ id: 'check-asks-other-host', severity: 'weakness' },
      what: `vrrp_script ${script.name} asks ${asked.join(' and ')} on every host`,
      consequence: 'it fails on all hosts at once or on none, so the VIP does not go to a healthy one',
      remedy: 'let it ask its own host: 127.0.0.1, if the apiserver or load balancer listens there',
    },
  ];
}

function serversOf(script: TrackScript): readonly string[] {
  return [
    ...new Set(requestsOf(script).map((request) => /https?:\/\/([^\s/:"']+)/.exec(request)?.[1] ?? '')),
  ];
}

/**
 * Extends the advice to fail on HTTP errors with what the request needs to succeed on a healthy apiserver: a public path or a certificate.
 */
export function withSuccess(remedy: string, script: TrackScript, known: Known): string {
  const anonymous = requestsOf(script).filter((request) => !hasCredentials(request));
  if (anonymous.length === 0) return remedy;
  const plain = anonymous.filter((request) => /\bhttp:\/\//.test(request));
  if (plain.length === anonymous.length && !plain.some((request) => /:1?6443\b/.test(request))) return remedy;
  const paths = anonymous.map((request) => targetOf(request)?.path);
  const isRight = paths.every((path) => path !== undefined && isPublicPath(path));
  const path = isRight ? '' : ', and request /readyz over HTTPS, because an apiserver refuses other paths';
  return withCondition(`${remedy}${path}`, CURL_CERTIFICATE, known);
}

/** Whether the script succeeds only if the apiserver serves clients without credentials. */
export function isAnonymousCheck(script: TrackScript): boolean {
  return requestsOf(script).some(
    (request) => failsOnStatus(request) && !hasCredentials(request) && targetOf(request) !== undefined,
  );
}

/** Returns the port and path of an HTTPS request. Returns undefined for other requests, and if the path contains a variable. */
function targetOf(request: string): { readonly port: string; readonly path: string } | undefined {
  const [, server, path = '/'] = /https:\/\/([^\s/]+)(\/\S*)?/.exec(request.replaceAll(/["'\\]/g, '')) ?? [];
  return server === undefined || path.includes('$')
    ? undefined
    : { port: server.split(':').at(-1) ?? '', path };
}

/** A shell variable among curl's options counts as credentials too, because it may contain them. */
function hasCredentials(request: string): boolean {
  return /\s(--cert|-E|-K|--config|--oauth2-bearer)[\s=]|[Aa]uthorization:|\s"?\$\{?\w*(OPT|ARG|AUTH|CERT)/.test(
    request,
  );
}

/** Whether the script examines the status code or the body of the response itself. */
function readsResponse({ command, content = '' }: TrackScript): boolean {
  const text = `${command}\n${content}`.replaceAll(/\\\n/g, ' ');
  const isSaved = /\bcurl\b.*\s(-o|>)\s*(?!\/dev\/null|&)\S/.test(text) && /\bgrep\b/.test(text);
  return isSaved || /http_code|response_code|\bcurl\b.*[^|]\|[^|]/.test(text) || readsOutput(text);
}

/** Whether the script uses curl's output. Testing only for an empty output does not count, because an error response has a body too. */
function readsOutput(script: string): boolean {
  const [call, variable] = /(?:\b(\w+)="?)?(?:\$\(|`)[^)`\n]*\bcurl\b/.exec(script) ?? [];
  if (variable === undefined) return call !== undefined;
  const uses = script.split('\n').filter((line) => new RegExp(`\\$\\{?${variable}\\b`).test(line));
  return uses.some((line) => !/= *(""|'')|\[ +-[zn] /.test(line));
}
