// Finds weaknesses and mistakes in the health checks of keepalived instances.
import type { LintFinding } from '../../domain/finding.ts';
import type { KnownClusterFacts } from '../../domain/snapshot.ts';
import { ADDRESS_OWNER_PRIORITY, type TrackScript, type VrrpInstance } from '../../domain/vrrp.ts';
import { testsNothing } from '../../model/balancer-checks.ts';
import { curlCommandsOf } from '../../model/election.ts';
import {
  clusterFactsOfSnapshot,
  hasSeparateBalancers,
  SLOW_CHECK_THRESHOLD_MS,
  withClientCertificateAdvice,
} from '../cluster-facts.ts';
import { fatalRule, mistakeRule, noteRule, defineRuleSet, weaknessRule } from '../rule.ts';
import { type VrrpLocator, createVrrpLocator } from './places.ts';
import { CURL_CLIENT_CERT_HINT, lintScriptRequests, lintCheckedServer } from './requests.ts';
import {
  EXIT_INSTEAD_OF_STOP_REMEDY,
  lintShallowApiserverCheck,
  lintShallowBalancerChecks,
  STOP_KEEPALIVED_PATTERN,
} from './shallow-checks.ts';
import { lintScriptStart } from './start.ts';
import { lintIgnoredChecks, lintCheckWeights } from './weights.ts';

export const KEEPALIVED_CHECK_RULES = defineRuleSet({
  subject: 'Checks of keepalived',
  needs: ['vrrp'],
  rules: {
    'check-ignores-errors': mistakeRule(
      'A check treats an HTTP error as a healthy answer.',
      'Request /readyz with curl -f.',
    ),
    'check-refused': fatalRule(
      'An apiserver refuses the request of a check, so it fails on every host.',
      'Request /readyz over HTTPS, with a client certificate if the cluster needs one.',
    ),
    'check-insecure-port': mistakeRule(
      'A check uses port 8080, which Kubernetes v1.20 removed.',
      'Check port 6443 over HTTPS.',
    ),
    'check-without-shell': fatalRule(
      'The command of a check has shell syntax, but runs without a shell.',
      'Wrap it in /bin/sh -c.',
    ),
    'check-cannot-start': mistakeRule(
      'keepalived cannot start the script of a check.',
      'Make it executable, begin it with #!, and save it with LF line ends and without a byte order mark.',
    ),
    'check-ignored': mistakeRule(
      'keepalived ignores a tracked check.',
      'Define it before the instance, and correct its options.',
    ),
    'owner-ignores-checks': mistakeRule(
      'With priority 255, checks with a weight have no effect.',
      'Set a lower priority.',
    ),
    'check-reversed': mistakeRule(
      'A failed check raises the priority of its host.',
      'Remove "reverse" from the weight of the check.',
    ),
    'weight-too-small': mistakeRule(
      'A failed check leaves its host with the highest priority.',
      'Make the weight larger.',
    ),
    'weight-makes-equal': mistakeRule(
      'A failed check only makes two priorities equal.',
      'Make the weight larger.',
    ),
    'check-asks-other-host': weaknessRule(
      'All hosts check the same server, or a check through the balancer fails when another host is lost.',
      'Make each host check its own apiserver, or let the check outlast that of the balancer.',
    ),
    'check-only-on-holder': weaknessRule(
      'A check passes on every host that does not have the VIP.',
      'Make the script check the local apiserver, whether or not the host holds the VIP.',
    ),
    'check-proves-little': weaknessRule(
      'A check only looks for a process or an open port.',
      'Make the check send a request: for /readyz, or for a page of the load balancer.',
    ),
    'check-notices-late': weaknessRule(
      'A check needs more than 15 s to notice a failure.',
      'Lower "interval" and "fall" in the vrrp_script.',
    ),
    'check-stops-keepalived': noteRule(
      'A check stops keepalived when it fails.',
      'Make the script exit with code 1 instead.',
    ),
    'check-may-hang': noteRule('A check has no timeout below its interval.', 'Add -m 1 to curl.'),
    'check-without-weight': noteRule(
      'If a check without a weight fails everywhere, no host holds the VIP.',
      'Set a negative weight.',
    ),
  },
  check: (snapshot) =>
    lintKeepalivedChecks(snapshot.vrrp, createVrrpLocator(snapshot), {
      ...clusterFactsOfSnapshot(snapshot),
      hasSeparateBalancers: hasSeparateBalancers(snapshot),
    }),
});

