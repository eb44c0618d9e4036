// Renews the certificates of a control-plane node with kubeadm, and restarts the programs that use them.
//
// kubeadm's documentation restarts the programs by moving their manifests away for 20 s. holdfast stops their processes instead, so that an
// interruption never leaves a node without its manifests.
import type { Cluster } from '../cluster/cluster.ts';
import { restartStaticPodsScript, staticPodPidsScript } from '../config/static-pods.ts';
import type { Host } from '../hosts/host.ts';
import { CONTROL_PLANE_PROGRAMS } from '../domain/control-plane-pods.ts';
import type { ProcessName } from '../domain/description.ts';
import type { Evidence } from '../record/events.ts';
import { describeApiResponse } from '../kube/calls.ts';
import { releaseFactsOf } from '../domain/facts.ts';
import type { MaintenanceKind } from '../domain/fault-kinds.ts';
import { waitFor } from '../util/wait.ts';
import { checkCaKeysScript, checkProgramsScript, findObstaclesOnHost } from './obstacles.ts';
import {
  apiClientForHost,
  type MaintenanceOperation,
  restartEffect,
  stackedEtcdPrograms,
} from './operation.ts';

/** The timeout is long because, if the API is down, kubeadm first waits for its configuration from the API. */
const RENEW_TIMEOUT_MS = 150_000;
/** The timeout allows for kubelet's back-off before it restarts a pod. */
const RECOVERY_TIMEOUT_MS = 120_000;

const PRINT_STORED_SERIAL = 'openssl x509 -noout -serial -in /etc/kubernetes/pki/apiserver.crt';
/**
 * This script prints the serial numbers of two apiserver certificates: the certificate on the disk, and the certificate that clients get.
 * $1 is the apiserver's address.
 */
const PRINT_SERIALS_SCRIPT = `${PRINT_STORED_SERIAL}
openssl s_client -connect "$1" < /dev/null 2> /dev/null | openssl x509 -noout -serial`;

export function renewCertificates(cluster: Cluster, name: string): MaintenanceOperation {
  const { testbed, topology } = cluster;
  const host = testbed.host(name);
  const address = `${host.address}:${topology.cluster.apiPort}`;
  // These programs read their certificates only when they start.
  const programs = [...CONTROL_PLANE_PROGRAMS, ...stackedEtcdPrograms(topology, name)];
  let oldSerial = '';
  let pids: readonly string[] = [];
  return {
    kind: 'renew-certificates' satisfies MaintenanceKind,
    host: name,
    effect: restartEffect(name, programs),
    changes: [],
    // The checks do not use the API, which is down if the certificates have expired.
    obstacles: () =>
      findObstaclesOnHost(
        host,
        `${checkProgramsScript('kubeadm', 'openssl', 'pgrep')}
${checkCaKeysScript(topology, name)}
! command -v kubeadm > /dev/null || kubeadm certs renew all --help > /dev/null || echo "has a kubeadm without the command certs renew"`,
      ),
    begin: async () => {
      oldSerial = (await host.run(PRINT_STORED_SERIAL.split(' '), { timeoutMs: 10_000 })).stdout.trim();
      await host.run(['kubeadm', 'certs', 'renew', 'all'], { timeoutMs: RENEW_TIMEOUT_MS });
      pids = await readStaticPodPids(host, programs);
      const fromNs = process.hrtime.bigint();
      await host.run(['sh', '-c', restartStaticPodsScript(programs)], { timeoutMs: 10_000 });
      return { fromNs, toNs: process.hrtime.bigint() };
    },
    finish: async () => {
      const served = await waitForNewCertificate(host, address, oldSerial);
      await waitForApiserverReady(cluster, name);
      // The restart is verified by process ids, because the apiserver serves a new certificate even without a restart.
      const survivorCount = (await readStaticPodPids(host, programs)).filter((pid) =>
        pids.includes(pid),
      ).length;
      const detail = `${pids.length - survivorCount} of ${pids.length} processes of ${programs.join(', ')} have ended`;
      return [
        served,
        { witness: `kernel of ${name}`, holds: pids.length > 0 && survivorCount === 0, detail },
      ];
    },
  };
}

/**
 * Waits until the host's apiserver is ready. The request uses holdfast's credentials, because the apiserver may refuse anonymous requests.
 */
async function waitForApiserverReady(cluster: Cluster, name: string): Promise<void> {
  const limit = { timeoutMs: RECOVERY_TIMEOUT_MS, intervalMs: 500 };
  await waitFor(`the apiserver on ${name} to be ready`, limit, async () => {
    const answer = await apiClientForHost(cluster, name).request(
      'GET',
      releaseFactsOf(cluster.topology).readyPath,
    );
    return answer.status === 200 ? { done: undefined } : { missing: describeApiResponse(answer) };
  });
}

async function readStaticPodPids(host: Host, programs: readonly ProcessName[]): Promise<readonly string[]> {
  const script = programs.map((one) => `{ ${staticPodPidsScript(one)}; } || true`).join('\n');
  return (await host.run(['sh', '-c', script], { timeoutMs: 10_000 })).stdout.split('\n').filter(Boolean);
}

async function waitForNewCertificate(host: Host, address: string, oldSerial: string): Promise<Evidence> {
  const limit = { timeoutMs: RECOVERY_TIMEOUT_MS, intervalMs: 500 };
  const served = await waitFor(`the new certificate of ${host.name}`, limit, async () => {
    const { stored, served } = await readCertificateSerials(host, address);
    return served === stored && served !== oldSerial ? { done: served } : { missing: `it serves ${served}` };
  });
  return {
    witness: `TLS handshake with ${address}`,
    holds: true,
    detail: `${oldSerial} was replaced by ${served}`,
  };
}

async function readCertificateSerials(
  host: Host,
  address: string,
): Promise<{ readonly stored: string; readonly served: string }> {
  const { stdout } = await host.run(['sh', '-euc', PRINT_SERIALS_SCRIPT, 'sh', address], {
    timeoutMs: 10_000,
  });
  const [stored = '', served = ''] = stdout.trim().split('\n');
  return { stored, served };
}
