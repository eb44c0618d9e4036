// Collects the shell scripts that holdfast generates, by running its functions on hosts that answer nothing.
import { STACKED } from '../../fixtures/runs/found-topology.ts';
import type { Cluster } from '../../../harness/cluster/cluster.ts';
import { readHostCertificates } from '../../../harness/cluster/inspection/certificates.ts';
import { readEtcdStatus } from '../../../harness/cluster/inspection/etcd-status.ts';
import { compareEtcdMembers } from '../../../harness/cluster/state/etcd-hashes.ts';
import { readHostStates } from '../../../harness/cluster/state/host-state.ts';
import { readLinkAddresses } from '../../../harness/cluster/state/link-addresses.ts';
import { readProgramLogs } from '../../../harness/cluster/state/program-logs.ts';
import { surveyHost } from '../../../harness/cluster/survey/host-survey.ts';
import { loadTopology } from '../../../harness/config/read-topology.ts';
import { faultByName } from '../../../harness/faults/index.ts';
import { resolveFaultParams } from '../../../harness/faults/parameters.ts';
import { undoAllFaultsOn } from '../../../harness/faults/undo/on-host.ts';
import { UNDO_SELF_TEST_SCRIPT } from '../../../harness/faults/undo/undo-script.ts';
import { reproducePreflightErrors } from '../../../harness/lab/build/preflight.ts';
import { MOUNT_VAR_SCRIPT } from '../../../harness/lab/providers/containers/var-disk.ts';
import { renewCertificates } from '../../../harness/maintenance/renew-certificates.ts';
import { replaceNode } from '../../../harness/maintenance/replace-node.ts';
import { restoreEtcd, saveEtcd } from '../../../harness/maintenance/restore-etcd.ts';
import { upgradeKubelet, upgradePods } from '../../../harness/maintenance/upgrade.ts';
import { hostsWithRole } from '../../../harness/domain/description.ts';
import { SUBJECTS } from '../../night/undo/subjects.ts';
import type { FakeCommand } from './fake-host.ts';
import { fakeLab, type FakeLab } from './fake-lab.ts';

/** Each with the first line that names its shell. */
export async function generatedScripts(): Promise<readonly string[]> {
  const scripts = new Set([UNDO_SELF_TEST_SCRIPT, MOUNT_VAR_SCRIPT].map((script) => `#!/bin/sh\n${script}`));
  for (const topology of [loadTopology('reference').topology, STACKED]) {
    const lab = fakeLab(topology);
    const hosts = [...lab.hosts, lab.observer];
    for (const host of hosts) host.when('', {});
    // Most of these fail for lack of an answer, or wait for one, after they have sent their script.
    const work = Promise.allSettled([...ofFaults(lab), ...ofCluster(lab)].map(async (send) => send()));
    await Promise.race([work, new Promise((resolve) => setImmediate(resolve))]);
    for (const { commands, files } of hosts) {
      for (const script of commands.flatMap(scriptOf)) scripts.add(script);
      for (const { content } of files.values())
        if (/^#!\S*sh\b/.test(String(content))) scripts.add(String(content));
    }
  }
  return [...scripts];
}

function ofFaults(lab: FakeLab): readonly (() => unknown)[] {
  const { topology } = lab.descriptor;
  return SUBJECTS.flatMap(({ fault: name, target, params: given }, index) => {
    const fault = faultByName(name);
    const hosts = hostsWithRole(topology, /^(etcd|node)/.test(target) ? 'etcd' : 'master').map(
      (one) => one.name,
    );
    const targets = target === 'masters' ? hosts : hosts.slice(0, 1);
    const call = {
      testbed: lab,
      topology,
      id: `${name}-${index}`,
      targets,
      params: resolveFaultParams(fault, given),
      limitMs: 1,
    };
    return [
      () => fault.unavailable?.(call),
      () => fault.inject(call),
      () => fault.evidence(call),
      () => fault.heal(call),
    ];
  });
}

function ofCluster(lab: FakeLab): readonly (() => unknown)[] {
  const { topology } = lab.descriptor;
  const masters = hostsWithRole(topology, 'master').map(({ name }) => lab.host(name));
  const [host = lab.observer] = masters;
  const request = (): Promise<object> => Promise.resolve({ status: 200, body: '{}' });
  const cluster = { testbed: lab, topology, masters, request } as unknown as Cluster;
  const steps = [renewCertificates, replaceNode, upgradePods, upgradeKubelet];
  return [
    () => readHostStates(lab),
    () => surveyHost(host),
    () => readHostCertificates(host),
    () => readEtcdStatus(lab),
    () => compareEtcdMembers(lab),
    () => readLinkAddresses([host]),
    () => readProgramLogs(host, topology, { from: 60, to: 0 }),
    () => reproducePreflightErrors(host),
    () => undoAllFaultsOn(host),
    () => saveEtcd(cluster),
    () => restoreEtcd(cluster, { revision: 2, members: [] }).begin(),
    ...steps.map((step) => () => step(cluster, host.name).begin()),
    ...steps.map((step) => () => step(cluster, host.name).obstacles?.()),
  ];
}

/** Of `sh -euc <script>`, or `sh -s` with the script as its input. */
function scriptOf({ argv: [shell = '', ...words], stdin }: FakeCommand): readonly string[] {
  if (shell !== 'sh' && shell !== 'bash') return [];
  const script = words[words.findIndex((word) => /^-\w*c$/.test(word)) + 1] ?? '';
  const endsAtErrors = words.some((word) => /^-\w*e/.test(word));
  return [`#!/bin/${shell}${endsAtErrors ? ' -e' : ''}\n${words.includes('-s') ? stdin : script}`];
}
