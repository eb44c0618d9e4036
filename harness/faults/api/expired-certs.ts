// This fault replaces the certificates of control-plane nodes with expired copies, as if a year had passed since `kubeadm init`. The clock
// is not changed, because the hosts of a lab share it.
//
// The apiserver serves a changed certificate without a restart, and open connections stay open. The other components read their
// certificates when they start.
import { restartStaticPods } from '../../config/static-pods.ts';
import { CONTROL_PLANE } from '../../domain/control-plane-pods.ts';
import type { Evidence } from '../../record/events.ts';
import { asError } from '../../util/errors.ts';
import { waitFor } from '../../util/wait.ts';
import { type FaultCall, firstReason, impaired, onEachTarget } from '../fault.ts';
import { onHosts } from '../undo/on-host.ts';
import { UNDO_FOLDER } from '../undo/own-undo.ts';

const PKI = '/etc/kubernetes/pki';
/** Maps each certificate to the certificate authority that signs it. */
const CERTIFICATES = {
  apiserver: 'ca',
  'apiserver-kubelet-client': 'ca',
  'front-proxy-client': 'front-proxy-ca',
} as const;
const KUBECONFIGS = ['controller-manager', 'scheduler'] as const;
const NEEDED = [
  ...Object.entries(CERTIFICATES).flatMap(([name, ca]) => [`${name}.crt`, `${name}.key`, `${ca}.key`]),
  ...KUBECONFIGS.map((name) => `../${name}.conf`),
].map((file) => `${PKI}/${file}`);
/** The apiserver polls its certificate file once a minute, in case the kernel does not report a change. */
const SERVED_WITHIN_MS = 75_000;
/** What `openssl s_client` prints for X509_V_ERR_CERT_HAS_EXPIRED. */
const HAS_EXPIRED = 'Verify return code: 10 ';

/** Defines the shell function `expire <certificate> <key> <authority>`, which prints a copy of the certificate that expired a day ago. */
const EXPIRE = `expire() {
  openssl x509 -in "$1" -x509toreq -signkey "$2" -copy_extensions copyall 2> /dev/null |
    openssl x509 -req -CA ${PKI}/$3.crt -CAkey ${PKI}/$3.key -copy_extensions copyall -set_serial $(date +%s) -days -1 2> /dev/null
}`;

/** A shell command that sets $place to the path at which the certificate or kubeconfig $file is installed. */
const PLACE = `case $file in *.crt) place=${PKI}/\${file##*/} ;; *) place=/etc/kubernetes/\${file##*/} ;; esac`;

export const expiredCerts = onHosts({
  name: 'expired-certs',
  summary: 'Replaces the kubeadm certificates of a control-plane node with expired certificates.',
  effect: ({ targets }) => impaired(targets, 'its certificates have expired'),
  unavailable: firstReason(async ({ testbed }, target) => {
    const script = `for file in ${NEEDED.join(' ')}; do [ -e $file ] || { echo "has no $file"; break; }; done
openssl version | grep -q '^OpenSSL [3-9]' || echo 'needs OpenSSL 3'`;
    const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs: 10_000 });
    return stdout === '' ? undefined : `${target} ${stdout.trim().replaceAll('\n', ', ')}`;
  }),
  scripts: ({ targets, id }) => {
    const kept = `${UNDO_FOLDER}/${id}.certificates`;
    // The backup is a hard link in the same folder, because copying a file back would need free disk space.
    const original = `$place.holdfast-${id}`;
    return targets.map((host) => ({
      host,
      inject: `${EXPIRE}
umask 077
mkdir -p ${kept}/was ${kept}/is
cd ${kept}
cp -p ${Object.keys(CERTIFICATES)
        .map((name) => `${PKI}/${name}.crt`)
        .join(' ')} ${KUBECONFIGS.map((name) => `/etc/kubernetes/${name}.conf`).join(' ')} was/
${Object.entries(CERTIFICATES)
  .map(([name, ca]) => `expire was/${name}.crt ${PKI}/${name}.key ${ca} > is/${name}.crt`)
  .join('\n')}
for name in ${KUBECONFIGS.join(' ')}; do
  for part in certificate key; do sed -n "s/^ *client-$part-data: //p" was/$name.conf | base64 -d > $part; done
  expire certificate key ca | base64 -w 0 > expired
  sed "s|^\\( *client-certificate-data: \\).*|\\1$(cat expired)|" was/$name.conf > is/$name.conf
done
rm certificate key expired
for file in is/*; do [ -s $file ]; done
for file in is/*; do
  ${PLACE}
  cp -p $place $place.holdfast-new
  dd if=$file of=$place.holdfast-new conv=fsync status=none
  ln -f $place ${original}
  mv $place.holdfast-new $place
done
${restartStaticPods(['kube-controller-manager', 'kube-scheduler'])}`,
      // The undo does not overwrite certificates that were renewed during the fault.
      undo: `changed='' restored=true
for file in ${kept}/is/*; do
  ${PLACE}
  if cmp -s $file $place; then mv ${original} $place && changed=yes || restored=false; else rm -f ${original} $place.holdfast-new; fi
done
if [ -n "$changed" ]; then
${restartStaticPods(CONTROL_PLANE)}
fi
$restored
rm -rf ${kept}`,
    }));
  },
  evidence: onEachTarget(checkServed),
});

async function checkServed({ testbed, topology }: FaultCall, target: string): Promise<Evidence> {
  const host = testbed.host(target);
  const address = `${host.address}:${topology.cluster.apiPort}`;
  const script = `openssl s_client -connect ${address} -CAfile ${PKI}/ca.crt < /dev/null 2> /dev/null | grep -m 1 'Verify return code'`;
  const limit = { timeoutMs: SERVED_WITHIN_MS, intervalMs: 1_000 };
  const found = await waitFor(`the expired certificate of ${target}`, limit, async () => {
    const { stdout } = await host.run(['sh', '-c', script], { timeoutMs: 10_000 });
    return stdout.includes(HAS_EXPIRED) ? { done: stdout.trim() } : { missing: stdout.trim() };
  }).catch(asError);
  return {
    witness: `TLS handshake with ${address}`,
    holds: typeof found === 'string',
    detail: typeof found === 'string' ? found : found.message,
  };
}
