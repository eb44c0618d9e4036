// An apiserver that fails a question which another one answers has a defect. What fails everywhere has nothing to do with failover.
import type { Defect } from '../../model/finding.ts';
import type { Answer, AskedApiserver, QuestionKind } from '../../model/inspection.ts';
import { groupedBy } from '../../util/grouped.ts';
import { count } from '../../util/text.ts';
import { type Difference, differenceOn, SHARE_ENCRYPTION_KEYS, valuesInWords } from './differences.ts';
import { type Inspected, named } from './inspected.ts';

interface Meaning {
  readonly id: string;
  /** What was asked. */
  readonly subject: string;
  /** Without which the API refuses the question. */
  readonly right?: string;
  /** Follows the name of the host. */
  readonly what: (about: string) => string;
  readonly consequence: string;
  readonly remedy: (host: string, about: string, good: string) => string;
  /** Those that can explain it. */
  readonly flags?: RegExp;
}

const CERTIFICATE = {
  subject: 'certificates',
  what: (about: string) => `has no valid certificate for ${about}`,
  remedy: (host: string, about: string) =>
    `issue a new certificate for the apiserver on ${host}, from the authority of the cluster, with its present names and ${about}`,
  flags: /^tls-cert-file$/,
};

export const MEANINGS: Readonly<Record<QuestionKind, Meaning>> = {
  ready: {
    id: 'apiserver-not-ready',
    subject: 'readiness',
    what: () => 'has no apiserver that is ready',
    consequence: 'one apiserver fewer can take over',
    remedy: (host) => `read the log of the apiserver on ${host}, and check that clients can reach its port`,
  },
  certificate: {
    ...CERTIFICATE,
    id: 'certificate-not-for-clients',
    consequence: 'clients refuse to connect',
  },
  'service-certificate': {
    ...CERTIFICATE,
    id: 'certificate-not-for-pods',
    consequence: 'pods refuse to connect',
  },
  login: {
    id: 'login-rejected',
    subject: 'your login',
    what: () => 'rejects your login',
    consequence: 'you are locked out',
    remedy: (host, _, good) =>
      `give the apiserver on ${host} the flags and files for authentication and authorization that ${good} has`,
    flags: /^(token-auth|oidc-|authentication-|authorization-|client-ca)/,
  },
  token: {
    id: 'tokens-rejected',
    subject: 'tokens of pods',
    right: 'create serviceaccounts/token in kube-public, and tokenreviews',
    what: (about) => `rejects the tokens of pods from ${about}`,
    consequence: 'pods cannot use the API',
    remedy: (host, _, good) =>
      `copy the keys of service accounts (sa.key and sa.pub with kubeadm), --service-account-issuer and --api-audiences from ${good} to ${host}, then restart its apiserver and controller-manager, and pods with tokens from ${host}`,
    flags: /^(service-account-|api-audiences)/,
  },
  secret: {
    id: 'secrets-unreadable',
    subject: 'Secrets',
    right: 'list secrets',
    what: () => 'cannot read Secrets',
    consequence: 'pods that need Secrets do not start',
    remedy: () => SHARE_ENCRYPTION_KEYS,
    flags: /^encryption-provider-config$/,
  },
  kubelet: {
    id: 'kubelet-out-of-reach',
    subject: 'kubelets',
    right: 'get nodes/proxy',
    what: (about) => `cannot use the kubelet of ${about}`,
    consequence: 'logs, exec and port-forward fail',
    remedy: (host, about, good) =>
      `let ${host} reach port 10250 of ${about}, with a --kubelet-client-certificate like that of ${good}`,
    flags: /^(kubelet-|egress-selector)/,
  },
  'aggregated-api': {
    id: 'aggregated-api-out-of-reach',
    subject: 'aggregated APIs',
    right: 'get services/proxy',
    what: (about) => `cannot use the aggregated API ${about}`,
    consequence: 'aggregated APIs fail',
    remedy: (host, _, good) =>
      `let ${host} reach its Service and pods, with a --proxy-client-cert-file like that of ${good}`,
    flags: /^(proxy-client|requestheader|enable-aggregator|egress-selector)/,
  },
  webhook: {
    id: 'webhook-out-of-reach',
    subject: 'webhooks',
    right: 'create objects in a dry run, and get services/proxy',
    what: (about) => `cannot call the webhook ${about}`,
    consequence: 'a webhook blocks or misses writes',
    remedy: (host) => `let ${host} reach the webhook: check its routes, its firewall and its kube-proxy`,
    flags: /^(admission-control-config|enable-aggregator|egress-selector)/,
  },
};

