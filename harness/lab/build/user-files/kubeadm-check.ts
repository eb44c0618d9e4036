// Asks kubeadm about the documents that a host will get. Like kubeadm init and join, the check only warns about unknown fields.
import { type KubeadmDocument, userKubeadmDocuments } from '../../../config/lab-files/kubeadm-documents.ts';
import { valueAtPath } from '../../../config/located-yaml.ts';
import type { BuildRemark } from '../../../domain/build-remarks.ts';
import { type HostPlan, kubernetesNodeHosts } from '../../../domain/description.ts';
import { ANY_EXIT_CODE, type Host } from '../../../hosts/host.ts';
import { type ClusterCreationContext, firstMasterPlan } from '../context.ts';
import { initConfiguration, joinConfiguration } from '../kubeadm.ts';
import type { CheckResult } from './program-checks.ts';

const PLACEHOLDER_CA_HASH = `sha256:${'0'.repeat(64)}`;
const SAVE_STDIN_COMMAND = 'umask 077; cat > /run/kubeadm-check.yaml';
/** This command reads the file in the same way as kubeadm init. `config validate` is stricter, and stops at its first complaint. */
const CHECK_INIT_SCRIPT = `${SAVE_STDIN_COMMAND}; kubeadm config images list --config /run/kubeadm-check.yaml`;
/** No other command reads a JoinConfiguration without joining. kubeadm has it since v1.26. */
const CHECK_JOIN_SCRIPT = `${SAVE_STDIN_COMMAND}
if kubeadm config --help | grep -q '^ *validate'; then kubeadm config validate --config /run/kubeadm-check.yaml; fi`;

const WARNING_PREFIX_PATTERN = /^W\d{4} [^\]]*\] /;
const UNKNOWN_FIELD_PATTERN = /unknown field \\?"([^"\\]+)/g;

export async function checkKubeadm(
  { topology, profile, secrets, signal }: ClusterCreationContext,
  host: Host,
  plan: HostPlan,
): Promise<readonly CheckResult[]> {
  const documents = userKubeadmDocuments(topology);
  // The documents of a finished cluster come from kubeadm itself.
  if (topology.provision?.outcome?.hasLeftCluster) return [];
  if (documents.length === 0 || !kubernetesNodeHosts(topology).includes(plan)) return [];
  const [script, stdin] =
    plan === firstMasterPlan(topology)
      ? [CHECK_INIT_SCRIPT, initConfiguration(topology, plan, profile, secrets)]
      : [CHECK_JOIN_SCRIPT, joinConfiguration(topology, plan, profile, secrets, PLACEHOLDER_CA_HASH)];
  const options = { stdin, signal, acceptExitCodes: ANY_EXIT_CODE };
  const { exitCode, stderr } = await host.run(['sh', '-c', script], options);
  const lines = stderr.split('\n').filter((line) => !/^$|^To see the stack trace/.test(line));
  const isWarning = (line: string): boolean =>
    WARNING_PREFIX_PATTERN.test(line) || line.search(UNKNOWN_FIELD_PATTERN) >= 0;
  const errors = lines.filter((line) => !isWarning(line));
  if (exitCode !== 0 && (errors.length > 0 || lines.length === 0)) {
    const what = `kubeadm rejects ${[...new Set(documents.map(({ file }) => file))].join(', ')}`;
    const words = errors.join('\n') || `exit code ${exitCode}`;
    return [{ rejections: [{ host: host.name, what, words }], remarks: [] }];
  }
  const warnings = lines.filter(isWarning).map((line) => line.replace(WARNING_PREFIX_PATTERN, ''));
  return [{ rejections: [], remarks: warnings.flatMap((text) => remarksOfWarning(text, documents)) }];
}

/** A warning about a kind that only holdfast has written is left out. */
function remarksOfWarning(text: string, all: readonly KubeadmDocument[]): readonly BuildRemark[] {
  const [kind] = /\b[A-Z]\w+Configuration\b/.exec(text) ?? [];
  const documents = all.filter((one) => kind === undefined || one.kind === kind);
  const [last] = documents.slice(-1);
  if (!last) return [];
  const fields = [...text.matchAll(UNKNOWN_FIELD_PATTERN)].map(([, field = '']) => field);
  if (fields.length === 0) return [{ kind: 'warning', program: 'kubeadm', where: last.file, text }];
  return fields.map((field) => {
    const path = field.split(/[.[\]]+/).map((key) => (/^\d+$/.test(key) ? Number(key) : key));
    const found = documents.findLast(({ yaml }) => valueAtPath(yaml.value, path) !== undefined);
    return {
      kind: 'ignored',
      program: 'kubeadm',
      where: found ? `${found.file}:${found.yaml.lineOf(path)}` : last.file,
      text: `unknown field "${field}" in the ${last.kind}`,
    };
  });
}
