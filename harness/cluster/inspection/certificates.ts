// Reads the certificates that the Kubernetes components and etcd use on a host. Private keys never leave the host.
import { X509Certificate } from 'node:crypto';
import type { Host } from '../../hosts/host.ts';
import type { CertificateInUse } from '../../domain/inspection.ts';
import { parseOutputSections } from '../sections.ts';

const COMPONENT_NAME_PATTERN = 'kube-apiserver|kube-controller-manager|kube-scheduler|kubelet|etcd';
/** The admin kubeconfigs are checked although no process uses them: an expired certificate there locks out the administrator. */
const ADMIN_KUBECONFIGS = '/etc/kubernetes/admin.conf /etc/kubernetes/super-admin.conf';
/** k3s and MicroK8s run all components in one process whose flags do not name the certificates, so their folders are read directly. */
const MICROK8S_CERT_DIR = '/var/snap/microk8s/current/certs';
const K3S_CERT_DIR = '/var/lib/rancher/k3s/server/tls';

/**
 * A script that prints the certificates in all files that the components name in their flags, environment variables (etcd) and
 * configuration files. It reads each file through the process's root, and prefixes base64-encoded certificates with "data". It skips
 * processes in other network namespaces, which belong to workloads.
 */
const PRINT_CERTIFICATES_SCRIPT = `shown=' '
show() {
  case $shown in *" $2 "*) return 0 ;; esac
  [ -f "$1$2" ] && [ -r "$1$2" ] && [ "$(wc -c < "$1$2")" -lt 500000 ] || return 0
  shown="$shown$2 "; echo "@@ $2"
  sed -n '/-----BEGIN CERTIFICATE-----/,/-----END CERTIFICATE-----/p' "$1$2"
  sed -n 's/^ *client-certificate-data: */data /p' "$1$2"
  for inner in $(sed -nE 's/^ *(client-certificate|cert-file|trusted-ca-file|clientCAFile|tlsCertFile): *"?(\\/[^" ]+)"? *$/\\2/p' "$1$2"); do show "$1" "$inner"; done
}
own=$(readlink /proc/1/ns/net)
for pid in $(pgrep -f '^([^ ]*/)?(${COMPONENT_NAME_PATTERN})( |$)'); do
  [ "$(readlink "/proc/$pid/ns/net")" = "$own" ] || continue
  paths=$({ tr '\\0' '\\n' < "/proc/$pid/cmdline"; tr '\\0' '\\n' < "/proc/$pid/environ" | grep '^ETCD_'; } 2> /dev/null | grep -oE '(^|=)/[^,]+' | sed 's/^=//' | sort -u)
  for path in $paths; do show "/proc/$pid/root" "$path"; done
done
for path in ${ADMIN_KUBECONFIGS} ${K3S_CERT_DIR}/*.crt ${K3S_CERT_DIR}/etcd/*.crt ${MICROK8S_CERT_DIR}/*.crt; do show '' "$path"; done`;

export async function readHostCertificates(host: Host): Promise<readonly CertificateInUse[]> {
  const { stdout } = await host.run(['sh', '-s'], { stdin: PRINT_CERTIFICATES_SCRIPT, timeoutMs: 30_000 });
  return [...parseOutputSections(stdout)].flatMap(([path, text]) =>
    pickUsedCertificate(`${host.name}:${path}`, text),
  );
}

/** Picks the relevant certificate of a file: the leaf certificate, which comes first, or in a CA bundle the CA that expires last. */
export function pickUsedCertificate(where: string, text: string): readonly CertificateInUse[] {
  const decoded = text.replaceAll(/^data (.+)$/gm, (_, data: string) =>
    Buffer.from(data, 'base64').toString(),
  );
  const all = parsePemCertificates(decoded).map(({ ca, validFrom, validTo }) => {
    return { where, isCa: ca, fromMs: Date.parse(validFrom), untilMs: Date.parse(validTo) };
  });
  const [first] = all;
  if (!first?.isCa) return first ? [first] : [];
  return all.toSorted((one, other) => other.untilMs - one.untilMs).slice(0, 1);
}

export function parsePemCertificates(text: string): readonly X509Certificate[] {
  const pems = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  return pems.map((pem) => new X509Certificate(pem));
}