const isOk = (answer: Answer | undefined): boolean => answer?.outcome === 'ok';
const isSilent = ({ answers }: AskedApiserver): boolean =>
  answers.length > 0 && answers.every(({ outcome }) => outcome === 'silent');

export function answerDefects(
  inspected: Inspected,
  differences: readonly Difference[],
): { readonly defects: readonly Defect[]; readonly explained: readonly Difference[] } {
  const explained: Difference[] = [];
  const defects = inspected.apiservers.flatMap((server) =>
    [...groupedBy(failuresOf(inspected, server), ({ kind }) => kind)].flatMap(
      ([kind, failures]): Defect[] => {
        const { host } = server;
        const { id, what, consequence, remedy, flags } = MEANINGS[kind];
        const { good = '', detail = '' } = failures[0] ?? {};
        const reasons = differences.filter(
          ({ flag, values }) => flags?.test(flag) && values.get(host) !== values.get(good),
        );
        explained.push(...reasons);
        const [reason] = reasons;
        const about = named(failures.map((one) => one.about));
        const defect: Defect = {
          ...{ id, severity: 'weakness', where: host, consequence },
          what: `${host} ${what(about)}${reason ? `: ${differenceOn(reason, host)}` : ''}`,
          proof: [detail, ...(reason ? [valuesInWords(reason)] : [])].join('; '),
          remedy: remedy(host, about, good),
          shows: { when: 'takeover', hosts: [host], program: 'kube-apiserver' },
        };
        return kind === 'secret' ? [defect, withoutRestart(defect)] : [defect];
      },
    ),
  );
  return { defects: [...defects, ...failingEverywhere(inspected)], explained };
}

/** Each with a host that answers the question. */
function failuresOf(
  inspected: Inspected,
  server: AskedApiserver,
): readonly (Answer & { readonly good: string })[] {
  const { apiservers, topology } = inspected;
  const failures = server.answers.flatMap((answer, index) => {
    const good = apiservers.find(({ answers }) => isOk(answers[index]))?.host;
    const isUnseen = answer.outcome === 'silent' && answer.kind.endsWith('certificate') && !isSilent(server);
    return isOk(answer) || isUnseen || good === undefined ? [] : { ...answer, good };
  });
  // The machine of a user may have no way to an apiserver that works.
  if (isSilent(server)) return topology ? failures.slice(0, 1).map((one) => ({ ...one, kind: 'ready' })) : [];
  const has = (wanted: QuestionKind): boolean => failures.some(({ kind }) => kind === wanted);
  if (has('login')) return failures.filter(({ kind }) => kind === 'login' || kind.endsWith('certificate'));
  // Without etcd, it reads nothing at all.
  if (failures.some(({ kind, detail }) => kind === 'ready' && !detail?.includes('informer-sync')))
    return failures.filter(({ kind }) => kind === 'ready');
  return failures.filter(({ kind, about }) =>
    kind === 'ready' ? !has('secret') : kind !== 'token' || !isBlamed(inspected, about, server),
  );
}

