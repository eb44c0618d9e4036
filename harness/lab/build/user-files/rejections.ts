// Lets each program check the user's files, and reports a rejection as bad input, in the words of that program.
import { userFilesOn, userStaticPodOf, userStaticPods } from '../../../config/lab-files/host-files.ts';
import { CONFIG_PATH_BY_PROGRAM } from '../../../config/lab-files/programs.ts';
import { type HostPlan, kubernetesNodeHosts, vipCandidateHosts } from '../../../domain/description.ts';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import { ANY_EXIT_CODE, type Host } from '../../../hosts/host.ts';
import { EnvironmentError, UsageError } from '../../../util/errors.ts';
import { createSecretMasker } from '../../../util/secrets.ts';
import { describeOlderProgram } from '../../images/newer-programs.ts';
import { chosenVersion, isOlderThanWanted } from '../../images/profiles/host-programs.ts';
import { howToSupply } from '../../images/release/program-archives.ts';
import { engineArchitecture } from '../../providers/engine/architecture.ts';
import { type ClusterCreationContext, firstMasterPlan, runOnEachHost } from '../context.ts';
import { ProgramCrashError, runWithCrashMonitor } from '../crash-monitor.ts';
import { initConfiguration, joinConfiguration } from '../kubeadm.ts';

const MAX_LINES_QUOTED = 12;
const PLACEHOLDER_CA_HASH = `sha256:${'0'.repeat(64)}`;
/** The apiserver and kubelet are monitored in every lab. */
const OTHER_CLUSTER_CONTAINERS = ['kube-controller-manager', 'kube-scheduler', 'etcd', 'kube-proxy'];

const CHECK_COMMANDS = {
  keepalived: 'keepalived --config-test',
  haproxy: `haproxy -c -f ${CONFIG_PATH_BY_PROGRAM.haproxy}`,
  nginx: 'nginx -t',
} as const;

/** keepalived's test also fails for these warnings, although keepalived then runs as its file says. */
const KEEPALIVED_WARNING_PATTERN =
  /^$|WARNING(?!.*interface)|NOTICE|Truncating auth_pass|SECURITY VIOLATION - .* script_security not enabled|Unsafe permissions found for script '[^']*'\.$|nopreempt will not work|is deprecated|setting default/i;

/** kubeadm has `config validate` since v1.26. Older releases read the file for `config images list`. */
const CHECK_KUBEADM_SCRIPT = `cat > /run/kubeadm-check.yaml
if kubeadm config --help | grep -q '^ *validate'; then kubeadm config validate --config /run/kubeadm-check.yaml
elif grep -q '^kind: InitConfiguration' /run/kubeadm-check.yaml; then kubeadm config images list --config /run/kubeadm-check.yaml; fi`;

/** @throws UsageError if a program rejects its file */
export async function checkUserFiles(context: ClusterCreationContext): Promise<void> {
  // The hosts usually have the same mistake, so the error is always that of the first host.
  const errors = new Map<HostPlan, UsageError | undefined>();
  await runOnEachHost(context, context.topology.hosts, async (host, plan) => {
    errors.set(plan, (await checkPrograms(context, host, plan)) ?? (await checkKubeadm(context, host, plan)));
  });
  const error = context.topology.hosts.map((plan) => errors.get(plan)).find(Boolean);
  if (error) throw error;
}

/** A program in a static pod is not checked here, because its image may have another version. */
async function checkPrograms(
  { topology, signal }: ClusterCreationContext,
  host: Host,
  plan: HostPlan,
): Promise<UsageError | undefined> {
  const files = userFilesOn(topology, host.name);
  for (const program of ['haproxy', 'nginx', 'keepalived'] as const) {
    const file = files[CONFIG_PATH_BY_PROGRAM[program]];
    if (!file || userStaticPodOf(topology, host.name, program)) continue;
    if (program === 'keepalived' && !vipCandidateHosts(topology).includes(plan)) continue;
    const argv = ['sh', '-c', `${CHECK_COMMANDS[program]} 2>&1`];
    const { exitCode, stdout } = await host.run(argv, { signal, acceptExitCodes: ANY_EXIT_CODE });
    const lines = stdout
      .split('\n')
      .filter((line) => !line.startsWith('[NOTICE]'))
      .filter((line) => program !== 'keepalived' || !KEEPALIVED_WARNING_PATTERN.test(line));
    if (exitCode !== 0 && lines.length > 0)
      return rejectionError(topology, host.name, `${program} rejects ${file.source}`, lines.join('\n'));
  }
  return undefined;
}

