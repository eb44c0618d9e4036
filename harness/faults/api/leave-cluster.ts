// This fault makes a host leave the Kubernetes cluster: it stops kubelet and moves kubelet's credentials away. The undo puts the
// credentials back, unless the host has joined the cluster again.
import { hostsWithRole } from '../../domain/description.ts';
import { firstUnavailableReason, checkEachTarget } from '../fault.ts';
import { startUnitScript } from '../process/processes.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { independentSteps } from '../undo/undo-script.ts';

const KUBELET_CREDENTIAL_PATHS = [
  '/etc/kubernetes/kubelet.conf',
  '/etc/kubernetes/pki/ca.crt',
  '/var/lib/kubelet/pki',
];
const KUBELET_CONF = '/etc/kubernetes/kubelet.conf';

export const leaveCluster = defineHostFault({
  name: 'leave-cluster',
  summary: 'Stops kubelet and removes its credentials, so that the host has to join the cluster again.',
  effect: ({ targets }) => ({
    processesDown: targets.map((host) => ({ host, process: 'kubelet', how: 'stopped', comesBack: true })),
    // If the Node object was deleted during the fault, kubelet stops the containers that it finds when it rejoins
    // (test/fixtures/runs/cases/pods-restart-at-a-join.jsonl.gz).
    podsRestart: targets,
  }),
  unavailable: firstUnavailableReason(async ({ topology, testbed }, target) => {
    if (hostsWithRole(topology, 'master').some(({ name }) => name === target))
      return `${target} is a control-plane node; only workers can leave the cluster and join again`;
    // Some installers keep kubelet's credentials in other paths, where this fault cannot move them.
    const script = `for path in ${KUBELET_CREDENTIAL_PATHS.join(' ')}; do [ -e $path ] || echo $path; done`;
    const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs: 10_000 });
    return stdout === '' ? undefined : `${target} has no ${stdout.trim().replaceAll('\n', ', ')}`;
  }),
  scripts: ({ targets, id }) => {
    // The backup stays in the same folder, because a move to another file system would need free disk space.
    const backupPath = `$path.holdfast-${id}`;
    // kubelet.conf is restored last, because its presence marks the host as a member of the cluster.
    const restore = `if [ ! -e ${KUBELET_CONF} ]; then
  systemctl stop --no-block kubelet || true
  for path in ${KUBELET_CREDENTIAL_PATHS.toReversed().join(' ')}; do [ ! -e ${backupPath} ] || { rm -rf $path; mv ${backupPath} $path; }; done
fi
for path in ${KUBELET_CREDENTIAL_PATHS.join(' ')}; do rm -rf ${backupPath}; done`;
    return targets.map((host) => ({
      host,
      inject: `systemctl stop kubelet\nfor path in ${KUBELET_CREDENTIAL_PATHS.join(' ')}; do mv $path ${backupPath}; done`,
      undo: independentSteps(restore, startUnitScript('kubelet')),
    }));
  },
  evidence: checkEachTarget(async ({ testbed }, target) => {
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
