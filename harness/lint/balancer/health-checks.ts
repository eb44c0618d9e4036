// Finds HAProxy health checks that an apiserver rejects, or that pass even when the apiserver is unhealthy.
import { findApiBackends } from '../../config/haproxy/api-backends.ts';
import type { BalancerBackend, HealthCheckRequest } from '../../domain/balancer.ts';
import type { LintFinding } from '../../domain/finding.ts';
import type { KnownClusterFacts } from '../../domain/snapshot.ts';
import {
  HEALTH_ACCESS_UNKNOWN_TEXT,
  isPublicPath,
  clusterFactsOfSnapshot,
  withClientCertificateAdvice,
} from '../cluster-facts.ts';
import { fatalRule, mergeRuleSetResults, defineRuleSet, weaknessRule } from '../rule.ts';

export const BALANCER_HEALTH_CHECK_RULES = defineRuleSet({
  subject: 'Health checks of HAProxy',
  needs: ['balancers'],
  rules: {
    'balancer-without-check': weaknessRule('A server has no health check.', 'Check /readyz on all servers.'),
    'balancer-checks-port-only': weaknessRule(
      'The checks only open a connection, or accept errors.',
      'Request /readyz over TLS.',
    ),
    'balancer-check-refused': fatalRule(
      'An apiserver refuses the request of the checks.',
      'Request GET /readyz, with a client certificate if the cluster needs one.',
    ),
    'balancer-check-without-tls': fatalRule('The checks send plain HTTP.', 'Add check-ssl verify none.'),
    'balancer-check-without-request': fatalRule(
      'The checks wait for an answer without sending a request.',
      'Add option httpchk to the backend.',
    ),
    'balancer-check-encrypted-twice': fatalRule(
      'The checks send a TLS hello inside TLS.',
      'Replace ssl-hello-chk by httpchk.',
    ),
  },
  check: (snapshot) => {
    const known = clusterFactsOfSnapshot(snapshot);
    return mergeRuleSetResults(
      findApiBackends(snapshot.balancers).map(({ backend, where }) => ({
        findings: lintHealthCheck(backend, known).map((one) => ({ ...one, where })),
        notChecked: uncheckedAspectsOf(backend, known),
      })),
    );
  },
});

type UnlocatedHealthCheckFinding = Omit<LintFinding, 'where'>;

const USE_READYZ_CHECK_REMEDY =
  'replace all lines of the check (httpchk, ssl-hello-chk, tcp-check, http-check) by option httpchk GET /readyz, and set check-ssl verify none on the servers';
export const HAPROXY_CLIENT_CERT_HINT = 'crt on the servers';

function lintHealthCheck(backend: BalancerBackend, known: KnownClusterFacts): UnlocatedHealthCheckFinding[] {
  if (backend.check.kind !== 'passive' && !backend.servers.every(({ isChecked }) => isChecked))
    return [missingHealthCheckFinding(backend, known)];
  const needs = checkSendsCredentials(backend) ? { isHealthPublic: true } : known;
  return healthCheckFlaws(backend, known).map((one) => ({
    ...one,
    remedy: withClientCertificateAdvice(one.remedy, HAPROXY_CLIENT_CERT_HINT, needs),
  }));
}

function missingHealthCheckFinding(
  { name, servers }: BalancerBackend,
  known: KnownClusterFacts,
): UnlocatedHealthCheckFinding {
  const names = servers.filter(({ isChecked }) => !isChecked).map((server) => server.name);
  return {
    id: 'balancer-without-check',
    severity: 'weakness',
    what: `${name} does not check ${names.some((one) => one.includes('{')) ? 'its servers' : names.join(', ')}`,
    consequence: 'clients are still sent there when it is down',
    remedy: withClientCertificateAdvice(
      'use option httpchk GET /readyz, and check check-ssl verify none on-marked-down shutdown-sessions on all servers',
      HAPROXY_CLIENT_CERT_HINT,
      known,
    ),
  };
}

function uncheckedAspectsOf(backend: BalancerBackend, known: KnownClusterFacts): readonly string[] {
  const { name, check, servers } = backend;
  if (check.kind === 'passive')
    return [`what clients of ${name} lose to an apiserver that hangs: nginx has no health checks`];
  if (check.kind === 'other' || servers.some((one) => one.isCheckedElsewhere))
    return [`what the health checks of ${name} prove`];
  return check.kind === 'http' && !checkSendsCredentials(backend) && known.isHealthPublic === undefined
    ? [HEALTH_ACCESS_UNKNOWN_TEXT]
    : [];
}

function checkSendsCredentials({ check, servers }: BalancerBackend): boolean {
  return (
    check.request?.headers.includes('authorization') === true ||
    servers.every((server) => server.hasCertificate)
  );
}

