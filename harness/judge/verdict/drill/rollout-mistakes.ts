// The known mistakes in applying a change. The first that the record proves is the cause, so an effect of another comes after it.
import { hostsWithRole } from '../../../domain/description.ts';
import type { HostChange, ScenarioRecord } from '../../../record/events.ts';
import { formatNameList } from '../../../util/text.ts';
import { describeFailedCommand } from '../../timeline/drill-view.ts';
import { probeSeriesOf } from '../../timeline/scenario-view.ts';
import { type Span, spanLengthMs } from '../../timeline/span.ts';
import { vipHeldOnce } from '../checks/vip-held-once.ts';
import { CHANGE_SLACK_MS } from '../../timeline/heartbeats.ts';
import { appliedOf, lastBefore, longestApiOutageOf, stepAt } from './applied.ts';
import type { Mistake } from './mistakes.ts';
import { hostsOf } from './whole.ts';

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

const stepFailed: Mistake = {
  name: 'apply-step-failed',
  title: 'A step fails on the running cluster',
  explanation: 'Commands that install a new cluster can fail on one that exists, and leave it half changed.',
  remedy: 'Read the last lines of the step, and make it work on hosts that are installed already.',
  prove: describeFailedCommand,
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

export const ROLLOUT_MISTAKES: readonly Mistake[] = [
  etcdTogether,
  apiserversTogether,
  noWait,
  vipSettingsDiffer,
  portClosed,
  stepFailed,
];
