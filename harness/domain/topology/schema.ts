// Schema of a topology file. Each error text completes the sentence "expected …" and gives an example.
import ipaddr from 'ipaddr.js';
import { z } from 'zod';
import { parseDurationMs } from '../../util/duration.ts';
import { INSTALLABLE_DISTRIBUTIONS, SUPPLIES } from './provision.ts';

const HOST_ROLES = ['master', 'node', 'etcd', 'balancer'] as const;

function validatedString(isValid: (value: string) => boolean, expected: string): z.ZodString {
  return z.string(expected).refine(isValid, expected);
}

function stringMatching(pattern: RegExp, expected: string): z.ZodString {
  return z.string(expected).regex(pattern, expected);
}

function integerInRange(from: number, to: number, what: string): z.ZodInt {
  const error = `a whole number from ${from} to ${to} ${what}`;
  return z.int({ error }).min(from, { error }).max(to, { error });
}

function isCidr(value: string): boolean {
  const [address = ''] = value.split('/');
  return ipaddr.IPv4.isValidCIDR(value) && ipaddr.IPv4.isValidFourPartDecimal(address);
}

export const addressSchema = validatedString(
  (value) => ipaddr.IPv4.isValidFourPartDecimal(value),
  'an IPv4 address such as 10.10.102.91',
);

export const networkSchema = validatedString(
  (value) => isCidr(value) && ipaddr.IPv4.networkAddressFromCIDR(value).toString() === value.split('/')[0],
  'an IPv4 network in CIDR notation without host bits, such as 10.10.102.0/23',
);

