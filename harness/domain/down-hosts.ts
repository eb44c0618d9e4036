// Which hosts of a snapshot are down as a whole.
import { type Health, ifRead, isBroken, type Snapshot } from './snapshot.ts';

/**
 * Those on which something is seen to have failed, and nothing to work. That no command can be run on a host is not enough, and neither is
 * a node that is not Ready while its apiserver is.
 */
export function downHosts({ nodes, apiservers, etcd, unreachable, access }: Snapshot): readonly string[] {
  const notReady = (ifRead(nodes) ?? []).flatMap(({ name, isReady }) => (isReady ? [] : name));
  const suspects = access === 'hosts' ? (unreachable ?? []) : notReady;
  return suspects.filter((suspect) => {
    const parts = [...(ifRead(apiservers) ?? []), ...(ifRead(etcd) ?? [])]
      .filter(({ host }) => host === suspect)
      .map(({ health }): Health => health);
    if (parts.length === 0) return notReady.includes(suspect);
    return parts.some(isBroken) && !parts.includes('healthy');
  });
}
