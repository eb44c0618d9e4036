// What really happens on the test cluster when a host is switched off. It is measured with curl, so that nothing of holdfast decides.
import type { Testbed } from '../../../harness/hosts/provider.ts';
import { waitFor } from '../../../harness/util/wait.ts';
import { runScript } from '../defects/trial.ts';

export const MASTERS = ['cp-a', 'cp-b', 'cp-c'];

/** Longer than the VIP, the election of etcd and the leases of the controllers take together. */
const PATIENCE_S = 50;
const BACK_WITHIN_MS = 420_000;

/** Prints the seconds until six writes in a row succeed and both controllers renew their leases, or nothing. */
const OBSERVE = `api=https://$1:8443
ask() { path=$1; shift; curl -fsk --noproxy '*' -m 2 --cert /root/admin.pem "$@" "$api$path"; }
write() { ask /api/v1/namespaces/default -X PATCH -H 'Content-Type: application/merge-patch+json' -d "{\\"metadata\\":{\\"annotations\\":{\\"tried\\":\\"$RANDOM\\"}}}" > /dev/null; }
renewed() { ask /apis/coordination.k8s.io/v1/namespaces/kube-system/leases/$1 | grep -o '"renewTime": *"[^"]*"'; }
while [ $SECONDS -lt ${PATIENCE_S} ]; do
  if write && write && write && write && write && write && manager=$(renewed kube-controller-manager) && scheduler=$(renewed kube-scheduler); then
    sleep 3
    now_manager=$(renewed kube-controller-manager) && now_scheduler=$(renewed kube-scheduler) &&
      [ "$now_manager" != "$manager" ] && [ "$now_scheduler" != "$scheduler" ] && echo $SECONDS && exit
  else
    sleep 1
  fi
done
true`;

/** What works on a host. The controllers of an apiserver that is not ready come and go. */
const WORKING = `is_up() { curl -fsk --noproxy '*' -m 2 "$1" > /dev/null; }
is_up http://127.0.0.1:2381/health && echo etcd
is_up https://127.0.0.1:6443/readyz && echo apiserver && for port in 10257 10259; do is_up https://127.0.0.1:$port/healthz && echo $port; done
ip address | grep -q " $1/" && echo vip
true`;

export async function giveObserverLogin(lab: Testbed): Promise<void> {
  const script =
    'for key in certificate key; do sed -n "s/.*client-$key-data: //p" admin.conf | base64 -d; done > /root/admin.pem';
  await runScript(lab, 'cp-a', script);
  await lab.observer.upload('/root/admin.pem', await lab.host('cp-a').download('/root/admin.pem'));
}

/** @returns the seconds until the control plane works; undefined if it does not */
export async function observe(lab: Testbed): Promise<number | undefined> {
  const argv = ['bash', '-c', OBSERVE, 'bash', lab.descriptor.topology.vip.address];
  const { stdout } = await lab.observer.run(argv, { timeoutMs: 3_000 * PATIENCE_S });
  return stdout.trim() === '' ? undefined : Number(stdout);
}

export async function whatWorks(lab: Testbed, hosts: readonly string[]): Promise<string> {
  const argv = ['sh', '-c', WORKING, 'sh', lab.descriptor.topology.vip.address];
  const lines = hosts.map(
    async (host) => `${host}: ${(await lab.host(host).run(argv)).stdout.trim().split('\n').join(' ')}`,
  );
  return (await Promise.all(lines)).join('; ');
}

export async function awaitSame(
  lab: Testbed,
  hosts: readonly string[],
  before: string,
  signal: AbortSignal,
): Promise<void> {
  await waitFor(before, { timeoutMs: BACK_WITHIN_MS, intervalMs: 1_000, signal }, async () => {
    const now = await whatWorks(lab, hosts);
    return now === before ? { done: true } : { missing: now };
  });
}
