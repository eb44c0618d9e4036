// Compares the programs on the control-plane nodes: their flags, the files that the flags refer to, and their versions.
import { CONTROL_PLANE_PROGRAMS } from '../../domain/control-plane-pods.ts';
import { atLocations, type Defect } from '../../domain/finding.ts';
import type { ProgramFacts } from '../../domain/inspection.ts';
import { minorVersionOf } from '../../domain/versions.ts';
import { formatNameList } from '../../util/text.ts';
import type { InspectedCluster } from './inspected.ts';

/**
 * Flags that may differ between hosts: addresses, names, logging, and server URLs, which other rules check. The front proxy's CA may differ
 * too, because apiservers publish all such CAs, and k0s has a separate one on each controller.
 */
const HOST_SPECIFIC_FLAGS =
  /^(v|vmodule|requestheader-client-ca-file|profiling|name|master|etcd-servers|config-file|openshift-config|k8s_config_file|tls-sni-cert-key|KUBERNETES_.*|vip_(interface|nodename|loglevel))$|-address$|-urls$|hostname|^initial-|^log|^audit-log-(max|compress)|-dir$|kubeconfig$|force-new-cluster/;
/** Flags for keys and certificates, which differ on each host. Certificates are therefore compared by the CA that signed them. */
const HOST_SPECIFIC_FILE_FLAGS =
  /^(tls-|peer-|etcd-|kubelet-client-|proxy-client-)?(cert|certificate|key|private-key)(-?file)?$/;
/** A flag that is set to its default value counts as the same as a missing flag. */
const FLAG_DEFAULTS: Readonly<Record<string, string>> = {
  'anonymous-auth': 'true',
  'etcd-prefix': '/registry',
  'leader-elect': 'true',
  'secure-port': '6443',
  'enable-aggregator-routing': 'false',
  'election-timeout': '1000',
  'heartbeat-interval': '100',
};

/** What clients notice if a host with a different value for the flag takes over. Other flags have no certain effect on clients. */
const FLAG_MISMATCH_EFFECTS: readonly (readonly [flag: RegExp, consequence: string])[] = [
  [/^service-account-(issuer|.*key-file)|^api-audiences/, 'tokens of pods are rejected'],
  [/^encryption-provider-config$/, 'Secrets that one apiserver writes are unreadable for another'],
  [
    /^(token-auth|oidc-|authentication-(config|token-webhook-config)|client-ca|anonymous-auth|enable-bootstrap)/,
    'some users and nodes cannot log in',
  ],
  [/^authorization-(mode|config|.*-file)/, 'users have other rights'],
  [/admission|^allow-privileged/, 'other rules of admission apply'],
  [/^(requestheader|proxy-client)-/, 'aggregated APIs reject requests'],
  [/^(feature-gates|runtime-config|controllers|emulated-version)$/, 'features come or go'],
  [/^etcd-prefix$/, 'clients see another cluster'],
  [/cidr|-range$/, 'pods or Services get other addresses or ports'],
  [/^(cluster-signing-.*file|root-ca-file)/, 'new certificates are not trusted'],
  [/^audit-(policy-file|log-path|webhook-config-file)/, 'the audit log has gaps'],
  [/^leader-elect(-resource-.*)?$|^vip_leasename$/, 'two leaders act at the same time'],
  [/^(vip_)?address$/, 'the address of the API is lost'],
];

export function flagMismatchEffect(flag: string): string | undefined {
  return FLAG_MISMATCH_EFFECTS.find(([pattern]) => pattern.test(flag))?.[1];
}

export interface FlagDifference {
  readonly program: string;
  readonly flag: string;
  /** Maps each host to a description of the flag's value there. */
  readonly values: ReadonlyMap<string, string>;
  /** Maps each host to the path of the file that the flag refers to. */
  readonly files: ReadonlyMap<string, string>;
}

const FLAG_NOT_SET_TEXT = 'not set';