// In lower case, the host name becomes the node name, which must be an RFC 1123 subdomain; Linux allows 63 characters.
const hostNameSchema = stringMatching(
  /^(?=.{1,63}$)[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/i,
  'a DNS name of at most 63 letters, digits, "-" and ".", such as 10-10-102-91.master',
);

const nonEmptyString = stringMatching(/./s, 'a non-empty string');

export const sshSchema = z.strictObject(
  {
    /** The path of an ssh_config file. Default: the user's own ssh_config. */
    config: nonEmptyString.exactOptional(),
    host: nonEmptyString.exactOptional(),
    port: integerInRange(1, 65_535, '(a TCP port), such as 22').exactOptional(),
    user: nonEmptyString.exactOptional(),
    identityFile: nonEmptyString.exactOptional(),
    passwordFrom: stringMatching(
      /^[A-Za-z_]\w*$/,
      'the name of an environment variable that holds the password, such as LAB_PASSWORD',
    ).exactOptional(),
    /** Whether to run commands with `sudo -n`. */
    sudo: z.boolean({ error: 'true or false' }).exactOptional(),
    /** The jump host, as "[user@]host[:port]" or as a host name from the ssh_config. */
    jump: nonEmptyString.exactOptional(),
    proxyCommand: nonEmptyString.exactOptional(),
    /** Path of a known_hosts file. */
    knownHosts: nonEmptyString.exactOptional(),
  },
  { error: 'a mapping, such as { user: admin, identityFile: ~/.ssh/lab, sudo: true }' },
);

const EXPECTED_RELEASE_TEXT = 'a release, such as v1.34.3';

/** The `off` command must cut the power rather than shut the host down. */
export const powerCommandsSchema = z.strictObject(
  { off: nonEmptyString, on: nonEmptyString },
  {
    error:
      'a mapping of commands, such as { off: ipmitool -H bmc1 chassis power off, on: ipmitool -H bmc1 chassis power on }',
  },
);

/** The commands that install a newer release on the control-plane nodes of an attached cluster. */
export const upgradeSchema = z.strictObject(
  {
    to: z.string({ error: EXPECTED_RELEASE_TEXT }).regex(/^v1\.\d+\.\d+$/, { error: EXPECTED_RELEASE_TEXT }),
    kubeadm: nonEmptyString,
    kubelet: nonEmptyString,
    flags: nonEmptyString.exactOptional(),
  },
  {
    error:
      'a release and the commands that install it, such as { to: v1.34.3, kubeadm: apt-get install -y kubeadm=1.34.3-1.1, kubelet: … }',
  },
);

const hostSchema = z.strictObject(
  {
    name: hostNameSchema,
    address: addressSchema,
    roles: z
      .array(z.enum(HOST_ROLES, { error: `one of the roles ${HOST_ROLES.join(', ')}` }), {
        error: 'a list of roles, such as [node, etcd]',
      })
      .min(1, { error: 'at least one role, such as [master]' }),
    priority: integerInRange(1, 254, '(a VRRP priority), such as 100').exactOptional(),
    zone: stringMatching(
      /^(?=.{1,63}$)[A-Za-z0-9]([-\w.]*[A-Za-z0-9])?$/,
      'a name of at most 63 letters, digits, "-", "_" and ".", such as eu-west-1a; quoted if it consists of digits',
    ).exactOptional(),
    etcdName: stringMatching(
      /^[a-z0-9][-a-z0-9]*$/,
      'a name of lower-case letters, digits and "-", such as etcd01',
    ).exactOptional(),
    etcdDataDir: stringMatching(
      /^(\/[\w.-]+)+$/,
      'an absolute path of letters, digits, "_", "." and "-", such as /var/lib/etcd/etcd01',
    ).exactOptional(),
    ssh: sshSchema.exactOptional(),
    power: powerCommandsSchema.exactOptional(),
  },
  { error: 'a host, such as { name: 10-10-102-91.master, address: 10.10.102.91, roles: [master] }' },
);

/** VRRP version 2 allows only whole seconds. Version 3 has 12 bits for hundredths of a second (RFC 5798, section 5.2.7). */
const advertIntervalSchema = z.number('seconds, such as 1 or 0.5').refine(
  (value) => {
    const isWhole = Number.isInteger(value) && value >= 1 && value <= 255;
    const hundredths = Number((100 * value).toFixed(6));
    return isWhole || (Number.isInteger(hundredths) && hundredths >= 1 && hundredths <= 4095);
  },
  { error: 'whole seconds from 1 to 255, or hundredths of a second from 0.01 to 40.95, such as 1 or 0.5' },
);

export const keepalivedSchema = z.strictObject(
  {
    virtualRouterId: integerInRange(1, 255, '(VRID), such as 51'),
    advertIntervalS: advertIntervalSchema,
    authPass: stringMatching(
      /^[!-~]{1,8}$/,
      'a string of 1 to 8 characters, quoted if it consists of digits, such as "1111"',
    ),
    garpMasterRefreshS: integerInRange(0, 3600, '(seconds; 0 disables it), such as 10'),
    check: z.strictObject(
      {
        intervalS: integerInRange(1, 3600, '(seconds), such as 2'),
        weight: integerInRange(-253, 253, '(added to the priority), such as -20'),
        fall: integerInRange(1, 100, '(failures until the check fails), such as 3').exactOptional(),
        rise: integerInRange(1, 100, '(successes until the check succeeds again), such as 2').exactOptional(),
      },
      { error: 'a mapping, such as { intervalS: 2, weight: -20, fall: 3 }' },
    ),
  },
  { error: 'a mapping with virtualRouterId, advertIntervalS, authPass, garpMasterRefreshS and check' },
);

const secondsSchema = (example: number): z.ZodInt => integerInRange(1, 3600, `(seconds), such as ${example}`);

/** The schema of `vip` if kube-vip manages the VIP. */
export const kubeVipSchema = z.strictObject({
  by: z.literal('kube-vip', { error: 'kube-vip; without by, keepalived has the address' }),
  address: addressSchema,
  leaseDurationS: secondsSchema(15),
  renewDeadlineS: secondsSchema(10),
  retryPeriodS: secondsSchema(2),
  image: stringMatching(
    /^[a-z0-9][\w.-]*(:\d+)?(\/[a-z0-9._-]+)*(:[\w.-]+)?(@sha256:[0-9a-f]{64})?$/,
    'the name of an image, such as ghcr.io/kube-vip/kube-vip:v1.2.3',
  ),
  /** The path of a kube-vip binary on this machine, from which holdfast builds the image. */
  program: nonEmptyString.exactOptional(),
});

/** etcd rejects an election timeout of more than 50 s (etcd, server/embed/config.go: maxElectionMs). */
export const etcdTimesSchema = z.strictObject(
  {
    electionTimeoutMs: integerInRange(1, 50_000, '(milliseconds), such as 1000').exactOptional(),
    heartbeatIntervalMs: integerInRange(1, 10_000, '(milliseconds), such as 100').exactOptional(),
  },
  { error: 'a mapping, such as { electionTimeoutMs: 1000, heartbeatIntervalMs: 100 }' },
);

/** The settings of the HAProxy behind the VIP. */
const balancerSchema = z.strictObject(
  {
    port: integerInRange(1, 65_535, '(a TCP port), such as 8443').exactOptional(),
    intervalS: integerInRange(1, 3600, '(seconds between health checks), such as 2').exactOptional(),
    fall: integerInRange(1, 100, '(failures until a server is down), such as 3').exactOptional(),
  },
  { error: 'a mapping, such as { port: 8443, intervalS: 2, fall: 3 }' },
);

/** The manifests, images and commands of the user's own application, which holdfast deploys in a lab. */
const applicationSchema = z.strictObject(
  {
    manifests: z
      .array(nonEmptyString, { error: 'a list of files and folders, such as [deploy/]' })
      .exactOptional(),
    images: z
      .array(nonEmptyString, {
        error: 'a list of images and archives, such as [shop/operator:dev, build/agent.tar]',
      })
      .exactOptional(),
    commands: z
      .array(nonEmptyString, { error: 'a list of shell commands, such as [helm install shop ./chart]' })
      .exactOptional(),
  },
  { error: 'a mapping, such as { manifests: [deploy/], images: [shop/operator:dev] }' },
);

export const provisionCommandSchema = z.union(
  [
    nonEmptyString,
    z.strictObject({
      run: nonEmptyString,
      hosts: nonEmptyString.exactOptional(),
      with: z.array(nonEmptyString).exactOptional(),
      timeout: validatedString(
        (value) => (parseDurationMs(value) ?? 0) > 0,
        'a duration such as 90s or 10m',
      ).exactOptional(),
    }),
  ],
  { error: 'a command, or a mapping such as { hosts: masters, run: scripts/setup.sh, with: [TOKEN] }' },
);

/** The keys with which a lab runs the user's own installer. */
const provisionKeys = {
  provision: z
    .array(provisionCommandSchema, { error: 'a list of commands, such as [ansible-playbook site.yml]' })
    .min(1, { error: 'at least one command, such as [ansible-playbook site.yml]' })
    .exactOptional(),
  os: stringMatching(
    /^[a-z0-9][\w.-]*(:\d+)?(\/[a-z0-9._-]+)*(:[\w.-]+)?(@sha256:[0-9a-f]{64})?$/,
    'the name of an image of the Debian or RHEL family, such as debian:12',
  ).exactOptional(),
  downloads: z
    .array(
      stringMatching(
        /^(\*\.)?[a-z\d][\w-]*(\.[\w-]+)*$/i,
        'a host name or an IPv4 address without scheme, port or path, such as mirror.example.com or "*.example.com"',
      ).toLowerCase(),
      { error: 'a list of sites, such as [mirror.example.com]' },
    )
    .exactOptional(),
  endpoint: stringMatching(
    /^[A-Za-z\d][\w.-]*(:\d{1,5})?$/,
    'the name or address of the API with an optional port, such as api.example.com:8443',
  ).exactOptional(),
  distribution: z
    .enum(INSTALLABLE_DISTRIBUTIONS, { error: `one of ${INSTALLABLE_DISTRIBUTIONS.join(', ')}` })
    .exactOptional(),
  supply: z
    .array(z.enum(SUPPLIES, { error: `one of ${SUPPLIES.join(', ')}` }), {
      error: 'a list, such as [keepalived] or []',
    })
    .exactOptional(),
  image: nonEmptyString.exactOptional(),
  interface: stringMatching(
    /^(?!lo$)\w[\w.-]{0,14}$/,
    'the name of an interface, such as ens192',
  ).exactOptional(),
  names: z
    .record(stringMatching(/^\w[\w.-]*$/, 'a DNS name'), addressSchema, {
      error: 'a mapping of names to addresses, such as { api.example.com: 10.1.0.10 }',
    })
    .exactOptional(),
};

export const clusterNameSchema = stringMatching(
  /^[a-z0-9][-a-z0-9.]*$/,
  'a name of lower-case letters, digits, "-" and ".", such as seed',
);

/** The name of an existing host, as it appears in an ssh_config. */
export const inventoryNameSchema = stringMatching(
  /^[A-Za-z0-9][\w.-]*$/,
  'a name of letters, digits, "_", "-" and ".", such as cp-a',
);

export const topologySchema = z.strictObject(
  {
    name: clusterNameSchema,
    extends: nonEmptyString.exactOptional(),
    network: networkSchema,
    vip: validatedString(
      (value) => isCidr(value) || ipaddr.IPv4.isValidFourPartDecimal(value),
      'an IPv4 address with a prefix length, such as 10.10.102.21/24, or { by: kube-vip }',
    ),
    podNetwork: networkSchema,
    serviceNetwork: networkSchema,
    keepalived: keepalivedSchema,
    etcd: etcdTimesSchema.exactOptional(),
    balancer: balancerSchema.exactOptional(),
    etcdServers: z.enum(['local', 'all'], { error: 'local or all' }).exactOptional(),
    guard: z.enum(['on', 'off'], { error: 'on or off' }),
    dns: z.enum(['none', 'deployment', 'daemonset'], { error: 'one of none, deployment, daemonset' }),
    files: z
      .record(
        z.string(),
        z.union([nonEmptyString, z.array(nonEmptyString)], { error: 'a folder, or a list of folders' }),
        { error: 'a mapping of roles or hosts to folders, such as { masters: deploy/common }' },
      )
      .exactOptional(),
    kubeadm: z
      .array(nonEmptyString, { error: 'a list of files, such as [deploy/kubeadm.yaml]' })
      .exactOptional(),
    ...provisionKeys,
    application: applicationSchema.exactOptional(),
    ssh: sshSchema.exactOptional(),
    upgrade: z
      .strictObject({ to: upgradeSchema.shape.to }, { error: 'a release, such as { to: v1.34.0 }' })
      .exactOptional(),
    hosts: z.array(hostSchema, { error: 'a list of hosts' }),
    protect: z
      .array(hostNameSchema, { error: 'a list of host names, such as [10-10-103-96.node]' })
      .exactOptional(),
    observer: z.strictObject(
      {
        name: hostNameSchema,
        address: addressSchema,
        ssh: sshSchema.exactOptional(),
        local: z.literal(true, { error: 'true' }).exactOptional(),
      },
      { error: 'a mapping, such as { name: observer, address: 10.10.103.200 }' },
    ),
  },
  { error: 'a mapping with keys such as vip, network and hosts' },
);

/** The schema of a topology whose `vip` is a mapping for kube-vip instead of an address. */
export const kubeVipTopologySchema = topologySchema.extend({ vip: kubeVipSchema });
