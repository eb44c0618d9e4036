// Finds weaknesses and mistakes in the health checks of keepalived instances.
import type { LintFinding } from '../../domain/finding.ts';
import type { Known } from '../../domain/snapshot.ts';
import { PRIORITY_OF_OWNER, type TrackScript, type VrrpInstance } from '../../domain/vrrp.ts';
import { requestsOf } from '../../model/election.ts';
import { knownIn, SLOW_CHECK_MS, withCondition } from '../known.ts';
import { fatal, mistake, note, ruleSet, weakness } from '../rule.ts';
import { type PlaceOf, placesIn } from './places.ts';
import { CURL_CERTIFICATE, lintRequests, lintTarget } from './requests.ts';
import { lintIgnoredChecks, lintWeights } from './weights.ts';

export const CHECK_RULES = ruleSet({
  subject: 'Checks of keepalived',
  needs: ['vrrp'],
  rules: {
    'check-ignores-errors': mistake(
      'A check treats an HTTP error as a healthy answer.',
      'Request /readyz with curl -f.',
    ),
    'check-refused': fatal(
      'An apiserver refuses the request of a check, so it fails on every host.',
      'Request /readyz over HTTPS, with a client certificate if the cluster needs one.',
    ),
    'check-insecure-port': mistake(
      'A check uses port 8080, which Kubernetes v1.20 removed.',
      'Check port 6443 over HTTPS.',
    ),
    'check-without-shell': fatal(
      'The command of a check has shell syntax, but runs without a shell.',
      'Wrap it in /bin/sh -c.',
    ),
    'check-ignored': mistake(
      'keepalived ignores a tracked check.',
      'Define it before the instance, and correct its options.',
    ),
    'owner-ignores-checks': mistake(
      'With priority 255, checks with a weight have no effect.',
      'Set a lower priority.',
    ),
    'check-reversed': mistake(
      'A failed check raises the priority of its host.',
      'Remove "reverse" from the weight of the check.',
    ),
    'weight-too-small': mistake(
      'A failed check leaves its host with the highest priority.',
      'Make the weight larger.',
    ),
    'weight-makes-equal': mistake(
      'A failed check only makes two priorities equal.',
      'Make the weight larger.',
    ),
    'check-asks-other-host': weakness(
      'All hosts check the same server.',
      'Make each host check its own apiserver.',
    ),
    'check-only-on-holder': weakness(
      'A check passes on every host that does not have the VIP.',
      'Make the script check the local apiserver, whether or not the host holds the VIP.',
    ),
    'check-proves-little': weakness(
      'A check only looks for a process or an open port.',
      'Make the check request /readyz.',
    ),
    'check-notices-late': weakness(
      'A check needs more than 15 s to notice a failure.',
      'Lower "interval" and "fall" in the vrrp_script.',
    ),
    'check-stops-keepalived': note(
      'A check stops keepalived when it fails.',
      'Make the script exit with code 1 instead.',
    ),
    'check-may-hang': note('A check has no timeout below its interval.', 'Add -m 1 to curl.'),
    'check-without-weight': note(
      'If a check without a weight fails everywhere, no host holds the VIP.',
      'Set a negative weight.',
    ),
  },
  check: (snapshot) => lintChecks(snapshot.vrrp, placesIn(snapshot), knownIn(snapshot)),
});

type Finding = Omit<LintFinding, 'where'>;

const STOPS_KEEPALIVED = /(stop|kill\w*)( +-\w+)* +keepalived|keepalived +stop/;
const EXIT_INSTEAD = 'exit with 1 instead of stopping keepalived, with a weight that moves the VIP';
const HEALTH_REQUEST = /\/(healthz|livez|readyz)\b/;

export function lintChecks(
  instances: readonly VrrpInstance[],
  placeOf: PlaceOf,
  known: Known,
): LintFinding[] {
  return [
    ...instances.flatMap((instance) => [
      ...lintIgnoredChecks(instance, placeOf(instance)),
      ...instance.trackScripts.flatMap((script) =>
        [...lintScript(script, instance, known), ...lintTarget(script, instance, instances)].map((one) => ({
          ...one,
          where: placeOf(instance, script),
        })),
      ),
    ]),
    ...lintWeights(instances, placeOf),
  ];
}

