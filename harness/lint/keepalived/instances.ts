// Finds weaknesses and mistakes in keepalived configurations.
import type { LintFinding } from '../../domain/finding.ts';
import type { KnownClusterFacts } from '../../domain/snapshot.ts';
import {
  isK0sVrrpInstance,
  masterDownMs,
  ADDRESS_OWNER_PRIORITY,
  type VrrpInstance,
} from '../../domain/vrrp.ts';
import {
  clusterFactsOfSnapshot,
  SLOW_CHECK_THRESHOLD_MS,
  withClientCertificateAdvice,
} from '../cluster-facts.ts';
import { fatalRule, mistakeRule, noteRule, defineRuleSet, weaknessRule } from '../rule.ts';
import { lintKeepalivedChecks } from './checks.ts';
import { lintVrrpPeers } from './peers.ts';
import { type VrrpLocator, createVrrpLocator } from './places.ts';
import { CURL_CLIENT_CERT_HINT } from './requests.ts';

export const KEEPALIVED_SYNTAX_RULES = defineRuleSet({
  subject: 'keepalived',
  needs: ['keepalivedFiles'],
  rules: {
    'setting-ignored': mistakeRule('keepalived rejects or ignores a line.', 'Correct or remove it.'),
    'instance-incomplete': mistakeRule(
      'An instance lacks its interface, address or password.',
      'Add the missing setting.',
    ),
    'stray-brace': mistakeRule('A brace has no counterpart.', 'Add or remove a brace.'),
    'peers-on-one-line': fatalRule(
      'A line of unicast_peer has several addresses.',
      'Put each address on a separate line.',
    ),
    'auth-pass-cut': noteRule(
      'auth_pass has more than 8 characters.',
      'Shorten auth_pass to its first 8 characters; keepalived ignores the rest.',
    ),
    'no-script-user': weaknessRule(
      'With enable_script_security and no script_user, checks may not run.',
      'Add script_user to global_defs.',
    ),
    'real-server-checks-port-only': weaknessRule(
      'The checks of a virtual_server only open a connection.',
      'Use SSL_GET with the path /readyz.',
    ),
    'directors-loop': weaknessRule(
      'Hosts that both balance and serve by direct routing can pass packets in a loop.',
      'Balance by fwmark, or use HAProxy.',
    ),
    'not-read': noteRule(
      'A part of a file could not be read, such as an include or a variable.',
      'Pass the included files, or fill in the values.',
    ),
  },
  check: ({ keepalivedFiles }) => keepalivedFiles.flatMap(({ remarks }) => remarks),
});

export const VRRP_INSTANCE_RULES = defineRuleSet({
  subject: 'keepalived',
  needs: ['vrrp'],
  rules: {
    'vip-drops-packets': fatalRule(
      'With vrrp_strict or no_accept, the holder drops all packets to the VIP.',
      'Remove that setting.',
    ),
    'no-check': weaknessRule(
      'An instance has no check that can fail.',
      'Track a script that requests /readyz on its host.',
    ),
    'nopreempt-master': mistakeRule(
      'keepalived ignores nopreempt with state MASTER.',
      'Set state BACKUP, or remove nopreempt.',
    ),
    nopreempt: weaknessRule(
      'With nopreempt, a failed check with a weight does not move the VIP.',
      'Remove nopreempt, or the weight.',
    ),
    'preempt-delay': weaknessRule(
      'preempt_delay also delays the move after a failed check.',
      'Remove preempt_delay, or the weight.',
    ),
    'adverts-slow': weaknessRule(
      'A dead holder is replaced after more than 15 s. Within your limit for single failures, this is a note.',
      'Set advert_int 1 on every host.',
    ),
    'no-garp-refresh': noteRule(
      'The holder does not repeat its gratuitous ARP.',
      'Add garp_master_refresh 10.',
    ),
  },
  check: (snapshot) =>
    lintEachVrrpInstance(snapshot.vrrp, createVrrpLocator(snapshot), clusterFactsOfSnapshot(snapshot)),
});

