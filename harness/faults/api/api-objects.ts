// Helpers for the API objects that a fault creates with the credentials of a control-plane node, and deletes when it is undone.
import { type Description, hostsWithRole } from '../../domain/description.ts';
import { bracketIfIpv6, kubectlCommandOf, kubectlProgram, tlsServerNameOf } from '../../domain/facts.ts';
import { FAULT_LABEL, FAULT_OBJECT_KINDS } from '../../domain/fault-objects.ts';
import type { FaultCall } from '../fault.ts';

/** The timeout is long because kubectl takes seconds to start on a busy machine. */
const KUBECTL_TIMEOUT_S = 10;

type FaultObjectKind = keyof typeof FAULT_OBJECT_KINDS;

/** Returns the start of a kubectl command line, which is killed after `timeoutS`. */
export function kubectlWithTimeout(description: Description, timeoutS = KUBECTL_TIMEOUT_S): string {
  return `timeout ${timeoutS} ${kubectlCommandOf(description)}`;
}

/**
 * Includes the host, so that each target of a fault creates a separate object.
 * @param id the id of the fault
 */
function faultObjectName(id: string, host: string): string {
  return `holdfast-${id}-${host}`;
}

/** Returns `resource.version.group`, which makes kubectl use exactly that API version. */
function qualifiedResourceName(kind: FaultObjectKind): string {
  const { apiVersion, resource } = FAULT_OBJECT_KINDS[kind];
  const [group = '', version = ''] = apiVersion.split('/');
  return `${resource}.${version}.${group}`;
}

/** Returns a shell command that creates the object in the API, and adds the object's name and the fault label. */
export function createObjectScript(
  { topology, id }: Pick<FaultCall, 'topology' | 'id'>,
  host: string,
  { kind: of, ...content }: { readonly kind: FaultObjectKind } & Readonly<Record<string, unknown>>,
): string {
  const { apiVersion, kind } = FAULT_OBJECT_KINDS[of];
  const metadata = { name: faultObjectName(id, host), labels: { [FAULT_LABEL.name]: FAULT_LABEL.value } };
  const object = { apiVersion, kind, metadata, ...content };
  return `${kubectlWithTimeout(topology)} create -f - <<'OBJECT'\n${JSON.stringify(object)}\nOBJECT`;
}

/** Returns an idempotent shell script that deletes the object. The script fails until the object is gone, so that the undo is retried. */
export function deleteObjectScript(
  { topology, id }: { readonly topology: Description; readonly id: string },
  host: string,
  kind: FaultObjectKind,
): string {
  return throughAnyApiserver(
    topology,
    `${kubectlWithTimeout(topology)} delete ${qualifiedResourceName(kind)} ${faultObjectName(id, host)} --ignore-not-found`,
  );
}

/**
 * Returns a shell script that runs an idempotent kubectl command, and tries all apiservers if the command fails. The apiserver in the
 * kubeconfig may be cut off by another fault, or its host may have only just booted.
 */
export function throughAnyApiserver(topology: Description, command: string): string {
  const name = tlsServerNameOf(topology);
  const servers = hostsWithRole(topology, 'master').map(
    ({ address }) => `https://${bracketIfIpv6(address)}:${topology.cluster.apiPort}`,
  );
  return `ask_api() { ${command} "$@"; }
ask_api || {
  tried='' answered=''
  for server in ${servers.join(' ')}; do ask_api --server=$server${name ? ` --tls-server-name=${name}` : ''} & tried="$tried $!"; done
  for one in $tried; do ! wait $one || answered=yes; done
  [ -n "$answered" ]
}`;
}

/**
 * Returns the reason why the target cannot create and delete objects of this kind, or lacks one of the programs. Returns undefined if all
 * is well.
 */
export async function whyCannotManageObjects(
  { testbed, topology }: FaultCall,
  target: string,
  kind: FaultObjectKind,
  ...programs: readonly string[]
): Promise<string | undefined> {
  const isMaster = hostsWithRole(topology, 'master').some(({ name }) => name === target);
  if (!isMaster) return `${target} is not a control-plane node, and only these have the credentials`;
  const type = qualifiedResourceName(kind);
  const script = `for program in ${[kubectlProgram(topology), ...programs].join(' ')}; do
  command -v $program > /dev/null || { echo "it has no $program"; exit; }
done
${kubectlWithTimeout(topology)} get ${type} -o name > /dev/null 2>&1 || { echo "its kubeconfig cannot read ${type}"; exit; }
for verb in create delete; do
  [ "$(${kubectlWithTimeout(topology)} auth can-i $verb ${type} 2> /dev/null)" = yes ] || { echo "its kubeconfig may not $verb ${type}"; exit; }
done`;
  const { stdout } = await testbed
    .host(target)
    .run(['sh', '-c', script], { timeoutMs: 3_500 * KUBECTL_TIMEOUT_S });
  return stdout.trim() === '' ? undefined : `${target}: ${stdout.trim()}`;
}