function healthCheckFlaws(backend: BalancerBackend, known: KnownClusterFacts): UnlocatedHealthCheckFinding[] {
  const { name, check, servers } = backend;
  const { kind, request, accepts, connect } = check;
  // Checks that go to another port are not judged, because it is unknown what listens there.
  const isElsewhere = servers.some(({ port, isCheckedElsewhere }) =>
    connect?.port === undefined ? isCheckedElsewhere : connect.port !== String(port),
  );
  if (kind === 'other' || kind === 'passive' || isElsewhere) return [];
  const usesTls = connect?.tls ?? servers.every(({ checksTls }) => checksTls);
  if (kind === 'hello' && usesTls) {
    return [
      alwaysFailingCheckFinding(
        'balancer-check-encrypted-twice',
        `${name} has option ssl-hello-chk and servers with check-ssl or ssl`,
        'the TLS hello is sent inside another TLS connection',
        'replace option ssl-hello-chk by option httpchk GET /readyz',
      ),
    ];
  }
  if (kind !== 'http') {
    return kind === 'hello' || usesTls
      ? [shallowCheckFinding(`the checks of ${name} only open a TLS connection`)]
      : [shallowCheckFinding(`the checks of ${name} only open a connection`, 'hangs or has lost etcd')];
  }
  if (!request) {
    return [
      alwaysFailingCheckFinding(
        'balancer-check-without-request',
        `the HTTP checks of ${name} send no request`,
        'the http-check rules of a backend replace those of its defaults section, with the request of option httpchk',
        `add option httpchk GET /readyz to ${name}, in front of its http-check lines`,
      ),
    ];
  }
  const refusal = usesTls
    ? predictRejection(request, checkSendsCredentials(backend), known)
    : PLAIN_HTTP_REJECTION;
  if (refusal && !accepts.includes(refusal.status)) {
    return [
      alwaysFailingCheckFinding(
        refusal.id,
        `the HTTP checks of ${name} ${refusal.what}`,
        refusal.why,
        refusal.remedy,
      ),
    ];
  }
  // A check that expects only 401 is too shallow: an apiserver without anonymous access, as in k3s, returns 401 whether or not it is
  // healthy.
  const isRefusalWanted = !accepts.includes(200) && accepts.includes(401);
  if (!refusal && !isRefusalWanted && !accepts.includes(500)) return [];
  return [shallowCheckFinding(`the checks of ${name} accept errors as answers`)];
}

/** A check that needs any answer, if only a TLS handshake, notices an apiserver that hangs. */
function shallowCheckFinding(what: string, unnoticed = 'has lost etcd'): UnlocatedHealthCheckFinding {
  return {
    id: 'balancer-checks-port-only',
    severity: 'weakness',
    what,
    consequence: `an apiserver that ${unnoticed} still gets clients`,
    remedy: USE_READYZ_CHECK_REMEDY,
  };
}

function alwaysFailingCheckFinding(
  id: string,
  what: string,
  why: string,
  remedy: string,
): UnlocatedHealthCheckFinding {
  return { id, severity: 'mistake', what, consequence: `${why}, so that no server is available`, remedy };
}

interface HealthCheckRejection {
  readonly status: number;
  readonly id: string;
  readonly what: string;
  readonly why: string;
  readonly remedy: string;
}

const PLAIN_HTTP_REJECTION: HealthCheckRejection = {
  status: 400,
  id: 'balancer-check-without-tls',
  what: 'do not use TLS',
  why: 'an apiserver refuses them',
  remedy:
    'add check-ssl verify none to the servers (and ssl to any http-check connect), and request GET /readyz',
};

/** Returns how an apiserver with default settings rejects this request, or undefined if it accepts the request. */
function predictRejection(
  { method, path, version, headers }: HealthCheckRequest,
  isAuthenticated: boolean,
  { isHealthPublic, distribution }: KnownClusterFacts,
): HealthCheckRejection | undefined {
  const id = 'balancer-check-refused';
  if (/^HTTP\/1\.[1-9]/.test(version) && !headers.includes('host')) {
    return {
      status: 400,
      id,
      what: `use ${version} without a Host header`,
      why: 'an apiserver answers 400',
      remedy: `remove ${version}`,
    };
  }
  if (isAuthenticated) return undefined;
  if (isHealthPublic === false) {
    const why = `${distribution ?? 'this cluster'} answers 401, unless anonymous requests were enabled`;
    return { status: 401, id, what: 'have no credentials', why, remedy: 'request GET /readyz' };
  }
  if (method === 'GET' && isPublicPath(path)) return undefined;
  return {
    status: 403,
    id,
    what: `send ${method} ${path}`,
    why: 'an apiserver answers 403 to clients without credentials',
    remedy: 'request GET /readyz: option httpchk GET /readyz',
  };
}
