// The shell scripts with which an etcd member that has lost its data becomes a member again.
import { type Description, type HostPlan, hostsWithRole } from '../../domain/description.ts';
import { etcdEndpoint, etcdTlsFlags } from '../../domain/etcd-shell.ts';
import { ETCD_PEER_PORT } from '../../domain/ports.ts';
import { toleratedFailures } from '../../domain/quorum.ts';

/** How long one attempt of the undo waits for etcd to have quorum. A timer retries a failed undo. */
const QUORUM_TIMEOUT_S = 15;
/** How long one attempt of the undo lets a new member fetch its data. */
const CATCH_UP_TIMEOUT_S = 20;
/** While a new member fetches its data, it listens on a port that the apiserver of its host does not use. */
const CATCH_UP_PORT = 23_790;

/**
 * Returns a shell script that copies etcd and etcdctl out of the member's container, unless the host has them. kubeadm installs neither on
 * the host. The script fails if one of them does not run there, so that no data is deleted that could not be replaced.
 */
export function keepProgramsScript(folder: string, pid: string): string {
  return `mkdir -p ${folder}
for name in etcd etcdctl; do
  command -v $name > /dev/null && continue
  for path in /proc/${pid}/root/usr/bin/$name /proc/${pid}/root/usr/local/bin/$name; do
    [ ! -x "$path" ] || { cp "$path" ${folder}/$name; sync ${folder}/$name ${folder}; break; }
  done
  ${folder}/$name --help > /dev/null 2>&1 ||
    { echo "no $name that runs on this host, without which the member could not be replaced" >&2; exit 1; }
done`;
}

/**
 * Returns a shell script that removes the etcd member and adds it again. A retry does not remove the new member, because only members
 * listed as "started" are removed. The script is empty if the other members have no quorum.
 */
export function replaceMemberScript(topology: Description, plan: HostPlan): string {
  if (toleratedFailures(hostsWithRole(topology, 'etcd').length) === 0) return '';
  const others = hostsWithRole(topology, 'etcd').filter(({ name }) => name !== plan.name);
  const etcdctl = etcdctlCommand(topology, others.map((other) => etcdEndpoint(topology, other)).join(','));
  const peer = peerUrl(topology, plan);
  return `for second in $(seq ${QUORUM_TIMEOUT_S}); do ${etcdctl} get holdfast > /dev/null 2>&1 && break || sleep 1; done
members=$(${etcdctl} member list) || exit 1
old=$(echo "$members" | awk -F', ' '$2 == "started" && $4 == "${peer}" { print $1 }')
[ -z "$old" ] || ${etcdctl} member remove $old
${etcdctl} member list | grep -q ' ${peer},' || ${etcdctl} member add ${plan.etcdName ?? plan.name} --peer-urls=${peer}`;
}

/**
 * Returns a shell script that runs the host's own etcd program until the member has its data. The static pod cannot do that: kubeadm's
 * manifest lists only the members that existed when the host joined, and on the first host it would found a new cluster. etcd ignores those
 * flags once it has data, so the manifest can stay unchanged.
 * @param flagsFile a file with the arguments of the static pod's etcd, one on each line
 */
export function catchUpScript(topology: Description, plan: HostPlan, flagsFile: string): string {
  const url = `${urlScheme(topology)}://127.0.0.1:${CATCH_UP_PORT}`;
  // etcd matches the members by their peer URLs, so only the new member's own name matters.
  const members = hostsWithRole(topology, 'etcd').map((one) => `${one.name}=${peerUrl(topology, one)}`);
  return `set --
while read -r flag; do set -- "$@" "$flag"; done < ${flagsFile}
name=$(sed -n 's/^--name=//p' ${flagsFile})
members=$(echo ${members.join(',')} | sed "s|[^,]*=${peerUrl(topology, plan)}|\${name:-default}=${peerUrl(topology, plan)}|")
timeout ${CATCH_UP_TIMEOUT_S} etcd "$@" --initial-cluster="$members" --initial-cluster-state=existing --listen-client-urls=${url} > ${flagsFile}.log 2>&1 9<&- &
member=$!
until ${etcdctlCommand(topology, url)} get holdfast > /dev/null 2>&1; do
  kill -0 $member 2> /dev/null || { tail -n 3 ${flagsFile}.log >&2; exit 1; }
  sleep 0.5
done
kill $member
wait $member || true`;
}

function etcdctlCommand(topology: Description, endpoints: string): string {
  return `env ETCDCTL_API=3 etcdctl ${etcdTlsFlags(topology)}--endpoints=${endpoints} --dial-timeout=2s --command-timeout=3s`;
}

function peerUrl(topology: Description, { address }: HostPlan): string {
  return `${urlScheme(topology)}://${address}:${ETCD_PEER_PORT}`;
}

function urlScheme({ cluster }: Description): string {
  return cluster.etcd.tls ? 'https' : 'http';
}
