// Signs the ConfigMap cluster-info, by which joining hosts recognize the cluster. The controller-manager writes the same signature, but only
// some seconds after kubeadm init, and kubeadm join looks for it only every five seconds.
import { createHmac } from 'node:crypto';
import { type ClusterCreationContext, kubectl } from '../context.ts';

const CLUSTER_INFO = ['--namespace', 'kube-public', 'configmap', 'cluster-info'];

export async function signClusterInfo(context: ClusterCreationContext): Promise<void> {
  const { stdout } = await kubectl(context, ['get', ...CLUSTER_INFO, '--output=jsonpath={.data.kubeconfig}']);
  const [id = '', secret = ''] = context.secrets.bootstrapToken.split('.');
  // A JSON Web Signature with detached content (RFC 7515, appendix F).
  const header = base64url(JSON.stringify({ alg: 'HS256', kid: id }));
  const signature = createHmac('sha256', secret)
    .update(`${header}.${base64url(stdout)}`)
    .digest('base64url');
  const patch = JSON.stringify({ data: { [`jws-kubeconfig-${id}`]: `${header}..${signature}` } });
  await kubectl(context, ['patch', ...CLUSTER_INFO, '--type=merge', `--patch=${patch}`]);
}

function base64url(text: string): string {
  return Buffer.from(text).toString('base64url');
}