async function checkKubeadm(
  context: ClusterCreationContext,
  host: Host,
  plan: HostPlan,
): Promise<UsageError | undefined> {
  const { topology, profile, secrets, signal } = context;
  const sources = (topology.userFiles?.kubeadm ?? []).map(({ source }) => source);
  if (sources.length === 0 || !kubernetesNodeHosts(topology).includes(plan)) return undefined;
  const stdin =
    plan === firstMasterPlan(topology)
      ? initConfiguration(topology, plan, profile, secrets)
      : joinConfiguration(topology, plan, profile, secrets, PLACEHOLDER_CA_HASH);
  const options = { stdin, signal, acceptExitCodes: ANY_EXIT_CODE };
  const { exitCode, stderr } = await host.run(['sh', '-c', CHECK_KUBEADM_SCRIPT], options);
  const words = stderr.replace(/^To see the stack trace.*/m, '');
  return exitCode === 0
    ? undefined
    : rejectionError(topology, host.name, `kubeadm rejects ${sources.join(', ')}`, words);
}

/** Returns the error with the program's words, in which each path on the host is replaced by the path in the user's repository. */
export function rejectionError(
  topology: DescribedTopology,
  host: string,
  what: string,
  words: string,
): UsageError {
  const files = userFilesOn(topology, host);
  const located = words.replaceAll(/\/[\w./+-]*\w/g, (path) =>
    Object.hasOwn(files, path) ? (files[path]?.source ?? path) : path,
  );
  const quoted = [...new Set(createSecretMasker()(located).trim().split('\n'))].slice(0, MAX_LINES_QUOTED);
  return new UsageError(`${host}: ${what}:\n${quoted.map((line) => `  ${line}`).join('\n')}`, {
    hint: 'correct the file; docs/your-files.md says what a host of a lab has',
  });
}

/** Returns the end of a program's log, whether it runs as a unit or in a static pod. */
export async function lastWordsOf(host: Host, program: string, signal: AbortSignal): Promise<string> {
  const script = `{ journalctl --unit "$1" --output cat --no-pager --quiet | grep -v "^$1.service: \\|^Failed to start\\|^Start\\|^Stopped"
cat /var/log/containers/*_"$1"-*.log | cut -d ' ' -f 4-; } 2> /dev/null | awk '!seen[$0]++' | tail -n ${MAX_LINES_QUOTED}`;
  const { stdout } = await host.run(['sh', '-c', script, 'sh', program], {
    signal,
    acceptExitCodes: ANY_EXIT_CODE,
  });
  return createSecretMasker()(stdout.trim());
}

const UNKNOWN_ETCD_SETTING_PATTERN = /flag provided but not defined: .*|invalid value .* for flag .*/;

/** Returns the error for a flag that etcd has refused. The user's file is blamed only if the lab has the version of etcd that it is for. */
export async function findRefusedEtcdFlag(
  { topology, profile, signal }: Pick<ClusterCreationContext, 'topology' | 'profile' | 'signal'>,
  host: Host,
): Promise<Error | undefined> {
  const script = `{ journalctl --unit etcd --output cat --no-pager --quiet; cat /var/log/containers/*_etcd-*.log; } 2> /dev/null | grep -m 1 -E "$1"`;
  const argv = ['sh', '-c', script, 'sh', UNKNOWN_ETCD_SETTING_PATTERN.source];
  const { stdout } = await host.run(argv, { signal, acceptExitCodes: ANY_EXIT_CODE });
  const [words] = UNKNOWN_ETCD_SETTING_PATTERN.exec(createSecretMasker()(stdout)) ?? [];
  if (words === undefined) return undefined;
  const { etcd } = profile.programs;
  const version = chosenVersion('etcd', etcd);
  if (!isOlderThanWanted('etcd', etcd))
    return rejectionError(topology, host.name, `etcd ${version} does not start with your files`, words);
  return new EnvironmentError(
    `${host.name}: ${describeOlderProgram(profile, 'etcd')}, and it does not start: ${words}`,
    {
      hint: howToSupply([
        { program: 'etcd', version: etcd.wanted, architecture: await engineArchitecture() },
      ]),
    },
  );
}

/**
 * Runs `work`, and ends it early if a program on the host keeps crashing.
 * @throws UsageError if that happens with the user's files
 */
export async function runWatchingPrograms<T>(
  { topology, profile, signal }: ClusterCreationContext,
  host: Host,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const { userFiles } = topology;
  if (!userFiles) return runWithCrashMonitor(host, signal, work);
  const pods = userStaticPods(topology, host.name);
  const containers = [
    ...OTHER_CLUSTER_CONTAINERS,
    ...pods.flatMap((pod) => pod.containers.map(({ name }) => name)),
  ];
  try {
    return await runWithCrashMonitor(host, signal, work, [...new Set(containers)]);
  } catch (thrown) {
    if (!(thrown instanceof ProgramCrashError)) throw thrown;
    // An apiserver without etcd crashes too, and may be noticed first.
    const refusal = await findRefusedEtcdFlag({ topology, profile, signal }, host);
    if (refusal) throw refusal;
    const { program, reason } = thrown;
    const pod = pods.find((one) => one.containers.some(({ name }) => name === program));
    const sources = pod?.file ?? (userFiles.kubeadm.map(({ source }) => source).join(', ') || 'your files');
    throw rejectionError(topology, host.name, `${program} does not start with ${sources}`, reason);
  }
}
