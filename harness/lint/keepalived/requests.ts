// Finds requests in keepalived's check scripts that ignore HTTP errors, or that an apiserver rejects.
import type { LintFinding } from '../../domain/finding.ts';
import type { KnownClusterFacts } from '../../domain/snapshot.ts';
import type { TrackScript, VrrpInstance } from '../../domain/vrrp.ts';
import { curlFailsOnHttpError, curlCommandsOf } from '../../model/election.ts';
import { isPublicPath, withClientCertificateAdvice } from '../cluster-facts.ts';

type UnlocatedRequestFinding = Omit<LintFinding, 'where'>;

export const CURL_CLIENT_CERT_HINT = 'curl --cert and --key';
/** Matches the usual ports of apiservers and their load balancers, and shell variables with "API" in their name. */
const API_PORT_PATTERN = /^(1?6443|8443|\$\{?\w*API\w*\}?)$/i;

const WORDS_IN_REJECTION_BODY = [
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

export function lintScriptRequests(
  script: TrackScript,
  known: KnownClusterFacts,
): readonly UnlocatedRequestFinding[] {
  const requests = curlCommandsOf(script);
  // Separate balancers reach the same apiservers, so an apiserver's error is no reason to move the VIP from one to another.
  if (known.hasSeparateBalancers && !requests.some(curlFailsOnHttpError)) return [];
  if (grepsForRejectionWord(script)) return [grepsRejectionFinding(script, known)];
  if (requests.length === 0 || inspectsResponse(script)) return [];
  if (!requests.some(curlFailsOnHttpError)) {
    return [
      {
        ...{ id: 'check-ignores-errors', severity: 'mistake' },
        what: `vrrp_script ${script.name} uses curl without -f`,
        consequence: 'an apiserver that responds with HTTP 500 counts as healthy and keeps the VIP',
        remedy: withRequestPrerequisites('add -f', script, known),
      },
    ];
  }
  return requests.filter(curlFailsOnHttpError).flatMap((request): UnlocatedRequestFinding[] => {
    if (/\bhttp:\/\/[^\s/]+:6443\b/.test(request)) return [plainHttpFinding(script, known)];
    const { port = '', path } = httpsPortAndPath(request) ?? {};
    if (path === undefined || !API_PORT_PATTERN.test(port) || curlSendsCredentials(request)) return [];
    if (isPublicPath(path) && known.isHealthPublic !== false) return [];
    return [
      {
        ...{ id: 'check-refused', severity: 'mistake' },
        what: `vrrp_script ${script.name} requests ${path} with -f and without credentials`,
        consequence: `an apiserver answers ${known.isHealthPublic === false ? 401 : 403}, so the check fails on every host`,
        remedy: withClientCertificateAdvice('request /readyz', CURL_CLIENT_CERT_HINT, known),
      },
    ];
  });
}

/** Whether the script greps for a word in the body of a 401 or 403 response. An apiserver sends that body even when it has lost etcd. */
function grepsForRejectionWord({ command, content = '' }: TrackScript): boolean {
  const pipes = `${command}\n${content}`.matchAll(
    /^[^#\n]*\b(curl\b[^|\n]*)\| *grep(?: +-[a-uw-zA-Z]+)* +["']?(\w+)["']?\s*(?:$|[;>|&])/gm,
  );
  return [...pipes].some(
    ([, request = '', word = '']) =>
      !curlFailsOnHttpError(request) &&
      API_PORT_PATTERN.test(httpsPortAndPath(request)?.port ?? '') &&
      WORDS_IN_REJECTION_BODY.includes(word),
  );
}

function grepsRejectionFinding({ name }: TrackScript, known: KnownClusterFacts): UnlocatedRequestFinding {
  return {
    id: 'check-ignores-errors',
    severity: 'mistake',
    what: `vrrp_script ${name} looks for a word that every refusal of an apiserver contains`,
    consequence: 'an apiserver that has lost etcd counts as healthy and keeps the VIP',
    remedy: withClientCertificateAdvice(
      'remove the grep, add -f to curl, and request /readyz',
      CURL_CLIENT_CERT_HINT,
      known,
    ),
  };
}

function plainHttpFinding({ name }: TrackScript, known: KnownClusterFacts): UnlocatedRequestFinding {
  return {
    ...{ id: 'check-refused', severity: 'mistake' },
    what: `vrrp_script ${name} sends plain HTTP to port 6443`,
    consequence: 'an apiserver answers 400, so the check fails on every host',
    remedy: withClientCertificateAdvice('request /readyz over HTTPS, with -k', CURL_CLIENT_CERT_HINT, known),
  };
}

/** Reports a script that checks the VIP, or the same server on several hosts. A check has to test its own host. */
export function lintCheckedServer(
  script: TrackScript,
  instance: VrrpInstance,
  all: readonly VrrpInstance[],
): readonly UnlocatedRequestFinding[] {
  const asked = serversRequestedBy(script);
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
      host !== instance.host && trackScripts.some((one) => serversRequestedBy(one).join() === asked.join()),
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

function serversRequestedBy(script: TrackScript): readonly string[] {
  return [
    ...new Set(curlCommandsOf(script).map((request) => /https?:\/\/([^\s/:"']+)/.exec(request)?.[1] ?? '')),
  ];
}

/**
 * Extends the advice to fail on HTTP errors with what the request needs to succeed on a healthy apiserver: a public path or a certificate.
 */
export function withRequestPrerequisites(
  remedy: string,
  script: TrackScript,
  known: KnownClusterFacts,
): string {
  const anonymous = curlCommandsOf(script).filter((request) => !curlSendsCredentials(request));
  if (anonymous.length === 0) return remedy;
  const plain = anonymous.filter((request) => /\bhttp:\/\//.test(request));
  if (plain.length === anonymous.length && !plain.some((request) => /:1?6443\b/.test(request))) return remedy;
  const paths = anonymous.map((request) => httpsPortAndPath(request)?.path);
  const isRight = paths.every((path) => path !== undefined && isPublicPath(path));
  const path = isRight ? '' : ', and request /readyz over HTTPS, because an apiserver refuses other paths';
  return withClientCertificateAdvice(`${remedy}${path}`, CURL_CLIENT_CERT_HINT, known);
}

/** Whether the script succeeds only if the apiserver serves clients without credentials. */
export function isAnonymousCheck(script: TrackScript): boolean {
  return curlCommandsOf(script).some(
    (request) =>
      curlFailsOnHttpError(request) &&
      !curlSendsCredentials(request) &&
      httpsPortAndPath(request) !== undefined,
  );
}

/** Returns the port and path of an HTTPS request. Returns undefined for other requests, and if the path contains a variable. */
function httpsPortAndPath(request: string): { readonly port: string; readonly path: string } | undefined {
  const [, server, path = '/'] = /https:\/\/([^\s/]+)(\/\S*)?/.exec(request.replaceAll(/["'\\]/g, '')) ?? [];
  return server === undefined || path.includes('$')
    ? undefined
    : { port: server.split(':').at(-1) ?? '', path };
}

/** A shell variable among curl's options counts as credentials too, because it may contain them. */
function curlSendsCredentials(request: string): boolean {
  return /\s(--cert|-E|-K|--config|--oauth2-bearer)[\s=]|[Aa]uthorization:|\s"?\$\{?\w*(OPT|ARG|AUTH|CERT)/.test(
    request,
  );
}

/** Whether the script examines the status code or the body of the response itself. */
function inspectsResponse({ command, content = '' }: TrackScript): boolean {
  const text = `${command}\n${content}`.replaceAll(/\\\n/g, ' ');
  const isSaved = /\bcurl\b.*\s(-o|>)\s*(?!\/dev\/null|&)\S/.test(text) && /\bgrep\b/.test(text);
  return isSaved || /http_code|response_code|\bcurl\b.*[^|]\|[^|]/.test(text) || usesCurlOutput(text);
}

/** Whether the script uses curl's output. Testing only for an empty output does not count, because an error response has a body too. */
function usesCurlOutput(script: string): boolean {
  const [call, variable] = /(?:\b(\w+)="?)?(?:\$\(|`)[^)`\n]*\bcurl\b/.exec(script) ?? [];
  if (variable === undefined) return call !== undefined;
  const uses = script.split('\n').filter((line) => new RegExp(`\\$\\{?${variable}\\b`).test(line));
  return uses.some((line) => !/= *(""|'')|\[ +-[zn] /.test(line));
}
