// The texts that lint reports when an apiserver fails one of its test requests.
import type { ApiserverTestKind } from '../../domain/inspection.ts';
import { SHARE_ENCRYPTION_KEYS_REMEDY } from './differences.ts';

interface FailedTestText {
  readonly id: string;
  /** What the request tests, as it appears in lint's output. */
  readonly subject: string;
  /** The RBAC permission that the user needs to send the request. */
  readonly right?: string;
  /** Describes the failure in a clause that follows the host's name. */
  readonly what: (about: string) => string;
  readonly consequence: string;
  readonly remedy: (host: string, about: string, healthyHost: string) => string;
  /** The apiserver flags that can explain the failure if they differ between hosts. */
  readonly flags?: RegExp;
}

const CERTIFICATE_TEST_TEXT = {
  subject: 'certificates',
  what: (about: string) => `has no valid certificate for ${about}`,
  remedy: (host: string, about: string) =>
    `issue a new certificate for the apiserver on ${host}, from the authority of the cluster, with its present names and ${about}`,
  flags: /^tls-cert-file$/,
};

export const FAILED_TEST_TEXTS: Readonly<Record<ApiserverTestKind, FailedTestText>> = {
  ready: {
    id: 'apiserver-not-ready',
    subject: 'readiness',
    what: () => 'has no apiserver that is ready',
    consequence: 'one apiserver fewer can take over',
    remedy: (host) => `read the log of the apiserver on ${host}, and check that clients can reach its port`,
  },
  certificate: {
    ...CERTIFICATE_TEST_TEXT,
    id: 'certificate-not-for-clients',
    consequence: 'clients refuse to connect',
  },
  'service-certificate': {
    ...CERTIFICATE_TEST_TEXT,
    id: 'certificate-not-for-pods',
    consequence: 'pods refuse to connect',
  },
  login: {
    id: 'login-rejected',
    subject: 'your login',
    what: () => 'rejects your login',
    consequence: 'you are locked out',
    remedy: (host, _, healthyHost) =>
      `give the apiserver on ${host} the flags and files for authentication and authorization that ${healthyHost} has`,
    flags: /^(token-auth|oidc-|authentication-|authorization-|client-ca)/,
  },
  token: {
    id: 'tokens-rejected',
    subject: 'tokens of pods',
    right: 'create serviceaccounts/token in kube-public, and tokenreviews',
    what: (about) => `rejects the tokens of pods from ${about}`,
    consequence: 'pods cannot use the API',
    remedy: (host, _, healthyHost) =>
      `copy the keys of service accounts (sa.key and sa.pub with kubeadm), --service-account-issuer and --api-audiences from ${healthyHost} to ${host}, then restart its apiserver and controller-manager, and pods with tokens from ${host}`,
    flags: /^(service-account-|api-audiences)/,
  },
  secret: {
    id: 'secrets-unreadable',
    subject: 'Secrets',
    right: 'list secrets',
    what: () => 'cannot read Secrets',
    consequence: 'pods that need Secrets do not start',
    remedy: () => SHARE_ENCRYPTION_KEYS_REMEDY,
    flags: /^encryption-provider-config$/,
  },
  kubelet: {
    id: 'kubelet-out-of-reach',
    subject: 'kubelets',
    right: 'get nodes/proxy',
    what: (about) => `cannot use the kubelet of ${about}`,
    consequence: 'logs, exec and port-forward fail',
    remedy: (host, about, healthyHost) =>
      `let ${host} reach port 10250 of ${about}, with a --kubelet-client-certificate like that of ${healthyHost}`,
    flags: /^(kubelet-|egress-selector)/,
  },
  'aggregated-api': {
    id: 'aggregated-api-out-of-reach',
    subject: 'aggregated APIs',
    right: 'get services/proxy',
    what: (about) => `cannot use the aggregated API ${about}`,
    consequence: 'aggregated APIs fail',
    remedy: (host, _, healthyHost) =>
      `let ${host} reach its Service and pods, with a --proxy-client-cert-file like that of ${healthyHost}`,
    flags: /^(proxy-client|requestheader|enable-aggregator|egress-selector)/,
  },
  webhook: {
    id: 'webhook-out-of-reach',
    subject: 'webhooks',
    right: 'create objects in a dry run, and get services/proxy',
    what: (about) => `cannot call the webhook ${about}`,
    consequence: 'a webhook blocks or misses writes',
    remedy: (host) => `let ${host} reach the webhook: check its routes, its firewall and its kube-proxy`,
    flags: /^(admission-control-config|enable-aggregator|egress-selector)/,
  },
};
