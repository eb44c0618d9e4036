// Checks a load balancer against the apiservers behind it: whether it has all of them, and what the loss of one does to keepalived's check.
import ipaddr from 'ipaddr.js';
import { findApiBackends } from '../../config/haproxy/api-backends.ts';
import {
  type BackendServer,
  type BalancerBackend,
  type BalancerFile,
  isReadCompletely,
} from '../../domain/balancer.ts';
import { type Description, type HostPlan, hostsWithRole } from '../../domain/description.ts';
import type { LintFinding } from '../../domain/finding.ts';
import type { TrackScript, VrrpInstance } from '../../domain/vrrp.ts';
import { curlCommandsOf } from '../../model/election.ts';
import { formatNameList, formatRoundedTime, pluralize } from '../../util/text.ts';
import { SLOW_CHECK_THRESHOLD_MS } from '../cluster-facts.ts';
import { createVrrpLocator } from '../keepalived/places.ts';
import { defineRuleSet } from '../rule.ts';
import { instancesBeside } from './neighbours.ts';

export const BALANCER_COVERAGE_RULES = defineRuleSet({
  subject: 'HAProxy and nginx',
  needs: ['balancers', 'design'],
  rules: {},
  borrows: ['balancer-one-server'],
  check: ({ balancers, design }) => balancers.flatMap((one) => lintMissingApiservers(one, design)),
});

export const CHECK_THROUGH_BALANCER_RULES = defineRuleSet({
  subject: 'Checks of keepalived',
  needs: ['balancers', 'vrrp'],
  rules: {},
  borrows: ['check-asks-other-host'],
  check: (snapshot) => {
    const placeOf = createVrrpLocator(snapshot);
    const backends = findApiBackends(snapshot.balancers);
    return snapshot.vrrp.flatMap((instance) =>
      instance.trackScripts.flatMap((script) =>
        backends
          .filter(({ balancer }) => instancesBeside(balancer, snapshot).includes(instance))
          .flatMap(({ backend }) => lintImpatientCheck(script, instance, backend))
          .slice(0, 1)
          .map((finding) => ({ ...finding, where: placeOf(instance, script) })),
      ),
    );
  },
});

/** Finds apiservers whose server line is missing or disabled, or has a wrong address or port. */
function lintMissingApiservers(balancer: BalancerFile, design: Description): LintFinding[] {
  if (!isReadCompletely(balancer)) return [];
  const { apiPort } = design.cluster;
  const masters = hostsWithRole(design, 'master');
  const isOn = ({ address }: BackendServer, host: HostPlan): boolean =>
    address === host.address || address === host.name || address.startsWith(`${host.name}.`);
  return findApiBackends([balancer]).flatMap(({ backend: { name, servers }, where }): LintFinding[] => {
    const strangers = servers.filter((server) => !masters.some((host) => isOn(server, host)));
    // Unknown names may belong to the control-plane nodes, and so may the addresses if all of them are in another network.
    const isUnknown =
      strangers.length === servers.length ||
      strangers.some(
        ({ address, mayBeSeveral }) => mayBeSeveral || !ipaddr.isValid(address) || address.startsWith('127.'),
      );
    const leadsTo = (server: BackendServer, host: HostPlan): boolean =>
      isOn(server, host) && (server.port ?? apiPort) === apiPort;
    const missing = masters.filter((host) => !servers.some((server) => leadsTo(server, host)));
    // The rules for a single server and for repeated addresses report the remaining cases.
    const distinct = new Set(servers.map(({ address, port }) => `${address}:${port ?? ''}`)).size;
    if (isUnknown || missing.length === 0 || distinct < Math.max(2, servers.length)) return [];
    const wrong = servers.find((server) => !masters.some((host) => leadsTo(server, host)));
    return [
      {
        id: 'balancer-one-server',
        severity: 'weakness',
        where: wrong ? `${balancer.file}:${wrong.line}` : where,
        what: `${name} has no enabled server that leads to ${formatNameList(missing.map((host) => host.name))}`,
        consequence: `clients can use only ${masters.length - missing.length} of ${masters.length} apiservers`,
        remedy: `${wrong ? `correct the server ${wrong.name}` : 'add or enable a server'}: ${missing.map(({ address }) => `${address}:${apiPort}`).join(', ')}`,
      },
    ];
  });
}

/** A check is reported if it gives up in at least this share of the failures of another host. */
const MIN_FALSE_ALARM_SHARE = 0.25;

/**
 * Until the balancer has dropped a failed apiserver, it sends a share of the check's requests there. A check that gives up after few failed
 * requests then takes the VIP from a healthy host.
 */
function lintImpatientCheck(
  script: TrackScript,
  { advertIntervalS }: VrrpInstance,
  { name, servers, frontends, check }: BalancerBackend,
): Omit<LintFinding, 'where'>[] {
  const { command, content = '', intervalS, fall, rise, weight } = script;
  const ports = frontends.flatMap((frontend) => frontend.ports);
  const isThrough = curlCommandsOf(script).some((request) =>
    ports.some((port) => request.includes(`:${port}/`)),
  );
  const retries = /\b(for|while|until)\b.*\bdo\b|^\s*do\b|--retry\b|\|\|\s*\S*curl\b/m.test(
    `${command}\n${content}`,
  );
  // A lower priority moves the VIP only if it lasts until the other hosts have missed three adverts.
  const movesVip = weight === 0 || rise * intervalS >= 3 * advertIntervalS;
  if (!isThrough || retries || !movesVip || check.kind !== 'http' || servers.length < 2) return [];
  const noticeMs = Math.max(...servers.map(({ silentMs }) => silentMs));
  const requests = Math.floor(noticeMs / (1000 * intervalS));
  if (
    !servers.every(({ isChecked }) => isChecked) ||
    (requests - fall + 1) / servers.length ** fall < MIN_FALSE_ALARM_SHARE
  )
    return [];
  return [
    {
      id: 'check-asks-other-host',
      severity: 'weakness',
      about: { programs: ['keepalived'], text: `fall ${fall}` },
      what: `vrrp_script ${script.name} gives up after ${pluralize(fall, 'failed request')} through ${name}, which uses a failed apiserver for up to ${formatRoundedTime(noticeMs)}`,
      consequence: 'the loss of another host can take the VIP from a healthy holder, or from all hosts',
      // A higher fall is no remedy if the check would then notice a failure too late.
      remedy:
        1000 * intervalS * (requests + 1) <= SLOW_CHECK_THRESHOLD_MS
          ? `set fall ${requests + 1}, or let the script repeat its request before it fails`
          : `let the script repeat its request before it fails, or shorten the checks of ${name}`,
      seenIn: ['https://github.com/openshift/machine-config-operator/pull/2091'],
    },
  ];
}
