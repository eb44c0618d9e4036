// This fault freezes a host, so that no process runs. The kernel of a frozen container still answers pings and accepts connections, but no
// reply ever follows. A virtual machine freezes together with its kernel, and does not answer at all.
import type { Description, HostRole } from '../../domain/description.ts';
import { etcdUrl, releaseFactsOf } from '../../domain/facts.ts';
import type { Evidence } from '../../record/events.ts';
import { type Fault, type FaultCall, checkEachTarget } from '../fault.ts';
import {
  checkPowerState,
  describeOutOfBand,
  healOutOfBand,
  injectOutOfBand,
  requirePowerAction,
} from '../undo/out-of-band.ts';

export const freeze = {
  name: 'freeze',
  summary: 'Freezes a host: no process on it runs, but its kernel may still accept connections.',

  effect: ({ targets }) => ({ hostsFrozen: targets }),

  unavailable: requirePowerAction('freeze'),

  outside: (plan) =>
    describeOutOfBand(plan, () => ({
      inject: 'all processes are frozen; the kernel may still accept connections',
      undo: 'the host is thawed, at the deadline by a watchdog that runs independently of holdfast',
    })),

  inject: (call) => injectOutOfBand(call, (power) => power.freeze()),

  evidence: checkEachTarget(checkPowerState('frozen'), checkRequestHangs),

  remains: checkEachTarget(checkPowerState('frozen')),

  heal: (call) => healOutOfBand(call, (power) => power.thaw()),
} as const satisfies Fault;

/** For each role, the URL of a server that answers immediately while the host is running. */
const LIVENESS_URL_BY_ROLE: Readonly<
  Record<Exclude<HostRole, 'balancer'>, (address: string, facts: Description) => string>
> = {
  master: (address, facts) => `https://${address}:${facts.cluster.apiPort}${releaseFactsOf(facts).livePath}`,
  etcd: (address, facts) => `${etcdUrl(facts, address)}/version`,
  node: (address) => `https://${address}:10250/healthz`,
};
/** curl exits with this code after a timeout, whether or not the connection was established. */
const CURL_TIMEOUT_EXIT_CODE = 28;

/**
 * Expects a connection that gets no answer, or no connection at all if the kernel is frozen too. A refused connection does not prove a
 * freeze.
 */
async function checkRequestHangs({ testbed, topology }: FaultCall, target: string): Promise<Evidence> {
  const plan = topology.hosts.find(({ name }) => name === target);
  const role = (['master', 'etcd', 'node'] as const).find((one) => plan?.roles.includes(one));
  const witness = 'request from the observer';
  if (!plan || !role) return { witness, holds: false, detail: `${target} runs no HTTP server to check` };
  const url = LIVENESS_URL_BY_ROLE[role](plan.address, topology);
  // After a timeout, only the verbose output shows whether the connection was established.
  const argv = ['curl', '-skv', '-o', '/dev/null', '-m', '2', '-w', '%{http_code}', url];
  const { exitCode, stdout, stderr } = await testbed.observer.run(argv, {
    acceptExitCodes: [0, 7, CURL_TIMEOUT_EXIT_CODE, 35, 52, 56],
    timeoutMs: 10_000,
  });
  const isKernelFrozen = testbed.power(target).frozenKernel === 'stands still';
  const isConnected = stderr.includes('* Connected to');
  const status = stdout.trim();
  const end = status === '000' ? `no answer (curl ${exitCode})` : `HTTP ${status}`;
  return {
    witness,
    holds: isConnected !== isKernelFrozen && exitCode === CURL_TIMEOUT_EXIT_CODE && status === '000',
    detail: `${url}: ${isConnected ? 'connected' : 'not connected'}, ${end}`,
  };
}
