// Finds apiservers that fail a test request which another apiserver passes. A request that fails on every apiserver is reported separately,
// because it has nothing to do with failover. A request without an answer has neither passed nor failed.
import type { Defect } from '../../domain/finding.ts';
import type { ApiserverTestResult, TestedApiserver, ApiserverTestKind } from '../../domain/inspection.ts';
import { valueIfRead, isBroken } from '../../domain/snapshot.ts';
import { pluralize, formatNameList } from '../../util/text.ts';
import { mistakeRule, noteRule, defineRuleSet, weaknessRule } from '../rule.ts';
import {
  type FlagDifference,
  differenceDefects,
  describeDifferenceOnHost,
  findFlagDifferences,
  SHARE_ENCRYPTION_KEYS_REMEDY,
  describeValuesByHost,
} from './differences.ts';
import { type InspectedCluster, inspectedClusterOf } from './inspected.ts';
import { FAILED_TEST_TEXTS } from './failed-test-texts.ts';

export const APISERVER_RULES = defineRuleSet({
  subject: 'Apiservers',
  needs: [],
  uses: ['answers', 'programs'],
  rules: {
    'certificate-not-for-clients': weaknessRule(
      'The certificate of an apiserver lacks the name or address that clients use.',
      'Issue a new certificate with that name.',
    ),
    'certificate-not-for-pods': weaknessRule(
      'The certificate of an apiserver lacks the name or address of the Service kubernetes.',
      'Issue a new certificate with that name.',
    ),
    'login-rejected': weaknessRule(
      'One apiserver rejects a login that the others accept.',
      'Give all apiservers the same authentication flags and files.',
    ),
    'tokens-rejected': weaknessRule(
      'One apiserver rejects the tokens of pods that the others issue.',
      'Give all apiservers the same service account keys, issuer and audiences.',
    ),
    'secrets-unreadable': weaknessRule(
      'One apiserver cannot decrypt Secrets.',
      'Give every apiserver all encryption keys.',
    ),
    'apiserver-would-not-start': weaknessRule(
      'An apiserver that cannot read Secrets would not become ready after a restart.',
      'Give every apiserver all encryption keys.',
    ),
    'kubelet-out-of-reach': weaknessRule(
      'One apiserver cannot reach a kubelet, so logs and exec fail through it.',
      'Open port 10250, and check its client certificate.',
    ),
    'aggregated-api-out-of-reach': weaknessRule(
      'One apiserver cannot use an aggregated API.',
      'Open the path to its pods, and check the certificate of the front proxy.',
    ),
    'webhook-out-of-reach': weaknessRule(
      'One apiserver cannot call an admission webhook.',
      'Check the routes, firewall and kube-proxy of its host.',
    ),
    'fails-everywhere': mistakeRule(
      'A request fails through every apiserver.',
      'Fix the cause of the failed request, then run lint again.',
    ),
    'settings-differ': mistakeRule(
      'Control-plane nodes differ in a setting, or in a file that a setting names.',
      'Use the same setting on all of them.',
    ),
    'upgrade-running': noteRule(
      'Control-plane nodes run different versions, at most one minor version apart.',
      'Finish the upgrade.',
    ),
    'versions-too-far-apart': mistakeRule(
      'Control-plane nodes are more than one minor version apart.',
      'Upgrade the older nodes, one minor version at a time.',
    ),
  },
  borrows: ['apiserver-not-ready'],
  check: (snapshot) => {
    const inspected = inspectedClusterOf(snapshot);
    const differences = findFlagDifferences(inspected);
    // A failed request takes precedence: a difference in settings that explains the failure is not reported a second time.
    const { defects, explained } = failedTestDefects(inspected, differences);
    const others = differences.filter((one) => !explained.includes(one));
    const broken = (valueIfRead(snapshot.apiservers) ?? []).flatMap(({ host, health }) =>
      isBroken(health) ? host : [],
    );
    return {
      findings: [...defects, ...differenceDefects(inspected, others)],
      timedOut: inspected.apiservers.flatMap(describeUnansweredTests),
      ...describeTestCoverage(
        inspected.apiservers.filter((one) => !(isApiserverSilent(one) && broken.includes(one.host))),
      ),
    };
  },
});