export function findFlagDifferences(inspected: InspectedCluster): readonly FlagDifference[] {
  const compared = inspected.programs.filter(({ name }) => name !== 'kubelet');
  return [...Map.groupBy(compared, ({ name }) => name)].flatMap(([program, same]) => {
    const flags = [...new Set(same.flatMap((one) => Object.keys(one.flags)))].filter(
      (flag) => !HOST_SPECIFIC_FLAGS.test(flag),
    );
    const hasFiles = same.every(({ files }) => files);
    return flags.flatMap((flag) => {
      const read = same.map((one) =>
        comparableFlagValues(inspected, hasFiles ? one : { ...one, files: [] }, flag),
      );
      if ([0, 1].some((formIndex) => new Set(read.map((values) => values.at(-formIndex))).size === 1))
        return [];
      const files = same.flatMap(({ host, files: own = [] }) =>
        own.filter((file) => file.flag === flag).map(({ path }) => [host, path] as const),
      );
      return {
        program,
        flag,
        values: new Map(same.map(({ host }, index) => [host, read[index]?.[0] ?? ''])),
        files: new Map(files),
      };
    });
  });
}

/**
 * Returns the forms in which a flag's value is compared between hosts: first unchanged, and last without the host's own name and address.
 */
function comparableFlagValues(
  { apiservers }: InspectedCluster,
  program: ProgramFacts,
  flag: string,
): readonly string[] {
  const value = program.flags[flag] ?? FLAG_DEFAULTS[flag];
  if (value === undefined) return [FLAG_NOT_SET_TEXT];
  const files = program.files?.filter((file) => file.flag === flag) ?? [];
  if (files.some(({ state }) => state === 'missing')) return ['a missing file'];
  if (HOST_SPECIFIC_FILE_FLAGS.test(flag)) return [describeSigningCa(files[0]?.signedBy)];
  if (files.length > 0)
    return [0, 1].map(
      (formIndex) =>
        `fingerprint ${files
          .map(({ fingerprints }) => fingerprints[formIndex])
          .sort()
          .join(', ')}`,
    );
  if (value.startsWith('/') && flag !== 'etcd-prefix') return ['set'];
  const { address = program.host } = apiservers.find(({ host }) => host === program.host) ?? {};
  const sorted = (text: string): string => text.split(',').sort().join(',');
  return [sorted(value), sorted(value.replaceAll(address, '').replaceAll(program.host, ''))];
}

function describeSigningCa(signedBy: readonly string[] | undefined): string {
  if (!signedBy) return 'set';
  const [signer] = signedBy.filter((flag) => !HOST_SPECIFIC_FILE_FLAGS.test(flag)).sort();
  return signer === undefined ? 'signed by another authority' : `signed by the authority in --${signer}`;
}

/** Returns a text such as "--service-account-key-file: fingerprint 0a1b… on cp-a and cp-c; not set on cp-b". */
export function describeValuesByHost({ flag, values }: FlagDifference): string {
  const groups = [...Map.groupBy([...values], ([, value]) => value)];
  return `${formatFlagName(flag)}: ${groups.map(([value, hosts]) => `${value} on ${formatNameList(hosts.map(([host]) => host))}`).join('; ')}`;
}

/** Returns a text such as "its sa.pub differs", "it lacks --token-auth-file" or "it has ca.crt as --kubelet-certificate-authority". */
export function describeDifferenceOnHost({ flag, values, files }: FlagDifference, host: string): string {
  if (values.get(host) === FLAG_NOT_SET_TEXT) return `it lacks ${formatFlagName(flag)}`;
  const path = files.get(host);
  const name = path?.split('/').at(-1);
  const isSharedPath = [...files].some(
    ([other, same]) => values.get(other) !== values.get(host) && same === path,
  );
  if (name === undefined || isSharedPath) return `its ${name ?? formatFlagName(flag)} differs`;
  return `it has ${name} as ${formatFlagName(flag)}`;
}

/** Names with an underscore are kube-vip's environment variables, which are written without dashes. */
function formatFlagName(flag: string): string {
  return flag.includes('_') ? flag : `--${flag}`;
}

export function differenceDefects(
  inspected: InspectedCluster,
  differences: readonly FlagDifference[],
): readonly Defect[] {
  // Several flags may refer to the same file, which should be reported only once.
  const alike = Map.groupBy(
    differences.map((one) => flagDifferenceDefect(inspected, one)),
    ({ what }) => what,
  );
  return [
    ...versionSkewDefects(inspected),
    ...[...alike.values()].flatMap((same) => same.find(({ shows }) => shows) ?? same.slice(0, 1)),
  ];
}

