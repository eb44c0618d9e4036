// Computes the failover steps inside the cluster: new leaders, NotReady nodes and rescheduled pods.
import { kubernetesNodeHosts, hostsWithRole, type ProcessName } from '../../../domain/description.ts';
import { nodeGraceMs } from '../../../domain/facts.ts';
import type { LeaderLeaseEvent, PodStateEvent } from '../../../record/events.ts';
import { pluralize, formatDuration } from '../../../util/text.ts';
import { NODE_MONITOR_PERIOD_MS, POD_START_MS, LOGAPI_TOLERATION_MS } from '../../../model/timers.ts';
import { eventsOfType } from '../../timeline/scenario-view.ts';
import { sortedByTime } from '../../timeline/streaks.ts';
import { unobservedStep, observedStep, sourceClockOf, type FailoverStep } from './decomposition-term.ts';
import { momentOfWatchedChange, type FailoverContext, isClusterWatched } from './decomposition-view.ts';

export function clusterFailoverSteps(view: FailoverContext): FailoverStep[] {
  const controller = newLeaderSteps(view, 'controller leader', 'kube-controller-manager');
  const scheduler = newLeaderSteps(view, 'scheduler leader', 'kube-scheduler');
  const controllerMs = controller[0]?.moment?.toMs;
  const members = new Set(kubernetesNodeHosts(view.record.run.topology).map(({ name }) => name));
  const nodes = view.lostHosts
    .filter((host) => members.has(host))
    .map((host) => nodeNotReadyStep(view, host, controllerMs));
  return [...controller, ...scheduler, ...nodes, ...podsRescheduledSteps(view, nodes)];
}

/**
 * Returns the step in which a lease has a working leader again. A leader that the fault did not hit is included only if the VIP moves: it
 * may have to reconnect, or lose its lease if it used the lost apiserver.
 */
function newLeaderSteps(view: FailoverContext, name: string, lease: ProcessName): FailoverStep[] {
  const { injection, damage, lostHosts, healedMs = Infinity } = view;
  const renewals = sortedByTime(eventsOfType(view.record.events, 'lease')).filter(
    (seen) => seen.lease === lease,
  );
  const before = renewals.findLast(({ atMs }) => atMs <= injection.fromMs);
  if (!before?.holder) return view.departure ? [unobservedStep(name, 'nobody was seen to lead before')] : [];
  const { holder } = before;
  const isLost = lostHosts.includes(holder) || !damage.runsProcess(holder, lease);
  if (!isLost && !view.departure) return [];
  const leads = (seen: LeaderLeaseEvent): boolean =>
    seen.holder !== undefined &&
    (!isLost || seen.holder !== holder || seen.transitions > before.transitions || seen.atMs >= healedMs);
  const after = renewals.find((seen) => seen.atMs > injection.toMs && leads(seen));
  if (after) {
    const earlier = renewals.filter(({ atMs }) => atMs < after.atMs);
    const isNew = isLost || after.holder !== holder;
    const how = isNew ? `${after.holder} after ${holder}` : `${holder}, untouched by the fault, renewed`;
    const stamped = sourceClockOf(view.observer, after);
    return [{ name, moment: momentOfWatchedChange(view, after.atMs, earlier), stamped, detail: how }];
  }
  if (!isClusterWatched(view, view.endMs))
    return [unobservedStep(name, 'the cluster was not watched to the end')];
  return [{ name, moment: { fromMs: view.endMs }, detail: `no leader after ${holder}` }];
}

function nodeNotReadyStep(
  view: FailoverContext,
  host: string,
  controllerMs: number | undefined,
): FailoverStep {
  const name = `node ${host} NotReady`;
  const { injection, untilMs, healedMs } = view;
  const conditions = sortedByTime(eventsOfType(view.record.events, 'node')).filter(
    ({ node, deleted }) => node === host && !deleted,
  );
  const changed = conditions.find(
    ({ ready, atMs }) => ready !== 'True' && atMs > injection.fromMs && atMs <= untilMs,
  );
  const graceMs = nodeGraceMs(view.record.run.topology);
  const dueMs = Math.max(injection.toMs, controllerMs ?? 0) + graceMs + NODE_MONITOR_PERIOD_MS;
  if (changed) {
    const earlier = conditions.filter(({ atMs }) => atMs < changed.atMs);
    const detail = `Ready is ${changed.ready}${changed.reason === undefined ? '' : ` (${changed.reason})`}`;
    const stamped = sourceClockOf(view.observer, changed);
    return { name, moment: momentOfWatchedChange(view, changed.atMs, earlier), stamped, detail };
  }
  if (conditions.length === 0) return unobservedStep(name, 'the node was not watched');
  if (untilMs < dueMs) {
    const stood = `the fault stood for ${formatDuration(Math.max(0, untilMs - injection.toMs))}${healedMs === undefined ? ' in the record' : ''}`;
    return unobservedStep(name, `${stood}, and a node is given ${formatDuration(graceMs)}`);
  }
  if (!isClusterWatched(view, untilMs)) return unobservedStep(name, 'the cluster was not watched');
  return { name, moment: { fromMs: untilMs }, detail: 'it stayed Ready' };
}