/** Of two that reject each other's tokens, the one that rejects more is wrong, or else the standby. */
function isBlamed({ apiservers, holder }: Inspected, issuer: string, asked: AskedApiserver): boolean {
  const rejected = (server?: AskedApiserver): readonly string[] =>
    server?.answers.filter((one) => one.kind === 'token' && !isOk(one)).map(({ about }) => about) ?? [];
  const theirs = rejected(apiservers.find(({ host }) => host === issuer));
  const more = theirs.length - rejected(asked).length;
  return (
    theirs.includes(asked.host) &&
    (more > 0 || (more === 0 && asked.host === (holder ?? apiservers[0]?.host)))
  );
}

/** It waits for its cache of Secrets before it is ready. */
function withoutRestart({ where: host, proof, remedy }: Defect): Defect {
  return {
    ...{ id: 'apiserver-would-not-start', severity: 'weakness', where: host, proof, remedy },
    what: `the apiserver on ${host} could not start on the present data`,
    consequence: 'its apiserver never becomes ready',
    shows: { when: 'boot', hosts: [host], program: 'kube-apiserver' },
  };
}

function failingEverywhere({ apiservers }: Inspected): Defect[] {
  const asked = apiservers.filter(({ answers }) => answers.some((one) => one.kind === 'login' && isOk(one)));
  const failures = (asked[0]?.answers ?? []).filter(
    ({ kind, outcome }, index) =>
      !kind.endsWith('certificate') &&
      outcome !== 'forbidden' &&
      !asked.some(({ answers }) => isOk(answers[index])),
  );
  return [...groupedBy(failures, ({ kind }) => kind)].map(([kind, same]) => ({
    id: 'fails-everywhere',
    severity: kind === 'secret' || kind === 'token' ? 'mistake' : 'note',
    where: MEANINGS[kind].subject,
    what: `each control-plane node ${MEANINGS[kind].what(named(same.map(({ about }) => about)))}`,
    consequence: `${MEANINGS[kind].consequence}, also without a failover`,
    proof: same[0]?.detail ?? '',
    remedy: kind === 'secret' ? SHARE_ENCRYPTION_KEYS : 'repair that first, then check again',
  }));
}

/** Those that answered with the login of the user. */
export function askedHosts(apiservers: readonly AskedApiserver[]): readonly string[] {
  return apiservers
    .filter(({ answers }) => answers.some((one) => one.kind === 'login' && isOk(one)))
    .map(({ host }) => host);
}

export function answerCoverage(apiservers: readonly AskedApiserver[]): {
  readonly checked: readonly string[];
  readonly needsAccess: readonly string[];
} {
  const asked = askedHosts(apiservers);
  const unasked = apiservers.filter((one) => one.answers.length > 0 && (asked.length === 0 || isSilent(one)));
  const ways =
    unasked.length === 0
      ? []
      : [
          `the apiserver on ${named(unasked.map(({ host }) => host))}: needs a direct connection on which your login is valid (${unasked[0]?.answers.find((one) => !isOk(one))?.detail ?? ''})`,
        ];
  if (asked.length === 0) return { checked: [], needsAccess: ways };
  const all = apiservers.flatMap(({ answers }) => answers);
  const kinds = Object.entries(MEANINGS).map(([kind, meaning]) => ({
    ...meaning,
    kind,
    answers: all.filter((one) => one.kind === kind),
  }));
  const subjects = new Set(kinds.filter(({ answers }) => answers.some(isOk)).map(({ subject }) => subject));
  const forbidden = kinds.filter(
    ({ kind, answers }) =>
      (answers.length > 0 || kind === 'token') && answers.every(({ outcome }) => outcome === 'forbidden'),
  );
  return {
    checked: [`${count(asked.length, 'apiserver')}, each directly: ${[...subjects].join(', ')}`],
    needsAccess: [
      ...ways,
      ...forbidden.map(
        ({ subject, right = 'ask for it' }) =>
          `${subject} through each apiserver: needs the right to ${right}`,
      ),
    ],
  };
}
