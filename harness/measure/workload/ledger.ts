// The ledger of writes. The prober writes numbered records (measure/prober/programs/ledger.ts); here they are read back and removed.
import type { V1ConfigMap } from '@kubernetes/client-node';
import pRetry from 'p-retry';
import { call, listAll, unless } from '../../kube/calls.ts';
import type { Api } from '../../kube/client.ts';
import { OF_RUNS, OwnNamespace } from '../../kube/namespace.ts';
import type { LedgerRead } from '../../record/observations.ts';
import { HoldfastError } from '../../util/errors.ts';
import { letTimePass } from '../../util/wait.ts';
import { KEY_LABEL, LEDGER_LABEL, RECORD_LABEL } from '../probes/protocol.ts';

/** The name of the ConfigMap that the read probes of a run request. */
export const PROBE_OBJECT = 'holdfast-probe';

/** Page sizes that keep each request well below one second: a deletion takes 7 ms, or 40 ms on a busy machine. */
const READ_PAGE = 500;
const REMOVAL_PAGE = 25;
/** The number of keys in the ledger. Each key has its own connection, so this many records can be written at the same time. */
export const LEDGER_KEYS = 4;
/** The pause between two pages of deletions. It removes old records only a little faster than the prober writes new records. */
const REMOVAL_PAUSE_MS = 3_000;
/** A bound against an endless loop: this is far more pages than a scenario can write. */
const MOST_PAGES = 5_000;
/** The timeout is long because Kubernetes deletes the records one by one, and a scenario of ten minutes writes 3,000 records. */
const REMOVAL_TIMEOUT_MS = 180_000;

/** Requests are retried, because apiservers that have just started may not answer yet. */
const RETRIES = { retries: 4, minTimeout: 500 };

/** Returns the API path of the ledger's ConfigMaps in a namespace. */
export function recordsIn(namespace: string): string {
  return `/api/v1/namespaces/${namespace}/configmaps`;
}

/** Creates the namespace of runs and the object for the read probes, and removes records left by killed runs. Idempotent. */
export async function prepareLedger(api: Api): Promise<void> {
  const { name: namespace } = OF_RUNS;
  const data = { purpose: 'read by the probes of holdfast' };
  const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: PROBE_OBJECT }, data };
  // 403 means that holdfast may not create namespaces. An administrator must then have created this namespace.
  await new OwnNamespace(api, OF_RUNS).create().catch(unless(403, 409));
  await call(api, ({ core }) => core.createNamespacedConfigMap({ namespace, body })).catch(unless(409));
  await removeRecords(api, namespace, LEDGER_LABEL);
}

/** Removes the namespace of runs, or only the objects of holdfast in it if an administrator created it. Idempotent. */
export async function dismantleLedger(api: Api): Promise<void> {
  const own = new OwnNamespace(api, OF_RUNS);
  const found = await pRetry(() => own.find(), RETRIES);
  if (!found) return;
  if (Object.entries(OF_RUNS.labels).every(([label, value]) => found.labels?.[label] === value))
    return own.remove(REMOVAL_TIMEOUT_MS);
  const object = { namespace: own.name, name: PROBE_OBJECT };
  await call(api, ({ core }) => core.deleteNamespacedConfigMap(object)).catch(unless(404));
  await removeRecords(api, own.name, LEDGER_LABEL);
}

type LedgerContent = Pick<LedgerRead, 'host' | 'entries'>;

/**
 * Reads all records of a ledger at one revision, with quorum (a list without resourceVersion). The revision of an unchanged
 * object is that of its creation.
 * @throws HoldfastError if it cannot be read completely, because missing records would look like lost writes
 */
export function readLedger(api: Api, namespace: string, id: string): Promise<LedgerContent> {
  return pRetry(async () => {
    const hosts = new Set<string>();
    const request: Api['request'] = async (...asked) => {
      const answer = await api.request(...asked);
      hosts.add(answer.host ?? 'an apiserver');
      return answer;
    };
    const which = { namespace, labelSelector: `${LEDGER_LABEL}=${id}` };
    const items = await listAll(
      { request },
      ({ core }, page) => core.listNamespacedConfigMap({ ...which, ...page }),
      READ_PAGE,
    );
    return { host: [...hosts].join(' and '), entries: items.map(entryOf) };
  }, RETRIES);
}

function entryOf({ metadata }: V1ConfigMap): LedgerRead['entries'][number] {
  const key = metadata?.labels?.[KEY_LABEL];
  const record = Number(metadata?.labels?.[RECORD_LABEL]);
  const revision = Number(metadata?.resourceVersion);
  if (key === undefined || !Number.isInteger(record) || !Number.isInteger(revision)) {
    throw new HoldfastError(`${metadata?.name ?? ''} is labelled as a ledger record but has invalid labels`);
  }
  return { key, record, revision };
}

/**
 * Removes the records of one ledger slowly, so that the cluster has time for other work. The call is idempotent.
 * @throws HoldfastError if some records are left
 */
export function removeLedger(api: Api, namespace: string, id: string, signal?: AbortSignal): Promise<void> {
  return removeRecords(api, namespace, `${LEDGER_LABEL}=${id}`, () => letTimePass(REMOVAL_PAUSE_MS, signal));
}

async function removeRecords(
  api: Api,
  namespace: string,
  labelSelector: string,
  pause?: () => Promise<void>,
): Promise<void> {
  const which = { namespace, labelSelector, limit: REMOVAL_PAGE };
  for (let page = 0; page < MOST_PAGES; page += 1) {
    // The answer lists the deleted objects, and says whether there are more.
    const { metadata } = await call(api, ({ core }) => core.deleteCollectionNamespacedConfigMap(which));
    if (!metadata?._continue) return;
    await pause?.();
  }
  throw new HoldfastError(`some ledger records are left after removing ${MOST_PAGES} pages`);
}