function flagDifferenceDefect(inspected: InspectedCluster, difference: FlagDifference): Defect {
  const { program, flag, values } = difference;
  const { holder = '' } = inspected;
  const groups = [...Map.groupBy([...values.keys()], (host) => values.get(host)).values()];
  const [usual = [], ...rest] = groups.toSorted(
    (one, other) =>
      other.length - one.length || Number(other.includes(holder)) - Number(one.includes(holder)),
  );
  const odd = rest.flat();
  const versions = programVersionsByHost(inspected, program);
  const isUpgrade = odd.every((host) => usual.every((other) => versions.get(host) !== versions.get(other)));
  const effect = flagMismatchEffect(flag);
  // Clients rely on the VIP holder's settings. If the holder is the odd one out, they notice when any other host takes over.
  const hosts =
    program === 'kube-apiserver' && odd.includes(holder)
      ? [...values.keys()].filter((host) => values.get(host) !== values.get(holder))
      : odd;
  return {
    id: 'settings-differ',
    severity: isUpgrade ? 'note' : 'weakness',
    ...atLocations(odd),
    about: { programs: [program], text: flag },
    what: `${program} on ${formatNameList(odd)} is not configured like the others: ${describeDifferenceOnHost(difference, odd[0] ?? '')}`,
    consequence: effect ?? 'the cluster behaves differently after a failover',
    proof: describeValuesByHost(difference),
    remedy: isUpgrade ? 'finish the upgrade, and check again' : flagDifferenceRemedy(difference),
    shows:
      effect === undefined || isUpgrade || program === 'etcd'
        ? undefined
        : { when: 'takeover', hosts, program },
  };
}

export const SHARE_ENCRYPTION_KEYS_REMEDY =
  'give every apiserver an --encryption-provider-config with all keys that any of them has, and the provider identity last; restart one after another; remove no key before all Secrets are rewritten';

function flagDifferenceRemedy({ program, flag }: FlagDifference): string {
  if (flag === 'encryption-provider-config') return SHARE_ENCRYPTION_KEYS_REMEDY;
  if (HOST_SPECIFIC_FILE_FLAGS.test(flag))
    return `give it a certificate and key of its own, from the same authority as the others, and restart ${program}`;
  return `decide which ${formatFlagName(flag)} is intended, set it on all these hosts, and restart ${program} on one after another`;
}

function programVersionsByHost(
  { programs, apiservers }: InspectedCluster,
  program: string,
): ReadonlyMap<string, string> {
  const own = programs.filter(({ name, version }) => name === program && version);
  const source =
    own.length === 0 || (program === 'kube-apiserver' && apiservers.every(({ version }) => version))
      ? apiservers
      : own;
  return new Map(
    source.flatMap(({ host, version }) => (version === undefined ? [] : [[host, version] as const])),
  );
}

/** Kubernetes' version skew policy allows apiservers to be at most one minor version apart. */
function versionSkewDefects(inspected: InspectedCluster): Defect[] {
  const [mixed] = CONTROL_PLANE_PROGRAMS.map((program) => ({
    program,
    versions: programVersionsByHost(inspected, program),
  })).filter(({ versions }) => new Set(versions.values()).size > 1);
  if (!mixed) return [];
  const { program, versions } = mixed;
  const minors = [...versions.values()].map(minorVersionOf);
  const isSupported = Math.max(...minors) - Math.min(...minors) <= 1;
  return [
    {
      id: isSupported ? 'upgrade-running' : 'versions-too-far-apart',
      severity: isSupported ? 'note' : 'mistake',
      where: program,
      what: isSupported
        ? 'an upgrade of the control plane is running, or was not finished'
        : `the versions of ${program} are more than one minor version apart`,
      consequence: 'a failover changes the version that clients get',
      proof: [...versions].map((pair) => pair.join(' has ')).join(', '),
      remedy: 'upgrade the remaining control-plane nodes, one minor version at a time',
    },
  ];
}
