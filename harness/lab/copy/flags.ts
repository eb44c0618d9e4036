// Decides which flags of the control plane and of kubelet a lab can have.
import { containsSecret } from '../../util/secrets.ts';

/** The files of these flags are copied. A flag that names any other file is left out, unless kubeadm creates that file. */
export const COPIED_FILE_FLAGS = ['audit-policy-file', 'admission-control-config-file', 'config'] as const;

/** The programs write to the paths of these flags, or start without them. */
export const OUTPUT_FLAG_PATTERN =
  /^(?:audit-log-path|log-(?:file|dir|outputs)|(?:data|wal|cert|flex-volume-plugin)-dir)$/;

const KUBEADM_FILE_PATTERN =
  /^\/etc\/kubernetes\/(?:(?:admin|scheduler|controller-manager)\.conf|pki\/(?:ca|sa|apiserver(?:-kubelet-client|-etcd-client)?|front-proxy-(?:ca|client)|etcd\/(?:ca|server|peer))\.(?:crt|key|pub))$/;

const LEFT_OUT_FLAGS: readonly (readonly [flags: RegExp, reason: string])[] = [
  [/^encryption-provider-/, 'a lab has neither the keys nor the KMS, and stores Secrets unencrypted'],
  [/^oidc-|^authentication-config$/, 'a lab reaches no identity provider'],
  [
    /^(?:audit|authentication-token|authorization)-webhook-|^authorization-config$/,
    'a lab reaches no webhook',
  ],
  [/^cloud-|^external-cloud-|^configure-cloud-routes$|^provider-id$/, 'a lab has no cloud provider'],
  [
    /^(?:egress-selector|tracing)-config-file$|^service-account-signing-endpoint$/,
    'a lab lacks that service',
  ],
  [
    /^kubelet-certificate-authority$|^rotate-server-certificates$/,
    'the kubelets of a lab sign their own certificates',
  ],
  [/^(?:token|basic)-auth-file$|^initial-cluster-token$|^auth-token$/, 'it is or names a credential'],
  [/^allocate-node-cidrs$/, "holdfast's pod network assigns the subnets"],
  [/^node-cidr-mask-size-ipv[46]$/, 'a lab has only IPv4'],
];

export interface Flag {
  readonly name: string;
  readonly value: string;
}

export interface FlagContext {
  readonly program: string;
  /** Returns whether the copy has the file at this path of the program's pod. */
  readonly hasFile: (path: string) => boolean;
  /** The folder of the original's certificates. */
  readonly certificatesDir: string;
  /** A lab's external etcd has no TLS. */
  readonly hasExternalEtcd: boolean;
  readonly note: (text: string) => void;
}

/** Returns the flags that a lab can start with. The notes never contain a value, which may be a secret. */
export function flagsForLab(flags: readonly Flag[], context: FlagContext): readonly Flag[] {
  return flags.flatMap(({ name, value: original }) => {
    const { program, certificatesDir, hasExternalEtcd, note } = context;
    if (hasExternalEtcd && /^etcd-(?:ca|cert|key)file$/.test(name)) return [];
    const given = original.replace(certificatesDir.replace(/\/?$/, '/'), '/etc/kubernetes/pki/');
    const reason = reasonToLeaveOut({ name, value: given }, context);
    if (reason !== undefined) {
      note(`--${name} of ${program}, because ${reason}`);
      return [];
    }
    if (hasExternalEtcd && name.startsWith('etcd-servers'))
      return { name, value: given.replaceAll('https:', 'http:') };
    const unusable = UNUSABLE_ITEMS[name];
    if (!unusable) return { name, value: given };
    const items = given.split(',');
    for (const item of items.filter((one) => unusable.test(one)))
      note(`${item} in --${name} of ${program}, because a lab cannot provide it`);
    const value = items.filter((one) => !unusable.test(one)).join();
    return value === '' ? [] : { name, value };
  });
}

/** Matches the items of a list that need a service or IPv6. */
const UNUSABLE_ITEMS: Readonly<Record<string, RegExp | undefined>> = {
  'authorization-mode': /^(?:Webhook|ABAC)$/,
  'enable-admission-plugins': /^(?:ImagePolicyWebhook|AlwaysPullImages|PodSecurityPolicy|EventRateLimit)$/,
  'service-cluster-ip-range': /:/,
  'cluster-cidr': /:/,
};

function reasonToLeaveOut({ name, value }: Flag, { hasFile }: FlagContext): string | undefined {
  const [, reason] = LEFT_OUT_FLAGS.find(([flags]) => flags.test(name)) ?? [];
  if (reason !== undefined) return reason;
  if (name === 'anonymous-auth' && value === 'false') return 'the hosts of a lab join without credentials';
  if (containsSecret(`--${name}=${value}`)) return 'its value may be a secret';
  if (!value.startsWith('/') || /^etcd-(?:prefix|servers-overrides)$/.test(name)) return undefined;
  const isThere = OUTPUT_FLAG_PATTERN.test(name) || KUBEADM_FILE_PATTERN.test(value) || hasFile(value);
  return isThere ? undefined : 'its file is not copied';
}

/** Parses a command line without its program. A flag may occur several times. */
export function parseFlags(words: readonly string[]): readonly Flag[] {
  return words.flatMap((word, index) => {
    const [, name, own] = /^--?([\w-]+)(?:=(.*))?$/s.exec(word) ?? [];
    const next = words[index + 1] ?? '-';
    return name === undefined ? [] : { name, value: own ?? (next.startsWith('-') ? 'true' : next) };
  });
}

export function formatFlag({ name, value }: Flag): string {
  return `--${name}=${value}`;
}