const ALWAYS_SUCCEEDING_COMMAND = /^(\S*\/)?(echo [\w ]*|true)$/;

/** Applies all rules for VRRP instances without a snapshot. The judge uses this function. */
export function applyAllVrrpRules(
  instances: readonly VrrpInstance[],
  placeOf: VrrpLocator = ({ host }) => host,
  known: KnownClusterFacts = {},
): LintFinding[] {
  return [
    ...lintEachVrrpInstance(instances, placeOf, known),
    ...lintKeepalivedChecks(instances, placeOf, known),
    ...lintVrrpPeers(instances, placeOf),
  ];
}

function lintEachVrrpInstance(
  instances: readonly VrrpInstance[],
  placeOf: VrrpLocator,
  known: KnownClusterFacts,
): LintFinding[] {
  return instances.flatMap((instance) => lintVrrpInstance(instance, instances, placeOf(instance), known));
}

function lintVrrpInstance(
  instance: VrrpInstance,
  all: readonly VrrpInstance[],
  where: string,
  known: KnownClusterFacts,
): LintFinding[] {
  const { name, garpMasterRefreshS = 0, dropsPackets, incomplete = false } = instance;
  const findings = lintPreemption(instance, where);
  const addFinding = (finding: Omit<LintFinding, 'where'>): number => findings.push({ ...finding, where });
  // Without "accept", a firewall rule drops all packets that are sent to the VIP (keepalived.conf(5)).
  if (dropsPackets) {
    addFinding({
      id: 'vip-drops-packets',
      severity: 'mistake',
      what: `with ${dropsPackets}, the host that holds the VIP of vrrp_instance ${name} drops all packets to it`,
      consequence: 'no client reaches the API through the VIP',
      remedy: `remove ${dropsPackets}`,
    });
  }
  if (incomplete || isK0sVrrpInstance(name)) return findings;
  if (masterDownMs(instance) > SLOW_CHECK_THRESHOLD_MS) {
    addFinding({
      id: 'adverts-slow',
      severity: 'note',
      outageMs: Math.round(masterDownMs(instance)),
      what: `vrrp_instance ${name} has advert_int ${instance.advertIntervalS}`,
      consequence: `a dead holder is replaced after more than ${3 * instance.advertIntervalS} s, so leaders lose their leases too`,
      remedy:
        'set advert_int 1 on every host, at the same time: hosts with different intervals ignore each other',
    });
  }
  // Clients can keep a stale ARP entry without garp_master_refresh (keepalived.conf(5)), because keepalived's vrrp_state_master_rx sends no
  // gratuitous ARP after an advert with a lower priority.
  if (garpMasterRefreshS === 0) {
    addFinding({
      id: 'no-garp-refresh',
      severity: 'note',
      what: `vrrp_instance ${name} does not repeat its gratuitous ARP`,
      consequence: 'after two hosts have held the VIP, clients may keep sending to the one that released it',
      remedy: 'add garp_master_refresh 10',
    });
  }
  if (!hasServiceCheck(instance, all)) {
    addFinding({
      id: 'no-check',
      severity: 'weakness',
      what: `vrrp_instance ${name} has no check script${instance.trackScripts.length > 0 ? ' that can fail' : ''}`,
      consequence:
        'the VIP stays on a host whose apiserver or load balancer is down, as long as keepalived is running there',
      remedy: withClientCertificateAdvice(
        'add a vrrp_script that checks what serves this VIP on its host (the apiserver, or the load balancer), and list it in track_script',
        CURL_CLIENT_CERT_HINT,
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
function hasServiceCheck(instance: VrrpInstance, all: readonly VrrpInstance[]): boolean {
  const group = all.filter(
    (one) => one === instance || (one.host === instance.host && one.syncGroup === (instance.syncGroup ?? '')),
  );
  return group.some(
    ({ trackScripts, otherChecks = [], ignoredChecks = [], balances = false }) =>
      balances ||
      trackScripts.some(({ command }) => !ALWAYS_SUCCEEDING_COMMAND.test(command)) ||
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
  if (!hasWeights || priority === ADDRESS_OWNER_PRIORITY) return [];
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
