// Random, overlapping faults for the duration given by --for. The same seed gives the same schedule.
import { type DeclaredFaults, scenario } from '../harness/index.ts';
import { performSchedule, soakSchedule } from '../harness/scenario-helpers.ts';

const DURATION_MS = 60_000;

const FAULTS: DeclaredFaults = {
  'kill kubelet': {
    fault: 'kill-process',
    oneOf: ['masters', 'nodes'],
    params: { process: 'kubelet', stays: true },
  },
  'kill apiserver': {
    fault: 'kill-process',
    oneOf: 'masters',
    params: { process: 'kube-apiserver', stays: true },
  },
  'kill controller-manager': {
    fault: 'kill-process',
    oneOf: 'masters',
    params: { process: 'kube-controller-manager', stays: true },
  },
  'kill scheduler': {
    fault: 'kill-process',
    oneOf: 'masters',
    params: { process: 'kube-scheduler', stays: true },
  },
  'kill etcd': { fault: 'kill-process', oneOf: 'etcd-members', params: { process: 'etcd', stays: true } },
  'stop keepalived': { fault: 'stop-process', oneOf: 'vip-hosts', params: { process: 'keepalived' } },
  'pause apiserver': { fault: 'pause-process', oneOf: 'masters', params: { process: 'kube-apiserver' } },
  isolate: { fault: 'isolate-host', oneOf: 'masters' },
  'drop VRRP': { fault: 'drop-vrrp', oneOf: 'vip-hosts' },
  freeze: { fault: 'freeze', oneOf: 'masters' },
  'power off': { fault: 'power-off', oneOf: ['masters', 'nodes', 'vip-hosts'] },
};

export default scenario({
  hypothesis:
    'Under random, overlapping faults, everything the design guarantees keeps working, no acknowledged write ' +
    'is lost, and the cluster recovers without manual intervention after the last fault is healed.',
  faults: FAULTS,
  losesQuorum: true,
  needs: ['vrrp'],
  plannedMs: (durationMs = DURATION_MS) => durationMs,
  async body({ cluster, durationMs = DURATION_MS, hosts, inject, note, observe, random }) {
    // Without a lab's dedicated etcd hosts, a seed gives the same schedule for two and for three etcd members.
    const included = await hosts(cluster.topology.cluster.isLab ? ['masters', 'nodes', 'vip-hosts'] : 'all');
    const choices = await Promise.all(
      Object.entries(FAULTS).map(async ([fault, { oneOf = [] }]) => {
        // An attached cluster may use etcd members that are not among its hosts.
        const possible = await hosts(oneOf).catch(() => []);
        return { fault, on: possible.filter((host) => included.includes(host)) };
      }),
    );
    const plan = soakSchedule(choices, { durationMs, random });
    await performSchedule({ inject, note, observe }, plan);
  },
});
