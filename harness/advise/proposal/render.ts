// Writes a proposed topology as YAML, with comments that say where each value comes from.
import { stringify } from 'yaml';
import { FILL_IN } from '../../config/open-values.ts';
import { networkContains } from '../../domain/topology/addresses.ts';
import { toSingleLine } from '../../util/escape.ts';
import type { EndpointEvidence, Evidence } from './endpoint.ts';
import { isLabAddress, type ProposedHost } from './hosts.ts';

export interface ProposedCommand {
  readonly run: string;
  readonly hosts?: string;
  readonly with?: readonly string[];
  readonly comments: readonly string[];
}

export interface Proposal {
  /** The inventory or Vagrantfile, if one was read. */
  readonly source: string | undefined;
  /** Undefined for hosts that have Kubernetes. */
  readonly os: Evidence | undefined;
  /** If not, holdfast supplies the cluster, and must be told the roles and the VIP. */
  readonly createsCluster: boolean;
  readonly hosts: readonly ProposedHost[];
  /** The reason why the hosts are unknown. */
  readonly hostGap?: string | undefined;
  readonly endpoint: EndpointEvidence;
  readonly commands: readonly ProposedCommand[];
  readonly notes: readonly string[];
}

function flow(value: unknown): string {
  const options = { collectionStyle: 'flow', lineWidth: 0, blockQuote: false } as const;
  return stringify(value, options)
    .trimEnd()
    .replaceAll(/(?<=(?:roles|with): )\[ (.*?) \]/g, '[$1]');
}

function commented(line: string, comments: readonly string[]): string {
  return comments.length === 0 ? line : `${line} # ${toSingleLine(comments.join('; '))}`;
}

/** Returns the only value, or else the marker. */
function choose(found: readonly Evidence[], missing: string): readonly [value: string, comment: string] {
  const [first, second] = found;
  if (!first) return [FILL_IN, missing];
  if (!second) return [first.value, `from ${first.source}`];
  return [FILL_IN, `found ${found.map(({ value, source }) => `${value} (${source})`).join(', ')}`];
}

/** A lab finds the VIP by itself, so it is left open only where the lab needs it beforehand. */
function endpointLines({ endpoint, hosts, createsCluster }: Proposal): readonly string[] {
  const first = hosts.map(({ address }) => address).find(isLabAddress);
  const isNear = ({ value }: Evidence): boolean =>
    first === undefined || networkContains(`${first}/16`, value);
  const [vip, origin] = choose(
    endpoint.addresses.filter(isNear),
    'the address at which clients reach the API',
  );
  const far = endpoint.addresses
    .filter((one) => !isNear(one))
    .map(
      ({ value, source }) =>
        `# ${source} has the endpoint ${value}, which is too far from the hosts for a lab.`,
    );
  const [device, deviceOrigin] = choose(endpoint.interfaces, '');
  const ownNames = endpoint.names.filter(({ value }) =>
    hosts.every(({ name, aliases }) => ![name, ...aliases].includes(value)),
  );
  const names = new Map([
    ...ownNames.map(
      ({ value, source }) =>
        [value, commented(vip, [`the address of the API's name, from ${source}`])] as const,
    ),
    ...hosts.flatMap(({ aliases, address }) =>
      isLabAddress(address) ? aliases.map((alias) => [alias, address] as const) : [],
    ),
  ]);
  return [
    ...far,
    ...(vip !== FILL_IN || !createsCluster ? [commented(`vip: ${vip}`, [origin])] : []),
    ...(endpoint.interfaces.length === 0 || device === 'eth0'
      ? []
      : [commented(`interface: ${device}`, [deviceOrigin])]),
    ...(names.size > 0
      ? ['names:', ...[...names].map(([name, address]) => `  ${name.toLowerCase()}: ${address}`)]
      : []),
  ];
}

/** kubeadm's usual networks are also the defaults of a topology. */
function networkLines(hosts: readonly ProposedHost[]): readonly string[] {
  return Object.entries({ podNetwork: '10.244.0.0/16', serviceNetwork: '10.96.0.0/12' })
    .filter(([, network]) =>
      hosts.some(({ address }) => isLabAddress(address) && networkContains(network, address)),
    )
    .map(([key, network]) =>
      commented(`${key}: ${FILL_IN}`, [`that of your installer; the usual ${network} contains your hosts`]),
    );
}

/** The role balancer means a separate host, and without hosts of its own, etcd runs on the control-plane nodes. */
function rolesOf({ parts }: ProposedHost, all: readonly ProposedHost[]): readonly string[] {
  const hasEtcd = parts.includes('etcd') || !all.some((one) => one.parts.includes('etcd'));
  return parts.includes('master')
    ? ['master', ...(hasEtcd ? ['etcd'] : [])]
    : parts.filter((part) => ['node', 'etcd', 'balancer'].includes(part));
}

function hostLine(host: ProposedHost, { hosts, createsCluster }: Proposal): string {
  const { name, address, comments } = host;
  const roles = rolesOf(host, hosts);
  const areNamesTelling = (['master', 'node'] as const).every((part) =>
    hosts.some(({ parts }) => parts.includes(part)),
  );
  const isForeign =
    roles.length === 0 && (!createsCluster || areNamesTelling || host.parts.includes('other'));
  if (createsCluster && !isForeign) return commented(`  - ${flow({ name, address })}`, comments);
  const question = isForeign
    ? ['master, node, etcd or balancer? If it is none of them, remove it with its commands']
    : [];
  return commented(`  - ${flow({ name, address, roles: isForeign ? [FILL_IN] : roles })}`, [
    ...comments,
    ...question,
  ]);
}

function commandLines({ run, hosts, with: passed, comments }: ProposedCommand): readonly string[] {
  const paths = passed?.length ? passed : undefined;
  const value = hosts === undefined && !paths ? run : { hosts, run, with: paths };
  if (typeof value !== 'string' && !run.includes('\n')) return [commented(`  - ${flow(value)}`, comments)];
  const [first = '', ...rest] = stringify([value], { lineWidth: 0 })
    .trimEnd()
    .replaceAll(/^(?=.)/gm, '  ')
    .split('\n');
  return rest.length === 0
    ? [commented(first, comments)]
    : [...(comments.length > 0 ? [commented(' ', comments)] : []), first, ...rest];
}

export function renderProposal(proposal: Proposal): string {
  const { source, os, hosts, hostGap, commands, notes } = proposal;
  const heading = `Proposed by holdfast init${source === undefined ? '' : ` from ${source}`}. docs/provision.md in the holdfast package explains it.`;
  return [
    ...[heading, ...notes].map((note) => commented('', [note]).trim()),
    os
      ? commented(`os: ${os.value}`, [`blank hosts, ${os.source}`])
      : '# os: debian:12 # for blank hosts; without this key, they have Kubernetes as a machine image would',
    ...networkLines(hosts),
    ...endpointLines(proposal),
    'hosts: # each name must be the one that its Kubernetes node gets',
    ...hosts.map((host) => hostLine(host, proposal)),
    ...(hostGap === undefined ? [] : [commented(`  - { name: ${FILL_IN}, address: ${FILL_IN} }`, [hostGap])]),
    'provision:',
    ...commands.flatMap(commandLines),
    '',
  ].join('\n');
}