type UnlocatedScriptFinding = Omit<LintFinding, 'where'>;

const HEALTH_PATH_PATTERN = /\/(healthz|livez|readyz)\b/;

export function lintKeepalivedChecks(
  instances: readonly VrrpInstance[],
  placeOf: VrrpLocator,
  known: KnownClusterFacts,
): LintFinding[] {
  return [
    ...instances.flatMap((instance) => [
      ...lintIgnoredChecks(instance, placeOf(instance)),
      ...lintShallowBalancerChecks(instance, placeOf, known),
      ...instance.trackScripts.flatMap((script) =>
        [...lintTrackScript(script, instance, known), ...lintCheckedServer(script, instance, instances)].map(
          (one) => ({
            ...one,
            script: script.name,
            where: placeOf(instance, script),
          }),
        ),
      ),
    ]),
    ...lintCheckWeights(instances, placeOf),
  ];
}

function lintTrackScript(
  script: TrackScript,
  instance: VrrpInstance,
  known: KnownClusterFacts,
): UnlocatedScriptFinding[] {
  const { name, weight, reverse = false } = script;
  const requests = curlCommandsOf(script);
  const asksForHealth = requests.some((request) => HEALTH_PATH_PATTERN.test(request));
  const findings = [
    ...lintScriptStart(script),
    ...lintShellSyntax(script),
    ...lintScriptRequests(script, known),
    ...lintShallowApiserverCheck(script, known),
    ...lintDetectionTime(script),
    ...lintScriptControlFlow(script, instance),
  ];
  const addFinding = (finding: UnlocatedScriptFinding): number => findings.push(finding);
  if (asksForHealth && requests.some((request) => /(127\.0\.0\.1|localhost):8080\b/.test(request))) {
    addFinding({
      id: 'check-insecure-port',
      severity: 'mistake',
      what: `vrrp_script ${name} checks the apiserver's insecure port 8080`,
      consequence:
        'Kubernetes v1.20 removed this port, so the check always fails on every host, and the failure of an apiserver does not move the VIP',
      remedy: withClientCertificateAdvice(
        'check https://127.0.0.1:6443/healthz with -k',
        CURL_CLIENT_CERT_HINT,
        known,
      ),
    });
  }
  if (reverse) {
    addFinding({
      id: 'check-reversed',
      severity: asksForHealth ? 'mistake' : 'note',
      what: `vrrp_script ${name} has a weight with reverse`,
      consequence: 'a failed check makes its host more likely to hold the VIP',
      remedy: 'remove reverse if the script succeeds on a healthy host',
    });
  }
  findings.push(...lintCurlTimeout(script, requests));
  // Only a check that sends a health request, now or after its remedy, can fail on all hosts at once. A process or port check cannot.
  const willRequestHealth = findings.some(({ id }) =>
    /^check-(ignores-errors|refused|proves-little)$/.test(id),
  );
  if (weight === 0 && (asksForHealth || willRequestHealth) && wouldWeightMoveVip(instance)) {
    addFinding({
      id: 'check-without-weight',
      severity: 'note',
      what: `vrrp_script ${name} has no weight`,
      consequence:
        'a host whose check fails cannot hold the VIP: if it fails on all hosts, as when etcd loses its quorum, no host holds the VIP',
      remedy:
        'set a negative weight that exceeds the difference between the priorities, unless a holder that is cut off from the others must give up the VIP',
    });
  }
  return findings;
}

