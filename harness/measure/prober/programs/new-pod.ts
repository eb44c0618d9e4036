// Creates a pod at every tick, waits until it runs, and deletes it.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { newPodManifest, newPodName } from '../../workload/new-pod.ts';
import type { ProbeReading, SeriesProgram, SeriesProgramInputs } from '../series.ts';
import { type RequestSender, persistentConnectionSender } from '../transport/connections.ts';
import { msSince, type RequestTarget } from '../transport/exchange.ts';
import { formatHttpRequest, requestTargetOf, withCredentials } from '../transport/target.ts';

/**
 * The timeout of each API request; the sample's timeout applies to the start of the pod. It is longer than in other probes, because
 * controllers wait longer too.
 */
const REQUEST_TIMEOUT_MS = 5_000;
/**
 * Polling adds up to this much to the measured start time of a pod, or the share of that time if that is more. At a fixed rate, the
 * requests for a few slow pods would double the load on a cluster that is already struggling.
 */
const POLL_INTERVAL_MS = 100;
const POLL_SHARE = 0.1;

interface NewPodStatus {
  readonly status?: { readonly phase?: string; readonly message?: string };
}

/**
 * The request that creates a pod is not retried, so the sample fails if the API is down. After that, only the pod's start counts, and
 * failed status requests are ignored.
 */
export function newPodProgram(setting: SeriesProgramInputs): SeriesProgram {
  const { definition, config, tls } = setting;
  const { newPods } = config;
  if (!newPods) throw new Error(`${definition.name} requires an image in the configuration`);
  const { pathname } = new URL(definition.url);
  const target: RequestTarget = {
    ...requestTargetOf(setting),
    timeoutMs: REQUEST_TIMEOUT_MS,
    keepsBody: true,
  };
  const run = randomBytes(3).toString('hex');
  let number = 0;
  /** Pods whose deletion the API has not confirmed. */
  const undeletedPods = new Set<string>();

  const send = (
    ask: RequestSender,
    path: string,
    method: 'GET' | 'POST' | 'DELETE',
    json?: object,
  ): Promise<ProbeReading> => {
    // The last request of a sample closes its connection.
    const connection = method === 'DELETE' ? 'new' : 'reused';
    const client = withCredentials({ ...definition, connection }, tls);
    return ask(
      process.hrtime.bigint(),
      formatHttpRequest(client, path, json && JSON.stringify(json), method),
    );
  };
  const remove = async (name: string, ask = persistentConnectionSender(target)): Promise<void> => {
    undeletedPods.add(name);
    const { failure, status } = await send(ask, `${pathname}/${name}`, 'DELETE');
    if (failure === undefined || status === 404) undeletedPods.delete(name);
  };

  return {
    take: async ({ startNs }) => {
      for (const name of undeletedPods) void remove(name);
      number += 1;
      const name = newPodName(`${run}-${number}`);
      const ask = persistentConnectionSender(target);
      const { failure, status, detail, answeredBy } = await send(
        ask,
        pathname,
        'POST',
        newPodManifest(name, newPods),
      );
      const refused = failure && { failure, ...(status !== undefined && { status }), detail };
      const getPod = (): Promise<ProbeReading> => send(ask, `${pathname}/${name}`, 'GET');
      const outcome = refused ?? (await waitForPodStart(getPod, startNs, definition.timeoutMs));
      const reading = { durationMs: msSince(startNs), answeredBy, ...outcome };
      void remove(name, ask);
      return reading;
    },
    // The warm-up deletes a pod that does not exist, which opens a connection without creating anything.
    warmUp: () => send(persistentConnectionSender(target), `${pathname}/${newPodName('none')}`, 'DELETE'),
    stop: async () => {
      await Promise.all([...undeletedPods].map((name) => remove(name)));
    },
  };
}

/** Polls a pod until it has started. The result is empty on success, and otherwise describes the failure. */
async function waitForPodStart(
  getPod: () => Promise<ProbeReading>,
  startNs: bigint,
  timeoutMs: number,
): Promise<Partial<ProbeReading>> {
  let phase = 'Pending';
  while (msSince(startNs) < timeoutMs) {
    const waitedMs = msSince(startNs);
    await sleep(Math.max(POLL_INTERVAL_MS, Math.min(POLL_SHARE * waitedMs, timeoutMs - waitedMs)));
    const { status = {} } = parsePodStatus(await getPod());
    phase = status.phase ?? phase;
    // A pod whose program has already exited successfully has started too.
    if (phase === 'Running' || phase === 'Succeeded') return {};
    if (phase === 'Failed') return { failure: 'other', detail: status.message ?? 'the pod failed' };
  }
  return { failure: 'timeout', detail: `the pod is ${phase}` };
}

function parsePodStatus({ failure, body }: ProbeReading): NewPodStatus {
  if (failure !== undefined) return {};
  try {
    return JSON.parse(body ?? '') as NewPodStatus;
  } catch {
    return {};
  }
}
