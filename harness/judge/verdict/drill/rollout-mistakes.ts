// The known mistakes in applying a change. The first that the record proves is the cause, so an effect of another comes after it.
import { hostsWithRole } from '../../../domain/description.ts';
import { API_ACCESS_CAPABILITIES } from '../../../record/capabilities.ts';
import type { HostChange, ScenarioRecord } from '../../../record/events.ts';
import { formatNameList } from '../../../util/text.ts';
import { outageLimitMs } from '../../promise/limits.ts';
import { limitsInForce } from '../../promise/limits-in-force.ts';
import { bootsAwaited } from '../../promise/until-boot.ts';
import { bootsOfChange } from '../../timeline/boots.ts';
import { isClientProbe } from '../../timeline/clients.ts';
import { describeFailedCommand } from '../../timeline/drill-view.ts';
import { probeSeriesOf, vipHostsOf } from '../../timeline/scenario-view.ts';
import { type Span, spanLengthMs } from '../../timeline/span.ts';
import { slowAnswersOf } from '../../timeline/measurement/slow-answers.ts';
import { isInWindow } from '../../timeline/window.ts';
import { vipHeldOnce } from '../checks/vip-held-once.ts';
import { CHANGE_SLACK_MS } from '../../timeline/heartbeats.ts';
import { appliedOf, lastBefore, longestApiOutageOf, stepAt } from './applied.ts';
import type { Mistake } from './mistakes.ts';
import { hostsOf } from './whole.ts';

/** After its start, a balancer checks its servers, and keepalived checks the balancer. */
const MAX_BALANCER_START_MS = 8_000;

type Server = 'etcd' | 'kube-apiserver';

interface Restarts {
  /** A clause such as "etcd restarted on cp-1 and cp-2 during the outage". */
  readonly text: string;
  /** Whether one step changed all these hosts. */
  readonly isOneStep: boolean;
}

/** The outage ends with the first server that is back, and another may start only afterwards. */
function downUntilMs(record: ScenarioRecord, program: Server, host: string, outage: Span): number {
  const capability = program === 'etcd' ? 'etcd' : 'apiserver';
  const own = probeSeriesOf(record)
    .filter(({ definition }) => definition.capability === capability && definition.host === host)
    .flatMap(({ outages }) => outages.filter(({ startMs }) => startMs < outage.toMs));
  return Math.max(outage.toMs, ...own.map(({ lastFailedMs }) => lastFailedMs));
}

/** Returns the restarts of a program during the longest outage, if they left too few hosts to serve. */
function restartsInOutage(record: ScenarioRecord, program: Server): Restarts | undefined {
  const [applied, outage] = [appliedOf(record), longestApiOutageOf(record)];
  if (!applied || !outage) return undefined;
  const own = applied.restarts.filter(
    ({ name, host, atMs }) =>
      name === program &&
      atMs > outage.fromMs - CHANGE_SLACK_MS &&
      atMs < downUntilMs(record, program, host, outage) + CHANGE_SLACK_MS,
  );
  const { length } = hostsWithRole(record.run.topology, program === 'etcd' ? 'etcd' : 'master');
  if (own.length < Math.max(2, program === 'etcd' ? Math.ceil(length / 2) : length)) return undefined;
  const causeOf = ({ host, atMs }: HostChange): number =>
    lastBefore(
      applied.files.filter((one) => one.host === host && one.name.includes(program)),
      atMs,
    )?.atMs ?? atMs;
  const steps = new Set(own.map((one) => stepAt(applied.steps, causeOf(one))));
  return { text: `${program} restarted on ${hostsOf(own)} during the outage`, isOneStep: steps.size === 1 };
}

function describeRestartsByOneStep(record: ScenarioRecord, program: Server): string | undefined {
  const found = restartsInOutage(record, program);
  return found?.isOneStep ? found.text : undefined;
}