const isTestPassed = (answer: ApiserverTestResult | undefined): boolean => answer?.outcome === 'ok';
const isTestFailed = (answer: ApiserverTestResult | undefined): boolean => answer?.outcome === 'failed';
const isApiserverSilent = ({ answers }: TestedApiserver): boolean =>
  answers.length > 0 && answers.every(({ outcome }) => outcome === 'silent');

/** An apiserver that answers nothing at all is left out: it may only be unreachable from the user's machine, which is a matter of access. */
function describeUnansweredTests(server: TestedApiserver): readonly string[] {
  const silent = server.answers.filter(({ outcome }) => outcome === 'silent');
  if (silent.length === 0 || isApiserverSilent(server)) return [];
  const subjects = new Set(silent.map(({ kind }) => FAILED_TEST_TEXTS[kind].subject));
  return [
    `${[...subjects].join(', ')} through the apiserver on ${server.host}: ${silent[0]?.detail ?? 'no answer'}`,
  ];
}

function failedTestDefects(
  inspected: InspectedCluster,
  differences: readonly FlagDifference[],
): { readonly defects: readonly Defect[]; readonly explained: readonly FlagDifference[] } {
  const explained: FlagDifference[] = [];
  const defects = inspected.apiservers.flatMap((server) =>
    [...Map.groupBy(failedTestsOf(inspected, server), ({ kind }) => kind)].flatMap(
      ([kind, failures]): Defect[] => {
        const { host } = server;
        const { id, what, consequence, remedy, flags } = FAILED_TEST_TEXTS[kind];
        const { good = '', detail = '' } = failures[0] ?? {};
        const reasons = differences.filter(
          ({ flag, values }) => flags?.test(flag) && values.get(host) !== values.get(good),
        );
        explained.push(...reasons);
        const [reason] = reasons;
        const about = formatNameList(failures.map((one) => one.about));
        const defect: Defect = {
          ...{ id, severity: 'weakness', where: host, consequence },
          what: `${host} ${what(about)}${reason ? `: ${describeDifferenceOnHost(reason, host)}` : ''}`,
          proof: [detail, ...(reason ? [describeValuesByHost(reason)] : [])].join('; '),
          remedy: remedy(host, about, good),
          shows: { when: 'takeover', hosts: [host], program: 'kube-apiserver' },
        };
        return kind === 'secret' ? [defect, wouldNotRestartDefect(defect)] : [defect];
      },
    ),
  );
  return { defects: [...defects, ...failsEverywhereDefects(inspected)], explained };
}

/** Returns the test requests that this apiserver fails, each with a host (`good`) on which the same request succeeds. */
function failedTestsOf(
  inspected: InspectedCluster,
  server: TestedApiserver,
): readonly (ApiserverTestResult & { readonly good: string })[] {
  const { apiservers } = inspected;
  const failures = server.answers.flatMap((answer, index) => {
    const good = apiservers.find(({ answers }) => isTestPassed(answers[index]))?.host;
    return isTestPassed(answer) || answer.outcome === 'silent' || good === undefined
      ? []
      : { ...answer, good };
  });
  const has = (wanted: ApiserverTestKind): boolean => failures.some(({ kind }) => kind === wanted);
  if (has('login')) return failures.filter(({ kind }) => kind === 'login' || kind.endsWith('certificate'));
  // An apiserver that is not ready has probably lost etcd and can read nothing, so its other failures are only symptoms.
  if (failures.some(({ kind, detail }) => kind === 'ready' && !detail?.includes('informer-sync')))
    return failures.filter(({ kind }) => kind === 'ready');
  return failures.filter(({ kind, about }) =>
    kind === 'ready' ? !has('secret') : kind !== 'token' || !isIssuerAtFault(inspected, about, server),
  );
}

/**
 * Whether the issuer of a rejected token is at fault, rather than the apiserver that rejects it. If two apiservers reject each other's
 * tokens, the apiserver that rejects more tokens is at fault. In a tie, the standby is at fault.
 */
