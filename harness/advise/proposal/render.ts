// Writes a proposed topology as YAML, with comments that say where each value comes from.
import { stringify } from 'yaml';
import { FILL_IN } from '../../config/open-values.ts';
import type { EndpointEvidence, Evidence } from './endpoint.ts';
import type { ProposedHost } from './hosts.ts';

export interface ProposedCommand {
  readonly run: string;
  readonly hosts?: string;
  readonly with?: readonly string[];
  readonly comments: readonly string[];
}

export interface Proposal {
  /** The inventory or Vagrantfile, if the repository has one. */
  readonly source: string | undefined;
  readonly hosts: readonly ProposedHost[];
  /** The reasons why hosts may be missing. */
  readonly hostGaps: readonly string[];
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
  return comments.length === 0 ? line : `${line} # ${comments.join('; ').replaceAll(/[\r\n]/g, ' ')}`;
}

/** Returns the only value, or else the marker. */
function choose(found: readonly Evidence[], missing: string): readonly [value: string, comment: string] {
  const [first, second] = found;
  if (!first) return [FILL_IN, missing];
  if (!second) return [first.value, `from ${first.source}`];
  return [FILL_IN, `found ${found.map(({ value, source }) => `${value} (${source})`).join(', ')}`];
}

function endpointLines({ endpoint, hosts }: Proposal): readonly string[] {
  const [vip, origin] = choose(
    endpoint.addresses,
    'the address at which clients reach the API; 127.0.0.1 for a balancer on each node',
  );
  const [device, deviceOrigin] = choose(endpoint.interfaces, '');
  const ownNames = endpoint.names.filter(({ value }) => hosts.every(({ name }) => name !== value));
  const names = [
    ...ownNames.map(({ value, source }) =>
      commented(`  ${value}: ${vip}`, [`the VIP's name, from ${source}`]),
    ),
    ...hosts.flatMap(({ dnsName, address }) =>
      dnsName === undefined || ownNames.some(({ value }) => value === dnsName)
        ? []
        : commented(`  ${dnsName}: ${address}`, ['ansible_host']),
    ),
  ];
  return [
    commented(`vip: ${endpoint.isKubeVip ? flow({ by: 'kube-vip', address: vip }) : vip}`, [origin]),
    ...(endpoint.interfaces.length === 0 || device === 'eth0'
      ? []
      : [commented(`interface: ${device}`, [deviceOrigin])]),
    ...(names.length > 0 ? ['names:', ...new Set(names)] : []),
  ];
}

function commandLines({ run, hosts, with: paths, comments }: ProposedCommand): readonly string[] {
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
  const { source, hosts, hostGaps, commands, notes } = proposal;
  return [
    commented('', [
      `Proposed by holdfast init${source === undefined ? '' : ` from ${source}`}. docs/provision.md in the holdfast package explains it.`,
    ]).trim(),
    ...notes.map((note) => commented('', [note]).trim()),
    '# os: debian:12 # for blank hosts; without this key, they have Kubernetes as a machine image would',
    ...endpointLines(proposal),
    'hosts: # each name must be the one that its Kubernetes node gets',
    ...hosts.map(({ name, address, roles, comments }) =>
      commented(`  - ${flow({ name, address, roles: roles.length > 0 ? roles : [FILL_IN] })}`, comments),
    ),
    ...hostGaps.map((gap) =>
      commented(`  - { name: ${FILL_IN}, address: ${FILL_IN}, roles: [master, etcd] }`, [gap]),
    ),
    'provision:',
    ...commands.flatMap(commandLines),
    '',
  ].join('\n');
}