/** Names the step that rebooted hosts for which clients had to wait, if there were at least that many. */
function describeAwaitedReboots(record: ScenarioRecord, minHosts: number): string | undefined {
  const rebooted = new Set(bootsOfChange(record).map(({ host }) => host));
  const [boots = []] = probeSeriesOf(record)
    .filter(({ definition }) => isClientProbe(definition))
    .filter(({ definition }) => outageLimitMs(limitsInForce(record), definition) !== undefined)
    .flatMap((series) => series.outages.map((outage) => bootsAwaited(record, series, outage)))
    .map((awaited) => awaited.filter(({ host }) => rebooted.has(host)))
    .toSorted((one, other) => other.length - one.length);
  if (boots.length < minHosts) return undefined;
  const step = stepAt(appliedOf(record)?.steps ?? [], Math.min(...boots.map(({ fromMs }) => fromMs)));
  const hosts = formatNameList(boots.map(({ host }) => host).toSorted());
  return `${step ? `"${step.name}"` : 'the change'} rebooted ${hosts}, and clients waited for the boot`;
}

const stepFailed: Mistake = {
  name: 'apply-step-failed',
  title: 'A step fails on the running cluster',
  explanation: 'Commands that install a new cluster can fail on one that exists, and leave it half changed.',
  remedy: 'Read the last lines of the step, and make it work on hosts that are installed already.',
  prove: describeFailedCommand,
};

const rebootTogether: Mistake = {
  name: 'hosts-reboot-together',
  title: 'The change reboots several hosts together',
  explanation:
    'Clients wait until one of these hosts has booted. That takes seconds in a lab, and minutes on a real host.',
  remedy:
    'Reboot one host at a time (serial: 1 in Ansible), and go on only when its apiserver answers /readyz and its etcd member /health.',
  prove: (record) => describeAwaitedReboots(record, 2),
};

const rebootOfNeededHost: Mistake = {
  name: 'needed-host-reboots',
  title: 'The change reboots a host that clients cannot do without',
  explanation: 'Clients wait until it has booted. That takes seconds in a lab, and minutes on a real host.',
  remedy: 'Let other hosts take over first: holdfast lint --without <host> shows what depends on it.',
  prove: (record) => describeAwaitedReboots(record, 1),
};

const balancersTogether: Mistake = {
  name: 'balancers-stop-together',
  title: 'The change stops all balancers together',
  explanation:
    'While no balancer runs, the VIP has no host to move to, and the endpoint takes no connection.',
  remedy:
    'Reload the balancer instead of stopping it, or stop it on one host at a time (serial: 1 in Ansible).',
  prove(record) {
    const [applied, outage] = [appliedOf(record), longestApiOutageOf(record)];
    const hosts = vipHostsOf(record);
    if (!applied || !outage || hosts.length < 2) return undefined;
    const starts = applied.restarts.filter(
      ({ name, atMs }) =>
        ['haproxy', 'nginx'].includes(name) && Math.abs(atMs - outage.toMs) < MAX_BALANCER_START_MS,
    );
    return hosts.every((host) => starts.some((one) => one.host === host))
      ? `the API came back only when ${starts[0]?.name} started again on ${hostsOf(starts)}`
      : undefined;
  },
};

const etcdTogether: Mistake = {
  name: 'etcd-members-restart-together',
  title: 'The change restarts the etcd members together',
  explanation: 'Without a majority of its members, etcd takes no request.',
  remedy:
    'Change one member at a time (serial: 1 in Ansible), and go on only when its new process answers /health.',
  prove: (record) => describeRestartsByOneStep(record, 'etcd'),
};

const apiserversTogether: Mistake = {
  name: 'apiservers-restart-together',
  title: 'The change restarts all apiservers together',
  explanation:
    'An apiserver restarts as soon as its manifest changes, so a task that runs on all nodes at once leaves none.',
  remedy:
    'Change one node at a time (serial: 1 in Ansible), and go on only when its new apiserver answers /readyz.',
  prove: (record) => describeRestartsByOneStep(record, 'kube-apiserver'),
};

