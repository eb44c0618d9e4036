// Finds weaknesses and mistakes in keepalived configurations.
import type { LintFinding } from '../../domain/finding.ts';
import type { Known } from '../../domain/snapshot.ts';
import { isOfK0s, masterDownMs, PRIORITY_OF_OWNER, type VrrpInstance } from '../../domain/vrrp.ts';
import { knownIn, SLOW_CHECK_MS, withCondition } from '../known.ts';
import { fatal, mistake, note, ruleSet, weakness } from '../rule.ts';
import { lintChecks } from './checks.ts';
import { lintPeers } from './peers.ts';
import { type PlaceOf, placesIn } from './places.ts';
import { CURL_CERTIFICATE } from './requests.ts';

export const LINE_RULES = ruleSet({
  subject: 'keepalived',
  needs: ['keepalivedFiles'],
  rules: {
    'setting-ignored': mistake('keepalived rejects or ignores a line.', 'Correct or remove it.'),
    'instance-incomplete': mistake(
      'An instance lacks its interface, address or password.',
      'Add the missing setting.',
    ),
    'stray-brace': mistake('A brace has no counterpart.', 'Add or remove a brace.'),
    'peers-on-one-line': fatal(
      'A line of unicast_peer has several addresses.',
      'Put each address on a separate line.',
    ),
    'auth-pass-cut': note(
      'auth_pass has more than 8 characters.',
      'Shorten auth_pass to its first 8 characters; keepalived ignores the rest.',
    ),
    'no-script-user': weakness(
      'With enable_script_security and no script_user, checks may not run.',
      'Add script_user to global_defs.',
    ),
    'real-server-checks-port-only': weakness(
      'The checks of a virtual_server only open a connection.',
      'Use SSL_GET with the path /readyz.',
    ),
    'directors-loop': weakness(
      'Hosts that both balance and serve by direct routing can pass packets in a loop.',
      'Balance by fwmark, or use HAProxy.',
    ),
    'not-read': note(
      'A part of a file could not be read, such as an include or a variable.',
      'Pass the included files, or fill in the values.',
    ),
  },
  check: ({ keepalivedFiles }) => keepalivedFiles.flatMap(({ remarks }) => remarks),
});

export const INSTANCE_RULES = ruleSet({
  subject: 'keepalived',
  needs: ['vrrp'],
  rules: {
    'vip-drops-packets': fatal(
      'With vrrp_strict or no_accept, the holder drops all packets to the VIP.',
      'Remove that setting.',
    ),
    'no-check': weakness(
      'An instance has no check that can fail.',
      'Track a script that requests /readyz on its host.',
    ),
    'nopreempt-master': mistake(
      'keepalived ignores nopreempt with state MASTER.',
      'Set state BACKUP, or remove nopreempt.',
    ),
    nopreempt: weakness(
      'With nopreempt, a failed check with a weight does not move the VIP.',
      'Remove nopreempt, or the weight.',
    ),
    'preempt-delay': weakness(
      'preempt_delay also delays the move after a failed check.',
      'Remove preempt_delay, or the weight.',
    ),
    'adverts-slow': note(
      'A dead holder is replaced after more than 15 s.',
      'Set advert_int 1 on every host.',
    ),
    'no-garp-refresh': note('The holder does not repeat its gratuitous ARP.', 'Add garp_master_refresh 10.'),
  },
  check: (snapshot) => lintEach(snapshot.vrrp, placesIn(snapshot), knownIn(snapshot)),
});

const CANNOT_FAIL = /^(\S*\/)?(echo [\w ]*|true)$/;

/** Applies all rules for VRRP instances without a snapshot. The judge uses this function. */
export function lintInstances(
  instances: readonly VrrpInstance[],
  placeOf: PlaceOf = ({ host }) => host,
  known: Known = {},
): LintFinding[] {
  return [
    ...lintEach(instances, placeOf, known),
    ...lintChecks(instances, placeOf, known),
    ...lintPeers(instances, placeOf),
  ];
}

function lintEach(instances: readonly VrrpInstance[], placeOf: PlaceOf, known: Known): LintFinding[] {
  return instances.flatMap((instance) => lintInstance(instance, instances, placeOf(instance), known));
}

