// Words a set of faults for a reader who does not know holdfast: as the label of a row, and as the subject of a sentence.
import type { Description } from '../../../domain/description.ts';
import { balancerProgramOf } from '../../../domain/facts.ts';
import type { FaultSetImpact } from '../../../judge/result/impact.ts';

const BALANCER_NAMES = { haproxy: 'HAProxy', nginx: 'nginx' } as const;

/** Turns a label of the judge, such as "VIP holder: balancer stopped", into "Active node: HAProxy stopped". */
export function plainLabel(label: string, topology?: Description): string {
  const program = topology && balancerProgramOf(topology);
  return label
    .replaceAll('VIP holder:', 'Active node:')
    .replaceAll('Standby:', 'Standby node:')
    .replaceAll(/(?<=: )balancer\b/g, program ? BALANCER_NAMES[program] : 'load balancer')
    .replaceAll(/(?<=: )haproxy\b/g, BALANCER_NAMES.haproxy);
}

/** For each event, the subject of a sentence. "@" stands for the hosts, and "$1" for the first group of the pattern. */
const SUBJECT_BY_EVENT: readonly (readonly [RegExp, string])[] = [
  [/^(?:power off|destroyed|killed|stopped|leaves the cluster)$/, 'losing @'],
  [/^crashes$/, 'a crash of @'],
  [/^(?:hangs|frozen)$/, 'a freeze of @'],
  [/^in a crash loop$/, 'a crash loop of @'],
  [/^(apiserver|scheduler|controller-manager|load balancer) (?:killed|stopped)$/, 'losing the $1 on @'],
  [/^(\S+) (?:killed|stopped)$/, 'losing $1 on @'],
  [/^(.+) crashes$/, 'a crash of $1 on @'],
  [/^(.+) hangs$/, 'a hanging $1 on @'],
  [/^(.+) in a crash loop$/, 'a crash loop of $1 on @'],
  [/^reboot$/, 'rebooting @'],
  [/^drain$/, 'draining @'],
  [/^upgrade$/, 'upgrading @'],
  [/^replaced$/, 'replacing @'],
  [/^defragmented$/, 'defragmenting @'],
  [/^isolated( \(one way\))?$/, 'cutting @ off the network$1'],
  [/^cut (off from .+)$/, 'cutting @ $1'],
  [/^split\b.*$/, 'a network split between @'],
  [/^link flaps$/, 'a flapping link on @'],
  [/^interface down$/, 'losing the network interface of @'],
  [/^VRRP dropped\b.*$/, 'losing the heartbeats of @'],
  [/^large packets lost$/, 'losing large packets on @'],
  [/^data lost$/, 'losing the data of @'],
  [/^disk full$/, 'a full disk on @'],
  [/^(slow disk|clock step.*|network delay.*)$/, 'a $1 on @'],
  [/^((?:CPU overload|low memory|packet loss|low bandwidth).*)$/, '$1 on @'],
  [/^floods the API$/, 'a flood of API requests from @'],
  [/^certificates expired$/, 'the expiry of the certificates of @'],
  [/^certificates renewed$/, 'renewing the certificates of @'],
  [/^etcd restored$/, 'restoring etcd on @'],
  [/^no answer$/, 'an admission webhook that does not answer'],
  [/^database full$/, 'a full etcd database'],
];

function subjectOfFault(label: string): string {
  const [, who = '', events = ''] = /^(.+?): (.+)$/.exec(label) ?? [];
  // Earlier events on the same hosts prepare the last one, as a drain prepares a reboot.
  const event = events.split(', ').at(-1) ?? '';
  const [pattern, subject] = SUBJECT_BY_EVENT.find(([one]) => one.test(event)) ?? [];
  if (!pattern || subject === undefined) return `the failure “${label}”`;
  const name = who.charAt(0).toLowerCase() + who.slice(1);
  const article = name === 'active node' ? 'the ' : name.startsWith('etcd') ? 'an ' : 'a ';
  const hosts = /^(\d|all |zone )/.test(name) ? name : article + name;
  return event.replace(pattern, subject).replace('@', () => hosts);
}

/** Returns a singular subject such as "losing HAProxy on the active node". */
export function failureSubject(faults: FaultSetImpact['faults'], topology: Description): string {
  const [first = 'your change', second, ...more] = faults.map(({ label }) =>
    subjectOfFault(plainLabel(label, topology)),
  );
  if (more.length > 0) return `a combination of ${faults.length} failures`;
  return second === undefined ? first : `${first} together with ${second}`;
}
