// Turns the timeouts in the state of a control plane into gaps. The safety rules count a slow part as broken, which is the cautious choice
// before a fault. The rules of lint must not, because a timeout proves no defect.
import {
  type ClusterState,
  type Health,
  isBroken,
  isUnread,
  type Snapshot,
  type SnapshotSection,
  valueIfRead,
} from '../../domain/snapshot.ts';
import type { InspectionCoverage } from '../inspection/coverage.ts';

/** A part stays broken if other evidence shows that its host is down: no command can be run there, and it is no Ready node. */
export function withTimeoutsAsGaps(
  { etcd, apiservers, holders }: ClusterState,
  { unreachable = [], nodes }: Pick<Snapshot, 'unreachable' | 'nodes'>,
  coverage: InspectionCoverage,
): ClusterState {
  const isDown = (host = ''): boolean =>
    unreachable.includes(host) && !valueIfRead(nodes)?.some(({ name, isReady }) => name === host && isReady);
  const convert = <Part extends { readonly host?: string; readonly health: Health }>(
    section: keyof ClusterState,
    parts: SnapshotSection<readonly Part[]>,
    nameOf: (part: Part) => string,
  ): SnapshotSection<readonly Part[]> =>
    isUnread(parts)
      ? parts
      : parts.map((part) => {
          const { host, health } = part;
          if (!isBroken(health) || health.cause !== 'timeout' || isDown(host)) return part;
          return {
            ...part,
            health: coverage.of(section, host).failed(`${nameOf(part)}: its health check timed out`),
          };
        });
  return {
    etcd: convert('etcd', etcd, ({ name }) => `the etcd member ${name}`),
    apiservers: convert('apiservers', apiservers, ({ host }) => `the apiserver on ${host}`),
    holders: convert('holders', holders, ({ host }) => `the load balancer on ${host}`),
  };
}
