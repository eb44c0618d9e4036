// Reproduces the kubeadm preflight errors described in the design document (chapter 3.3.2): causes each one, checks that
// kubeadm reports it, and applies the document's fix. Everything runs in separate mount and network namespaces, so the
// host's own files, ports and cluster are not affected.
import { parseOutputSections } from '../../cluster/sections.ts';
import type { Host } from '../../hosts/host.ts';
import { HoldfastError } from '../../util/errors.ts';

export interface ReproducedPreflightError {
  /** A description of the problem, such as "port 2379 is in use". */
  readonly what: string;
  /** The name of kubeadm's preflight check that detects the problem. */
  readonly check: string;
  /** The preflight checks that failed before the problem was caused, while it was present (`laid`), and after the fix (`cleared`). */
  readonly errors: Readonly<Record<'before' | 'laid' | 'cleared', readonly string[]>>;
}

/** In each case, `lay` is the shell command that causes the error, and `clear` is the shell command that fixes it. */
const PREFLIGHT_ERROR_CASES = [
  {
    what: '/etc/kubernetes is not empty',
    check: 'FileAvailable--etc-kubernetes-manifests-kube-apiserver.yaml',
    lay: 'mkdir -p /etc/kubernetes/manifests; echo left > /etc/kubernetes/manifests/kube-apiserver.yaml',
    clear: 'rm -rf /etc/kubernetes/*',
  },
  {
    what: '/var/lib/etcd is not empty',
    check: 'DirAvailable--var-lib-etcd',
    lay: 'mkdir -p /var/lib/etcd/member',
    clear: 'rm -rf /var/lib/etcd/*',
  },
  {
    what: 'port 2379 is in use',
    check: 'Port-2379',
    // In the design document, an unneeded etcd container used the port. Here, socat takes its place.
    lay: 'socat TCP-LISTEN:2379,fork,reuseaddr OPEN:/dev/null > /dev/null 2>&1 & sleep 1',
    clear: 'kill $!; sleep 0.2',
  },
] as const;

/** @throws HoldfastError when kubeadm ran no preflight checks */
export async function reproducePreflightErrors(host: Host): Promise<readonly ReproducedPreflightError[]> {
  const argv = ['unshare', '--mount', '--net', '--fork', 'sh', '-s'];
  const { stdout } = await host.run(argv, { stdin: PREFLIGHT_SCRIPT, timeoutMs: 120_000 });
  return parsePreflightOutput(stdout);
}

/** @param output the output of `PREFLIGHT_SCRIPT`, which has three sections for each error: before, during and after */
export function parsePreflightOutput(output: string): readonly ReproducedPreflightError[] {
  const sections = parseOutputSections(output);
  const errorsIn = (title: string): readonly string[] => {
    const section = sections.get(title) ?? '';
    if (!section.includes('[preflight] Running pre-flight checks')) {
      throw new HoldfastError(`kubeadm ran no preflight checks: ${title}\n${section}`);
    }
    return [...section.matchAll(/\[ERROR ([^\]]+)\]/g)].map(([, check = '']) => check);
  };
  return PREFLIGHT_ERROR_CASES.map(({ what, check }) => ({
    what,
    check,
    errors: {
      before: errorsIn(`${check} before`),
      laid: errorsIn(`${check} laid`),
      cleared: errorsIn(`${check} cleared`),
    },
  }));
}

/** The script's kubeadm configuration has no external etcd, because kubeadm checks etcd's directory and port only for a local etcd. */
const PREFLIGHT_SCRIPT = `set -u
mount --make-rprivate /
mkdir -p /var/lib/etcd
for folder in /etc/kubernetes /var/lib/etcd /mnt; do mount -t tmpfs tmpfs $folder; done
ip link set lo up
ip address add 10.255.255.1/32 dev lo
api=$(kubeadm config print init-defaults | grep -m 1 ^apiVersion:)
cat > /mnt/preflight.yaml <<CONFIGURATION
$api
kind: InitConfiguration
localAPIEndpoint: { advertiseAddress: 10.255.255.1 }
---
$api
kind: ClusterConfiguration
kubernetesVersion: $(kubeadm version -o short)
CONFIGURATION
preflight() {
  echo "@@ $1"
  kubeadm init phase preflight --config /mnt/preflight.yaml 2>&1 || true
}
${PREFLIGHT_ERROR_CASES.map(
  ({ check, lay, clear }) => `preflight '${check} before'
${lay}
preflight '${check} laid'
${clear}
preflight '${check} cleared'`,
).join('\n')}
`;