const noWait: Mistake = {
  name: 'restarts-without-waiting',
  title: 'The change goes on to the next node before the last one is ready',
  explanation:
    'Writing a file takes a moment, but the restart that follows takes many seconds, so the restarts overlap.',
  remedy:
    'After each node, wait until the old process is gone and the new one answers /readyz, or /health for etcd. The old process still answers for a while.',
  prove: (record) => (restartsInOutage(record, 'etcd') ?? restartsInOutage(record, 'kube-apiserver'))?.text,
};

const vipSettingsDiffer: Mistake = {
  name: 'vip-settings-differ',
  title: "Hosts with keepalived's old and new settings ignore each other",
  explanation:
    'keepalived drops adverts with another router ID or password, so each side takes the VIP until all hosts are changed.',
  remedy:
    'To change the router ID or the password, stop keepalived on the standbys, change the holder, and then start the standbys with the new settings.',
  prove(record) {
    const { verdict, moment, explanation } = vipHeldOnce.judge(record) as ReturnType<
      typeof vipHeldOnce.judge
    > & { moment?: Span };
    const files = appliedOf(record)?.files.filter(({ name }) => /keepalived.*\.conf$/.test(name)) ?? [];
    const changed = verdict === 'fail' && moment && lastBefore(files, moment.fromMs);
    return changed
      ? `after ${changed.name} changed on ${changed.host}, ${explanation.replace(/\.$/, '')}`
      : undefined;
  },
};

const portClosed: Mistake = {
  name: 'balancer-leaves-its-clients',
  title: 'The balancer stops listening where its clients connect',
  explanation:
    'kubelets, kube-proxy and kubeconfigs keep the old address and port until each of them is changed.',
  remedy: 'Listen on both ports first, then move every client, and close the old port in a later change.',
  prove(record) {
    const [applied, outage] = [appliedOf(record), longestApiOutageOf(record)];
    if (!applied || !outage || applied.restarts.some(({ name }) => name === 'kube-apiserver'))
      return undefined;
    const files = applied.files.filter(
      ({ name, atMs }) => /(haproxy|nginx).*\.(cfg|conf)$/.test(name) && atMs < outage.toMs,
    );
    const refusedMs = probeSeriesOf(record)
      .filter(({ definition }) => definition.capability === 'api')
      .flatMap(({ samples }) =>
        samples.filter(({ failure, atMs }) => failure === 'refused' && atMs >= outage.fromMs),
      )
      .map(({ atMs }) => atMs);
    // A balancer that only restarts refuses connections for a moment.
    const isLasting = (refusedMs.at(-1) ?? 0) - (refusedMs[0] ?? 0) > spanLengthMs(outage) / 2;
    return isLasting && lastBefore(files, outage.fromMs)
      ? `after ${formatNameList([...new Set(files.map(({ name }) => name))])} changed, the endpoint refused connections, although no apiserver restarted`
      : undefined;
  },
};

const noFreeCore: Mistake = {
  name: 'commands-take-all-cores',
  title: 'The commands left the lab no free core',
  explanation:
    'All hosts of a lab share one machine. Servers that wait for a core miss their health checks, and answer with errors.',
  remedy: 'Use a machine with more cores, or change fewer hosts at a time.',
  prove(record) {
    const outage = longestApiOutageOf(record);
    const failures = probeSeriesOf(record)
      .filter(({ definition }) => API_ACCESS_CAPABILITIES.has(definition.capability))
      .flatMap(({ definition, samples }) =>
        samples
          .filter(({ ok, atMs }) => !ok && outage && isInWindow(atMs, outage))
          .map((sample) => slowAnswersOf(record, definition).has(sample)),
      );
    const slow = failures.filter(Boolean).length;
    return slow > failures.length / 3
      ? `${slow} of ${failures.length} failed requests were slow answers while no core was free`
      : undefined;
  },
};

export const ROLLOUT_MISTAKES: readonly Mistake[] = [
  rebootTogether,
  rebootOfNeededHost,
  etcdTogether,
  apiserversTogether,
  noWait,
  vipSettingsDiffer,
  portClosed,
  balancersTogether,
  stepFailed,
  noFreeCore,
];
