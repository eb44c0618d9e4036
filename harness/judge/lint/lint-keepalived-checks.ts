// Finds weaknesses and mistakes in the checks of keepalived instances.
import type { LintFinding } from '../../model/finding.ts';
import {
  electMaster,
  type IgnoredCheck,
  PRIORITY_OF_OWNER,
  priorityWith,
  type TrackScript,
  type VrrpInstance,
} from '../../model/vrrp.ts';
import { type Candidate, electHolders, requestsOf } from '../expectations/election.ts';
import { type Known, SLOW_CHECK_MS, withCondition } from './known.ts';
import { CURL_CERTIFICATE, lintRequests } from './lint-requests.ts';

/** Where a finding about an instance, or about a script that it tracks, is located. */
export type PlaceOf = (instance: VrrpInstance, script?: TrackScript) => string;

type Finding = Omit<LintFinding, 'where'>;

const HEALTH_REQUEST = /\/(healthz|livez|readyz)\b/;

export function lintScript(script: TrackScript, instance: VrrpInstance, known: Known): Finding[] {
  const { name, intervalS, timeoutS, weight, reverse = false } = script;
  const requests = requestsOf(script);
  const asksForHealth = requests.some((request) => HEALTH_REQUEST.test(request));
  const findings = [
    ...lintShellSyntax(script),
    ...lintRequests(script, known),
    ...lintDepth(script, known),
    ...lintSpeed(script),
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
  // Checks of a process or port only fail on one host at a time.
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

/** A load balancer may listen on the apiserver's port, and needs no deeper check. */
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
        /(stop|kill\w*) +keepalived|keepalived +stop/.test(text)
          ? `${remedy}, and exit with 1 instead of stopping keepalived, with a weight that moves the VIP`
          : remedy,
        CURL_CERTIFICATE,
        known,
      ),
    },
  ];
}

/** keepalived starts a program without a shell (lib/notify.c). */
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

/** Otherwise a check with a weight would no longer move the VIP. */
function wouldUseWeight({ preempt, preemptDelayS = 0, priority, syncGroup }: VrrpInstance): boolean {
  return preempt && preemptDelayS === 0 && priority !== PRIORITY_OF_OWNER && syncGroup === undefined;
}

const REASONS: Readonly<Record<IgnoredCheck['reason'], { because: string; remedy: string }>> = {
  undefined: {
    because: 'the file does not define it',
    remedy: 'define the check in front of the vrrp_instance, or correct its name',
  },
  'defined later': {
    because: 'the file defines it after the vrrp_instance',
    remedy: 'move the definition of the check in front of the vrrp_instance',
  },
  option: {
    because: 'it does not know the option after its name',
    remedy: 'write the weight as "weight -20"',
  },
  'sync group': {
    because: 'it has a weight and the instance is in a vrrp_sync_group',
    remedy: 'remove the weight, or add sync_group_tracking_weight to the vrrp_sync_group',
  },
};

/** Checks that are listed, but do nothing. */
export function lintIgnoredChecks(instance: VrrpInstance, where: string): LintFinding[] {
  const { name, priority, trackScripts, otherChecks = [], ignoredChecks = [], incomplete = false } = instance;
  const ignored = ignoredChecks.filter(({ reason }) => !incomplete || reason !== 'undefined');
  const findings = ignored.map((check): LintFinding => {
    const { because, remedy } = REASONS[check.reason];
    return {
      id: 'check-ignored',
      severity: 'mistake',
      where,
      what: `keepalived ignores the check ${check.name} of vrrp_instance ${name}, because ${because}`,
      consequence: 'the VIP stays on a host where the check fails',
      remedy,
    };
  });
  const weighted = [...trackScripts, ...otherChecks].filter(({ weight }) => weight !== 0);
  if (priority !== PRIORITY_OF_OWNER || weighted.length === 0) return findings;
  const names = weighted.map((check) => check.name).join(' and ');
  return [
    ...findings,
    {
      id: 'owner-ignores-checks',
      severity: 'mistake',
      where,
      what: `vrrp_instance ${name} has priority 255, with which keepalived ignores checks with a weight (${names})`,
      consequence: 'the VIP stays on the host when the check fails',
      remedy: 'set a priority below 255; without a priority, state MASTER means 255',
    },
  ];
}

/** Whether the holder's failing check makes another host take over. */
export function lintWeights(given: readonly VrrpInstance[], placeOf: PlaceOf): LintFinding[] {
  // nopreempt has its own finding, whose remedy must not uncover this one.
  const peers = given.map((one): VrrpInstance => ({ ...one, preempt: true }));
  const best = electMaster(peers);
  if (!best || best.priority === PRIORITY_OF_OWNER) return [];
  const hosts = new Set(peers.map(({ host }) => host));
  if (hosts.size < 2 || hosts.size < peers.length) return [];
  const { trackScripts, otherChecks = [] } = best;
  const others = otherChecks.filter(({ kind }) => kind !== 'file');
  return [...trackScripts, ...others].flatMap((check): LintFinding[] => {
    if (check.weight === 0 || check.reverse) return [];
    const candidates = peers.map((instance): Candidate => {
      return { instance, priority: priorityWith(instance, (one) => instance !== best || one !== check) };
    });
    if (!electHolders(candidates, () => true, best.host).includes(best.host)) return [];
    const lowered = priorityWith(best, (one) => one !== check);
    const next = Math.max(...candidates.flatMap((one) => (one.instance === best ? [] : [one.priority])));
    const left = `${best.host} still has priority ${lowered} when ${check.name} fails`;
    const how = lowered === next ? `the same as the next host` : `while the next host has ${next}`;
    const missing = lowered - next + 1;
    const enough = check.weight < 0 ? check.weight - missing : check.weight + missing;
    return [
      {
        id: lowered === next ? 'weight-makes-equal' : 'weight-too-small',
        severity: 'mistake',
        where: placeOf(best, 'command' in check ? check : undefined),
        what: `${left}, ${how}`,
        consequence: 'a failed check does not move the VIP',
        remedy: `make the weight at least ${missing} larger (${enough}), or the difference between the priorities smaller`,
      },
    ];
  });
}
