// This fault makes a host leave the Kubernetes cluster: it stops kubelet and moves kubelet's credentials away. The undo puts the
// credentials back, unless the host has joined the cluster again.
import { hostsWithRole } from '../../domain/description.ts';
import { firstReason, onEachTarget } from '../fault.ts';
import { startUnit } from '../process/processes.ts';
import { onHosts } from '../undo/on-host.ts';
import { independently } from '../undo/own-undo.ts';

const IDENTITY = ['/etc/kubernetes/kubelet.conf', '/etc/kubernetes/pki/ca.crt', '/var/lib/kubelet/pki'];
const KUBELET_CONF = '/etc/kubernetes/kubelet.conf';

export const leaveCluster = onHosts({
  name: 'leave-cluster',
  summary: 'Stops kubelet and removes its credentials, so that the host has to join the cluster again.',
  effect: ({ targets }) => ({
    processesDown: targets.map((host) => ({ host, process: 'kubelet', how: 'stopped', comesBack: true })),
    // If the Node object was deleted during the fault, kubelet stops the containers that it finds when it rejoins
    // (test/fixtures/runs/cases/pods-restart-at-a-join.jsonl.gz).
    podsRestart: targets,
  }),
  unavailable: firstReason(async ({ topology, testbed }, target) => {
    if (hostsWithRole(topology, 'master').some(({ name }) => name === target))
      return `${target} is a control-plane node; only workers can leave the cluster and join again`;
    // Some installers keep kubelet's credentials in other paths, where this fault cannot move them.
    const script = `for path in ${IDENTITY.join(' ')}; do [ -e $path ] || echo $path; done`;
    const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs: 10_000 });
    return stdout === '' ? undefined : `${target} has no ${stdout.trim().replaceAll('\n', ', ')}`;
  }),
  scripts: ({ targets, id }) => {
    // The backup stays in the same folder, because a move to another file system would need free disk space.
    const kept = `$path.holdfast-${id}`;
    // kubelet.conf is restored last, because its presence marks the host as a member of the cluster.
    const restore = `if [ ! -e ${KUBELET_CONF} ]; then
  systemctl stop --no-block kubelet || true
  for path in ${IDENTITY.toReversed().join(' ')}; do [ ! -e ${kept} ] || { rm -rf $path; mv ${kept} $path; }; done
fi
for path in ${IDENTITY.join(' ')}; do rm -rf ${kept}; done`;
    return targets.map((host) => ({
      host,
      inject: `systemctl stop kubelet\nfor path in ${IDENTITY.join(' ')}; do mv $path ${kept}; done`,
      undo: independently(restore, startUnit('kubelet')),
    }));
  },
  evidence: onEachTarget(async ({ testbed }, target) => {
    const script = `systemctl is-active kubelet; [ -e ${KUBELET_CONF} ] && echo kept || echo gone`;
    const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs: 10_000 });
    const [state = '', identity = ''] = stdout.trim().split('\n');
    return {
      witness: `systemd and disk of ${target}`,
      holds: state !== 'active' && identity === 'gone',
      detail: `kubelet is ${state}, its credentials are ${identity}`,
    };
  }),
});