function isIssuerAtFault(
  { apiservers, holder }: InspectedCluster,
  issuer: string,
  asked: TestedApiserver,
): boolean {
  const rejected = (server?: TestedApiserver): readonly string[] =>
    server?.answers.filter((one) => one.kind === 'token' && isTestFailed(one)).map(({ about }) => about) ??
    [];
  const theirs = rejected(apiservers.find(({ host }) => host === issuer));
  const more = theirs.length - rejected(asked).length;
  return (
    theirs.includes(asked.host) &&
    (more > 0 || (more === 0 && asked.host === (holder ?? apiservers[0]?.host)))
  );
}

/** An apiserver that cannot read Secrets would not become ready after a restart, because it first waits for its cache of Secrets. */
function wouldNotRestartDefect({ where: host, proof, remedy }: Defect): Defect {
  return {
    ...{ id: 'apiserver-would-not-start', severity: 'weakness', where: host, proof, remedy },
    what: `the apiserver on ${host} could not start on the present data`,
    consequence: 'its apiserver never becomes ready',
    shows: { when: 'boot', hosts: [host], program: 'kube-apiserver' },
  };
}

function failsEverywhereDefects({ apiservers }: InspectedCluster): Defect[] {
  const asked = apiservers.filter(({ answers }) =>
    answers.some((one) => one.kind === 'login' && isTestPassed(one)),
  );
  const failures = (asked[0]?.answers ?? []).filter(
    ({ kind }, index) =>
      !kind.endsWith('certificate') && asked.every(({ answers }) => isTestFailed(answers[index])),
  );
  return [...Map.groupBy(failures, ({ kind }) => kind)].map(([kind, same]) => ({
    id: 'fails-everywhere',
    severity: kind === 'secret' || kind === 'token' ? 'mistake' : 'note',
    where: FAILED_TEST_TEXTS[kind].subject,
    what: `each control-plane node ${FAILED_TEST_TEXTS[kind].what(formatNameList(same.map(({ about }) => about)))}`,
    consequence: `${FAILED_TEST_TEXTS[kind].consequence}, also without a failover`,
    proof: same[0]?.detail ?? '',
    remedy: kind === 'secret' ? SHARE_ENCRYPTION_KEYS_REMEDY : 'repair that first, then check again',
  }));
}

function hostsThatAcceptedLogin(apiservers: readonly TestedApiserver[]): readonly string[] {
  return apiservers
    .filter(({ answers }) => answers.some((one) => one.kind === 'login' && isTestPassed(one)))
    .map(({ host }) => host);
}

function describeTestCoverage(apiservers: readonly TestedApiserver[]): {
  readonly checked: readonly string[];
  readonly needsAccess: readonly string[];
} {
  const asked = hostsThatAcceptedLogin(apiservers);
  const unasked = apiservers.filter(
    (one) => one.answers.length > 0 && (asked.length === 0 || isApiserverSilent(one)),
  );
  const connectionGaps =
    unasked.length === 0
      ? []
      : [
          `the apiserver on ${formatNameList(unasked.map(({ host }) => host))}: needs a direct connection on which your login is valid (${unasked[0]?.answers.find((one) => !isTestPassed(one))?.detail ?? ''})`,
        ];
  if (asked.length === 0) return { checked: [], needsAccess: connectionGaps };
  const all = apiservers.flatMap(({ answers }) => answers);
  const kinds = Object.entries(FAILED_TEST_TEXTS).map(([kind, meaning]) => ({
    ...meaning,
    kind,
    answers: all.filter((one) => one.kind === kind),
  }));
  const subjects = new Set(
    kinds.filter(({ answers }) => answers.some(isTestPassed)).map(({ subject }) => subject),
  );
  const forbidden = kinds.filter(
    ({ kind, answers }) =>
      (answers.length > 0 || kind === 'token') && answers.every(({ outcome }) => outcome === 'forbidden'),
  );
  return {
    checked: [`${pluralize(asked.length, 'apiserver')}, each directly: ${[...subjects].join(', ')}`],
    needsAccess: [
      ...connectionGaps,
      ...forbidden.map(
        ({ subject, right = 'ask for it' }) =>
          `${subject} through each apiserver: needs the right to ${right}`,
      ),
    ],
  };
}