function lintInstance(
  instance: VrrpInstance,
  all: readonly VrrpInstance[],
  where: string,
  known: Known,
): LintFinding[] {
  const { name, garpMasterRefreshS = 0, dropsPackets, incomplete = false } = instance;
  const findings = lintPreemption(instance, where);
  const found = (finding: Omit<LintFinding, 'where'>): number => findings.push({ ...finding, where });
  // Without "accept", a firewall rule drops all packets that are sent to the VIP (keepalived.conf(5)).
  if (dropsPackets) {
    found({
      id: 'vip-drops-packets',
      severity: 'mistake',
      what: `with ${dropsPackets}, the host that holds the VIP of vrrp_instance ${name} drops all packets to it`,
      consequence: 'no client reaches the API through the VIP',
      remedy: `remove ${dropsPackets}`,
    });
  }
  if (incomplete || isOfK0s(name)) return findings;
  if (masterDownMs(instance) > SLOW_CHECK_MS) {
    found({
      id: 'adverts-slow',
      severity: 'note',
      what: `vrrp_instance ${name} has advert_int ${instance.advertIntervalS}`,
      consequence: `a dead holder is replaced after more than ${3 * instance.advertIntervalS} s, so leaders lose their leases too`,
      remedy:
        'set advert_int 1 on every host, at the same time: hosts with different intervals ignore each other',
    });
  }
  // Clients can keep a stale ARP entry without garp_master_refresh (keepalived.conf(5)), because keepalived's vrrp_state_master_rx sends no
  // gratuitous ARP after an advert with a lower priority.
  if (garpMasterRefreshS === 0) {
    found({
      id: 'no-garp-refresh',
      severity: 'note',
      what: `vrrp_instance ${name} does not repeat its gratuitous ARP`,
      consequence: 'after two hosts have held the VIP, clients may keep sending to the one that released it',
      remedy: 'add garp_master_refresh 10',
    });
  }
  if (!isChecked(instance, all)) {
    found({
      id: 'no-check',
      severity: 'weakness',
      what: `vrrp_instance ${name} has no check script${instance.trackScripts.length > 0 ? ' that can fail' : ''}`,
      consequence:
        'the VIP stays on a host whose apiserver or load balancer is down, as long as keepalived is running there',
      remedy: withCondition(
        'add a vrrp_script that checks what serves this VIP on its host (the apiserver, or the load balancer), and list it in track_script',
        CURL_CERTIFICATE,
        known,
      ),
    });
  }
  return findings;
}

/**
 * Whether the instance, or another instance in its sync group, checks anything other than a network interface. Ignored checks count too,
 * because they have their own finding.
 */
function isChecked(instance: VrrpInstance, all: readonly VrrpInstance[]): boolean {
  const group = all.filter(
    (one) => one === instance || (one.host === instance.host && one.syncGroup === (instance.syncGroup ?? '')),
  );
  return group.some(
    ({ trackScripts, otherChecks = [], ignoredChecks = [], balances = false }) =>
      balances ||
      trackScripts.some(({ command }) => !CANNOT_FAIL.test(command)) ||
      ignoredChecks.length > 0 ||
      otherChecks.some(({ kind }) => kind !== 'interface'),
  );
}

/**
 * Checks the settings that keep a host with a higher priority from taking the VIP. They matter if a failed check only lowers a priority.
 */
function lintPreemption(instance: VrrpInstance, where: string): LintFinding[] {
  const { name, preempt, preemptDelayS = 0, state, priority, trackScripts, otherChecks = [] } = instance;
  const hasWeights = [...trackScripts, ...otherChecks].some(({ weight }) => weight !== 0);
  // keepalived.conf(5): "nopreempt … for this to work, the initial state must not be MASTER".
  if (!preempt && state === 'MASTER') {
    return [
      {
        id: 'nopreempt-master',
        severity: 'mistake',
        where,
        what: `vrrp_instance ${name} has nopreempt with state MASTER`,
        consequence:
          'keepalived ignores nopreempt when the initial state is MASTER, so the host takes the VIP back',
        // With weighted checks, state BACKUP is bad advice: once nopreempt takes effect, a failed check no longer moves the VIP.
        remedy: hasWeights ? 'remove nopreempt on every host' : 'set state BACKUP on every host',
      },
    ];
  }
  if (!hasWeights || priority === PRIORITY_OF_OWNER) return [];
  const remedy = 'or remove the weight of the check so that a failure releases the VIP';
  if (!preempt) {
    return [
      {
        id: 'nopreempt',
        severity: 'weakness',
        where,
        what: `vrrp_instance ${name} has nopreempt`,
        consequence: 'the host does not take the VIP when a failed check lowers the priority of its holder',
        remedy: `remove nopreempt, ${remedy}`,
      },
    ];
  }
  if (preemptDelayS === 0) return [];
  return [
    {
      id: 'preempt-delay',
      severity: 'weakness',
      where,
      what: `vrrp_instance ${name} has a preempt_delay of ${preemptDelayS} s`,
      consequence: `when a failed check lowers the priority of the VIP's holder, the host waits ${preemptDelayS} s before it takes over`,
      remedy: `remove preempt_delay, ${remedy}`,
    },
  ];
}
