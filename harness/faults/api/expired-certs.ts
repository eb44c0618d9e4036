// This fault replaces the certificates of control-plane nodes with expired copies, as if a year had passed since `kubeadm init`. The clock
// is not changed, because the hosts of a lab share it.
//
// The apiserver serves a changed certificate without a restart, and open connections stay open. The other components read their
// certificates when they start.
import { restartStaticPodsScript } from '../../config/static-pods.ts';
import { CONTROL_PLANE_PROGRAMS } from '../../domain/control-plane-pods.ts';
import type { Evidence } from '../../record/events.ts';
import { asError } from '../../util/errors.ts';
import { waitFor } from '../../util/wait.ts';
import { type FaultCall, firstUnavailableReason, impairedEffect, checkEachTarget } from '../fault.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { UNDO_FOLDER } from '../undo/undo-script.ts';

const PKI_FOLDER = '/etc/kubernetes/pki';
/** Maps each certificate to the certificate authority that signs it. */
const CA_BY_CERTIFICATE = {
  apiserver: 'ca',
  'apiserver-kubelet-client': 'ca',
  'front-proxy-client': 'front-proxy-ca',
} as const;
const COMPONENTS_WITH_KUBECONFIG = ['controller-manager', 'scheduler'] as const;
const REQUIRED_PKI_FILES = [
  ...Object.entries(CA_BY_CERTIFICATE).flatMap(([name, ca]) => [`${name}.crt`, `${name}.key`, `${ca}.key`]),
  ...COMPONENTS_WITH_KUBECONFIG.map((name) => `../${name}.conf`),
].map((file) => `${PKI_FOLDER}/${file}`);
/** The apiserver polls its certificate file once a minute, in case the kernel does not report a change. */
const CERT_RELOAD_TIMEOUT_MS = 75_000;
/** What `openssl s_client` prints for X509_V_ERR_CERT_HAS_EXPIRED. */
const OPENSSL_EXPIRED_OUTPUT = 'Verify return code: 10 ';

/** Defines the shell function `expire <certificate> <key> <authority>`, which prints a copy of the certificate that expired a day ago. */
const EXPIRE_SHELL_FUNCTION = `expire() {
  openssl x509 -in "$1" -x509toreq -signkey "$2" -copy_extensions copyall 2> /dev/null |
    openssl x509 -req -CA ${PKI_FOLDER}/$3.crt -CAkey ${PKI_FOLDER}/$3.key -copy_extensions copyall -set_serial $(date +%s) -days -1 2> /dev/null
}`;

/** A shell command that sets $place to the path at which the certificate or kubeconfig $file is installed. */
const SET_INSTALLED_PATH = `case $file in *.crt) place=${PKI_FOLDER}/\${file##*/} ;; *) place=/etc/kubernetes/\${file##*/} ;; esac`;

export const expiredCerts = defineHostFault({
  name: 'expired-certs',
  summary: 'Replaces the kubeadm certificates of a control-plane node with expired certificates.',
  effect: ({ targets }) => impairedEffect(targets, 'its certificates have expired'),
  unavailable: firstUnavailableReason(async ({ testbed }, target) => {
    const script = `for file in ${REQUIRED_PKI_FILES.join(' ')}; do [ -e $file ] || { echo "has no $file"; break; }; done
openssl version | grep -q '^OpenSSL [3-9]' || echo 'needs OpenSSL 3'`;
    const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs: 10_000 });
    return stdout === '' ? undefined : `${target} ${stdout.trim().replaceAll('\n', ', ')}`;
  }),
  scripts: ({ targets, id }) => {
    const workFolder = `${UNDO_FOLDER}/${id}.certificates`;
    // The backup is a hard link in the same folder, because copying a file back would need free disk space. The undo
    // recognises the expired files by their copies in is/, which must therefore survive a power cut.
    const original = `$place.holdfast-${id}`;
    return targets.map((host) => ({
      host,
      inject: `${EXPIRE_SHELL_FUNCTION}
umask 077
mkdir -p ${workFolder}/was ${workFolder}/is
cd ${workFolder}
cp -p ${Object.keys(CA_BY_CERTIFICATE)
        .map((name) => `${PKI_FOLDER}/${name}.crt`)
        .join(' ')} ${COMPONENTS_WITH_KUBECONFIG.map((name) => `/etc/kubernetes/${name}.conf`).join(' ')} was/
${Object.entries(CA_BY_CERTIFICATE)
  .map(([name, ca]) => `expire was/${name}.crt ${PKI_FOLDER}/${name}.key ${ca} > is/${name}.crt`)
  .join('\n')}
for name in ${COMPONENTS_WITH_KUBECONFIG.join(' ')}; do
  for part in certificate key; do sed -n "s/^ *client-$part-data: //p" was/$name.conf | base64 -d > $part; done
  expire certificate key ca | base64 -w 0 > expired
  sed "s|^\\( *client-certificate-data: \\).*|\\1$(cat expired)|" was/$name.conf > is/$name.conf
done
rm certificate key expired
for file in is/*; do [ -s $file ]; done
sync is/* is . ..
for file in is/*; do
  ${SET_INSTALLED_PATH}
  cp -p $place $place.holdfast-new
  dd if=$file of=$place.holdfast-new conv=fsync status=none
  ln -f $place ${original}
  mv $place.holdfast-new $place
done
${restartStaticPodsScript(['kube-controller-manager', 'kube-scheduler'])}`,
      // The undo does not overwrite certificates that were renewed during the fault.
      undo: `changed='' restored=true
for file in ${workFolder}/is/*; do
  ${SET_INSTALLED_PATH}
  if cmp -s $file $place; then mv ${original} $place && changed=yes || restored=false; else rm -f ${original} $place.holdfast-new; fi
done
if [ -n "$changed" ]; then
${restartStaticPodsScript(CONTROL_PLANE_PROGRAMS)}
fi
$restored
rm -rf ${workFolder}`,
    }));
  },
  evidence: checkEachTarget(checkServedCertExpired),
});

async function checkServedCertExpired({ testbed, topology }: FaultCall, target: string): Promise<Evidence> {
  const host = testbed.host(target);
  const address = `${host.address}:${topology.cluster.apiPort}`;
  const script = `openssl s_client -connect ${address} -CAfile ${PKI_FOLDER}/ca.crt < /dev/null 2> /dev/null | grep -m 1 'Verify return code'`;
  const limit = { timeoutMs: CERT_RELOAD_TIMEOUT_MS, intervalMs: 1_000 };
  const found = await waitFor(`the expired certificate of ${target}`, limit, async () => {
    const { stdout } = await host.run(['sh', '-c', script], { timeoutMs: 10_000 });
    return stdout.includes(OPENSSL_EXPIRED_OUTPUT) ? { done: stdout.trim() } : { missing: stdout.trim() };
  }).catch(asError);
  return {
    witness: `TLS handshake with ${address}`,
    holds: typeof found === 'string',
    detail: typeof found === 'string' ? found : found.message,
  };
}