/** Returns the step in which the pods of the lost hosts are ready elsewhere. Empty if no lost host had pods that can be rescheduled. */
function podsRescheduledSteps(view: FailoverContext, nodes: readonly FailoverStep[]): FailoverStep[] {
  const name = 'pods rescheduled';
  const { injection, untilMs, lostHosts, record } = view;
  const lostNodes = hostsWithRole(record.run.topology, 'node')
    .map((host) => host.name)
    .filter((host) => lostHosts.includes(host));
  const pods = sortedByTime(eventsOfType(record.events, 'pod'));
  const wanted = readyPodHostsByWorkload(pods.filter(({ atMs }) => atMs <= injection.fromMs));
  const affected = wanted.filter((one) => one.hosts.some((host) => lostNodes.includes(host)));
  if (affected.length === 0) return [];

  const notReadyMs = nodes.map(({ moment }) => moment?.toMs ?? -Infinity);
  const dueMs = Math.max(injection.toMs, ...notReadyMs) + LOGAPI_TOLERATION_MS + POD_START_MS;
  const isElsewhere = (atMs: number): boolean => {
    const now = readyPodHostsByWorkload(pods.filter((pod) => pod.atMs <= atMs));
    return affected.every(({ workload, hosts }) => {
      const held = now.find((one) => one.workload === workload)?.hosts ?? [];
      return held.filter((host) => !lostNodes.includes(host)).length >= hosts.length;
    });
  };
  const changes = pods.filter(({ atMs }) => atMs > injection.fromMs && atMs <= untilMs);
  const moved = changes.find(({ atMs }) => isElsewhere(atMs));
  const what = pluralize(
    affected.reduce((sum, { hosts }) => sum + hosts.filter((host) => lostNodes.includes(host)).length, 0),
    'pod',
  );
  if (moved) return [observedStep(name, moved, view.observer, { detail: `${what} ready elsewhere` })];
  if (untilMs < dueMs) {
    const stood = `the fault stood for ${formatDuration(Math.max(0, untilMs - injection.toMs))}`;
    return [
      unobservedStep(
        name,
        `${stood}, and pods are moved ${formatDuration(LOGAPI_TOLERATION_MS)} after NotReady`,
      ),
    ];
  }
  if (!isClusterWatched(view, untilMs)) return [unobservedStep(name, 'the cluster was not watched')];
  return [{ name, moment: { fromMs: untilMs }, detail: `${what} not ready elsewhere` }];
}

/**
 * Matches the names of ReplicaSet pods: <workload>-<template hash>-<suffix>, with hash and suffix in Kubernetes' safe alphabet
 * (k8s.io/apimachinery/pkg/util/rand). Static pods and DaemonSet pods have no hash and are not rescheduled.
 */
const REPLICA_SET_POD_PATTERN =
  /^(?<workload>.+-[bcdfghjklmnpqrstvwxz2456789]{6,10})-[bcdfghjklmnpqrstvwxz2456789]{5}$/;

interface WorkloadPodHosts {
  readonly workload: string;
  /** The host of each ready pod. */
  readonly hosts: readonly string[];
}

/** @param states pod states in order of time; only the last state of each pod counts */
function readyPodHostsByWorkload(states: readonly PodStateEvent[]): WorkloadPodHosts[] {
  const latest = new Map(states.map((state) => [state.pod, state]));
  const hosts = new Map<string, string[]>();
  for (const { pod, node, ready, deleted } of latest.values()) {
    const workload = REPLICA_SET_POD_PATTERN.exec(pod)?.groups?.['workload'];
    if (workload === undefined || node === undefined || !ready || deleted !== undefined) continue;
    hosts.set(workload, [...(hosts.get(workload) ?? []), node]);
  }
  return [...hosts].map(([workload, on]) => ({ workload, hosts: on }));
}
