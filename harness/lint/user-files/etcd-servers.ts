// Finds apiservers that the user's files tie to the etcd member of another host, before a lab exists.
import { hostsWithRole } from '../../domain/description.ts';
import type { LintFinding } from '../../domain/finding.ts';
import type { Topology } from '../../domain/topology/topology.ts';

export function lintNamedEtcdServers(topology: Topology): readonly LintFinding[] {
  if (hostsWithRole(topology, 'etcd').length < 2) return [];
  return Object.entries(topology.etcdServersByHost ?? {}).flatMap(([host, [member, ...others]]) =>
    member === undefined || others.length > 0 || member === host
      ? []
      : {
          id: 'pinned-to-one-member',
          severity: 'weakness',
          where: host,
          what: `the apiserver on ${host} depends on the etcd member on ${member} alone`,
          consequence: `if ${member} is lost, the apiserver on ${host} fails too`,
          remedy: 'list all members in etcd-servers, or remove that flag',
        },
  );
}
