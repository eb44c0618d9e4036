// Finds the hosts in a snapshot that are completely down.
import { type Health, valueIfRead, isBroken, type Snapshot } from './snapshot.ts';

/**
 * A host counts as down if one of its parts has failed and none is healthy. An unreachable host is not down for that reason alone, and
 * neither is a NotReady node whose apiserver is healthy.
 */
export function downHosts({ nodes, apiservers, etcd, unreachable, access }: Snapshot): readonly string[] {
  const notReady = (valueIfRead(nodes) ?? []).flatMap(({ name, isReady }) => (isReady ? [] : name));
  const suspects = access === 'hosts' ? (unreachable ?? []) : notReady;
  return suspects.filter((suspect) => {
    const parts = [...(valueIfRead(apiservers) ?? []), ...(valueIfRead(etcd) ?? [])]
      .filter(({ host }) => host === suspect)
      .map(({ health }): Health => health);
    if (parts.length === 0) return notReady.includes(suspect);
    return parts.some(isBroken) && !parts.includes('healthy');
  });
}