function lintCurlTimeout(
  { name, intervalS, timeoutS }: TrackScript,
  requests: readonly string[],
): UnlocatedScriptFinding[] {
  const hasTimeout = requests.every((request) =>
    /\s(--max-time|-[A-Za-z]*m)(\s|=|\d)|\btimeout\b/.test(request),
  );
  const mayHang = !hasTimeout && timeoutS >= intervalS;
  if (!mayHang) return [];
  return [
    {
      id: 'check-may-hang',
      severity: 'note',
      what: `vrrp_script ${name} sets no timeout for curl, and its timeout in keepalived (${timeoutS} s) is not shorter than its interval (${intervalS} s)`,
      consequence: `an apiserver that hangs is detected up to ${timeoutS} s later than one that is down`,
      remedy: 'add -m 1 to curl, or set a timeout below the interval',
    },
  ];
}

/** Reports scripts that stop keepalived themselves, or that run their check only while the host holds the VIP. */
function lintScriptControlFlow(
  { name, content = '' }: TrackScript,
  { preempt, virtualAddresses }: VrrpInstance,
): UnlocatedScriptFinding[] {
  const text = content.replaceAll(/^[ \t]*#.*/gm, '');
  const findings: UnlocatedScriptFinding[] = [];
  if (STOP_KEEPALIVED_PATTERN.test(text)) {
    findings.push({
      id: 'check-stops-keepalived',
      severity: 'note',
      what: `vrrp_script ${name} stops keepalived`,
      consequence:
        'one failed check takes the host out until keepalived is started again; after a rolling restart, no host has the VIP',
      remedy: EXIT_INSTEAD_OF_STOP_REMEDY,
    });
  }
  const isAboutVip = (condition: string): boolean =>
    /\bip\b.*\bgrep\b/.test(condition) &&
    (/VIP/.test(condition) || virtualAddresses.some((one) => condition.includes(one.replace(/\/.*/, ''))));
  const onStandby = text.replaceAll(
    /\bif ([^!\n][^\n]*)\n(?:(?!\belse\b)[^])*?\bfi\b/g,
    (block, condition: string) => (isAboutVip(condition) ? '' : block),
  );
  if (preempt && onStandby !== text && testsNothing(onStandby)) {
    findings.push({
      id: 'check-only-on-holder',
      severity: 'weakness',
      what: `vrrp_script ${name} checks only while its host has the VIP`,
      consequence: 'a broken host passes as soon as it has lost the VIP, and takes it back again and again',
      remedy: 'let it also ask its own host at 127.0.0.1, whether or not that has the VIP',
    });
  }
  return findings;
}

/** Reports shell operators in a script's command, because keepalived runs the command without a shell (lib/notify.c). */
function lintShellSyntax({ name, command }: TrackScript): UnlocatedScriptFinding[] {
  const unquoted = command.replaceAll(/'[^']*'/g, '');
  const [operator] = /(?<=\s)(&&|\|\|?|[\d&]?>)/.exec(unquoted) ?? [];
  if (operator === undefined || !/^[\w/]/.test(command) || /\.sh\b|sh -c/.test(unquoted)) return [];
  return [
    {
      id: 'check-without-shell',
      severity: 'mistake',
      what: `the command of vrrp_script ${name} has ${operator}`,
      consequence:
        'keepalived 2 passes that to the program as an argument, so the result says nothing about the host',
      remedy: "wrap it in /bin/sh -c '…', once you have seen it succeed on a healthy host",
    },
  ];
}

function lintDetectionTime({ name, intervalS, fall }: TrackScript): UnlocatedScriptFinding[] {
  if (1000 * intervalS * fall <= SLOW_CHECK_THRESHOLD_MS) return [];
  return [
    {
      id: 'check-notices-late',
      severity: 'weakness',
      what: `vrrp_script ${name} notices a failure after up to ${intervalS * fall} s (interval ${intervalS}, fall ${fall})`,
      consequence: 'until then, the VIP stays on a host that does not serve clients',
      remedy:
        intervalS <= 3
          ? 'set fall 3'
          : 'set interval 3 and fall 3, if the check takes less than 3 s on a healthy host',
    },
  ];
}

/** Whether a weighted check would move the VIP with this instance's settings. If not, advising a weight would make things worse. */
function wouldWeightMoveVip({ preempt, preemptDelayS = 0, priority, syncGroup }: VrrpInstance): boolean {
  return preempt && preemptDelayS === 0 && priority !== ADDRESS_OWNER_PRIORITY && syncGroup === undefined;
}