function lintScript(script: TrackScript, instance: VrrpInstance, known: Known): Finding[] {
  const { name, intervalS, timeoutS, weight, reverse = false } = script;
  const requests = requestsOf(script);
  const asksForHealth = requests.some((request) => HEALTH_REQUEST.test(request));
  const findings = [
    ...lintShellSyntax(script),
    ...lintRequests(script, known),
    ...lintDepth(script, known),
    ...lintSpeed(script),
    ...lintFlow(script, instance),
  ];
  const found = (finding: Finding): number => findings.push(finding);
  if (asksForHealth && requests.some((request) => /(127\.0\.0\.1|localhost):8080\b/.test(request))) {
    found({
      id: 'check-insecure-port',
      severity: 'mistake',
      what: `vrrp_script ${name} checks the apiserver's insecure port 8080`,
      consequence:
        'Kubernetes v1.20 removed this port, so the check always fails on every host, and the failure of an apiserver does not move the VIP',
      remedy: withCondition('check https://127.0.0.1:6443/healthz with -k', CURL_CERTIFICATE, known),
    });
  }
  if (reverse) {
    found({
      id: 'check-reversed',
      severity: asksForHealth ? 'mistake' : 'note',
      what: `vrrp_script ${name} has a weight with reverse`,
      consequence: 'a failed check makes its host more likely to hold the VIP',
      remedy: 'remove reverse if the script succeeds on a healthy host',
    });
  }
  const isLimited = requests.every((request) =>
    /\s(--max-time|-[A-Za-z]*m)(\s|=|\d)|\btimeout\b/.test(request),
  );
  if (!isLimited && timeoutS >= intervalS) {
    found({
      id: 'check-may-hang',
      severity: 'note',
      what: `vrrp_script ${name} sets no timeout for curl, and its timeout in keepalived (${timeoutS} s) is not shorter than its interval (${intervalS} s)`,
      consequence: `an apiserver that hangs is detected up to ${timeoutS} s later than one that is down`,
      remedy: 'add -m 1 to curl, or set a timeout below the interval',
    });
  }
  // Only a check that sends a health request, now or after its remedy, can fail on all hosts at once. A process or port check cannot.
  const willAsk = findings.some(({ id }) => /^check-(ignores-errors|refused|proves-little)$/.test(id));
  if (weight === 0 && (asksForHealth || willAsk) && wouldUseWeight(instance)) {
    found({
      id: 'check-without-weight',
      severity: 'note',
      what: `vrrp_script ${name} has no weight`,
      consequence:
        'a host whose check fails cannot hold the VIP: if it fails on all hosts, as when etcd loses its quorum, no host holds the VIP',
      remedy: 'set a negative weight that exceeds the difference between the priorities',
    });
  }
  return findings;
}

/**
 * Reports scripts that only look for a process or an open port. An open port is only a note, because a load balancer may listen there, and
 * it needs no deeper check.
 */
function lintDepth({ name, command, content = '' }: TrackScript, known: Known): Finding[] {
  const text = `${name}\n${command}\n${content}`.replaceAll(/^[ \t]*#.*/gm, '');
  if (/curl|wget|kubectl|healthz|readyz|livez|haproxy|nginx/i.test(text)) return [];
  const isProcess = /\b(ps|pgrep|pidof|killall|pkill|systemctl)\b.*apiserver/.test(text);
  if (!isProcess && !/\b(ss|netstat|lsof|nc|ncat|nmap|dev\/tcp)\b.*\b6443\b/.test(text)) return [];
  const remedy = `${isProcess ? '' : 'if an apiserver listens there, '}let it run curl -fsk -m 1 https://127.0.0.1:6443/readyz, or with the address and port of that apiserver`;
  return [
    {
      id: 'check-proves-little',
      severity: isProcess ? 'weakness' : 'note',
      what: `vrrp_script ${name} only looks for ${isProcess ? "the apiserver's process" : 'an open port'}`,
      consequence: 'an apiserver that hangs or has lost etcd keeps the VIP',
      remedy: withCondition(
        STOPS_KEEPALIVED.test(text) ? `${remedy}, and ${EXIT_INSTEAD}` : remedy,
        CURL_CERTIFICATE,
        known,
      ),
    },
  ];
}

/** Reports scripts that stop keepalived themselves, or that run their check only while the host holds the VIP. */
function lintFlow(
  { name, content = '' }: TrackScript,
  { preempt, virtualAddresses }: VrrpInstance,
): Finding[] {
  const text = content.replaceAll(/^[ \t]*#.*/gm, '');
  const findings: Finding[] = [];
  if (STOPS_KEEPALIVED.test(text)) {
    findings.push({
      id: 'check-stops-keepalived',
      severity: 'note',
      what: `vrrp_script ${name} stops keepalived`,
      consequence:
        'one failed check takes the host out until keepalived is started again; after a rolling restart, no host has the VIP',
      remedy: EXIT_INSTEAD,
    });
  }
  const isAboutVip = (condition: string): boolean =>
    /\bip\b.*\bgrep\b/.test(condition) &&
    (/VIP/.test(condition) || virtualAddresses.some((one) => condition.includes(one.replace(/\/.*/, ''))));
  const onStandby = text.replaceAll(
    /\bif ([^!\n][^\n]*)\n(?:(?!\belse\b)[^])*?\bfi\b/g,
    (block, condition: string) => (isAboutVip(condition) ? '' : block),
  );
  if (
    preempt &&
    onStandby !== text &&
    !/\b(curl|wget|nc|pgrep|pidof|killall|systemctl|ss)\b/.test(onStandby)
  ) {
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
function lintShellSyntax({ name, command }: TrackScript): Finding[] {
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

function lintSpeed({ name, intervalS, fall }: TrackScript): Finding[] {
  if (1000 * intervalS * fall <= SLOW_CHECK_MS) return [];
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
function wouldUseWeight({ preempt, preemptDelayS = 0, priority, syncGroup }: VrrpInstance): boolean {
  return preempt && preemptDelayS === 0 && priority !== PRIORITY_OF_OWNER && syncGroup === undefined;
}
