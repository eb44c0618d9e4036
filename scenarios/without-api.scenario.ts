// How long do applications live without the control plane? The probes of the user answer that.
import { scenario } from '../harness/index.ts';

const DURATION_MS = 20_000;

export default scenario({
  hypothesis:
    'When all apiservers are down for the duration of --for, running workloads keep serving, and the cluster recovers ' +
    'without manual intervention afterwards.',
  faults: {
    loss: { fault: 'kill-process', target: 'masters', params: { process: 'kube-apiserver', stays: true } },
  },
  losesApi: true,
  // In k3s, etcd ends with the apiserver.
  losesQuorum: true,
  bodyTimeoutMs: 60_000,
  plannedMs: (durationMs = DURATION_MS) => durationMs,
  async body({ inject, observe, durationMs = DURATION_MS }) {
    await inject('loss');
    await observe(durationMs);
  },
});
