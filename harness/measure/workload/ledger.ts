// The ledger of writes. The prober writes numbered records (measure/prober/programs/ledger.ts); here they are read back and removed.
import type { V1ConfigMap } from '@kubernetes/client-node';
import pRetry from 'p-retry';
import type { Testbed } from '../../hosts/provider.ts';
import { callTypedApi, listAllPages, ignoreHttpStatus } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import { isEncrypted, readStoredConfigMaps } from '../../kube/etcd-objects.ts';
import { RUN_NAMESPACE, ManagedNamespace } from '../../kube/namespace.ts';
import type { LedgerRead } from '../../record/observations.ts';
import { HoldfastError } from '../../util/errors.ts';
import { sleepFor } from '../../util/wait.ts';
import {
  LEDGER_KEY_LABEL,
  LEDGER_ID_LABEL,
  LEDGER_RECORD_LABEL,
  parseLedgerRecordName,
} from '../probes/protocol.ts';

/** The name of the ConfigMap that the read probes of a run request. */
export const READ_PROBE_CONFIG_MAP = 'holdfast-probe';

/** Page sizes that keep each request well below one second: a deletion takes 7 ms, or 40 ms on a busy machine. */
const READ_PAGE_SIZE = 500;
const REMOVAL_PAGE_SIZE = 25;
/** The number of keys in the ledger. Each key has its own connection, so this many records can be written at the same time. */
export const LEDGER_KEY_COUNT = 4;
/** The pause between two pages of deletions. It removes old records only a little faster than the prober writes new records. */
const REMOVAL_PAUSE_MS = 3_000;
/** A bound against an endless loop: this is far more pages than a scenario can write. */
const MAX_REMOVAL_PAGES = 5_000;
/** The timeout is long because Kubernetes deletes the records one by one, and a scenario of ten minutes writes 3,000 records. */
const REMOVAL_TIMEOUT_MS = 180_000;

/** Requests are retried, because apiservers that have just started may not answer yet. */
const API_RETRY_OPTIONS = { retries: 4, minTimeout: 500 };

/** Returns the API path of the ledger's ConfigMaps in a namespace. */
export function ledgerRecordsPath(namespace: string): string {
  return `/api/v1/namespaces/${namespace}/configmaps`;
}

/** Creates the namespace of runs and the object for the read probes, and removes records left by killed runs. Idempotent. */
export async function prepareLedger(api: KubeApi): Promise<void> {
  const { name: namespace } = RUN_NAMESPACE;
  const data = { purpose: 'read by the probes of holdfast' };
  const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: READ_PROBE_CONFIG_MAP }, data };
  // 403 means that holdfast may not create namespaces. An administrator must then have created this namespace.
  await new ManagedNamespace(api, RUN_NAMESPACE).create().catch(ignoreHttpStatus(403, 409));
  await callTypedApi(api, ({ core }) => core.createNamespacedConfigMap({ namespace, body })).catch(
    ignoreHttpStatus(409),
  );
  await removeRecords(api, namespace, LEDGER_ID_LABEL);
}

/** Removes the namespace of runs, or only the objects of holdfast in it if an administrator created it. Idempotent. */
export async function removeLedgerNamespace(api: KubeApi): Promise<void> {
  const own = new ManagedNamespace(api, RUN_NAMESPACE);
  const found = await pRetry(() => own.find(), API_RETRY_OPTIONS);
  if (!found) return;
  if (Object.entries(RUN_NAMESPACE.labels).every(([label, value]) => found.labels?.[label] === value))
    return own.remove(REMOVAL_TIMEOUT_MS);
  const object = { namespace: own.name, name: READ_PROBE_CONFIG_MAP };
  await callTypedApi(api, ({ core }) => core.deleteNamespacedConfigMap(object)).catch(ignoreHttpStatus(404));
  await removeRecords(api, own.name, LEDGER_ID_LABEL);
}

type LedgerContent = Pick<LedgerRead, 'host' | 'entries'>;

/**
 * Reads all records of a ledger at one revision, with quorum (a list without resourceVersion). The revision of an unchanged
 * object is that of its creation.
 * @throws HoldfastError if it cannot be read completely, because missing records would look like lost writes
 */
export function readLedger(api: KubeApi, namespace: string, id: string): Promise<LedgerContent> {
  return pRetry(async () => {
    const hosts = new Set<string>();
    const request: KubeApi['request'] = async (...asked) => {
      const answer = await api.request(...asked);
      hosts.add(answer.host ?? 'an apiserver');
      return answer;
    };
    const which = { namespace, labelSelector: `${LEDGER_ID_LABEL}=${id}` };
    const items = await listAllPages(
      { request },
      ({ core }, page) => core.listNamespacedConfigMap({ ...which, ...page }),
      READ_PAGE_SIZE,
    );
    return { host: [...hosts].join(' and '), entries: items.map(parseLedgerEntry) };
  }, API_RETRY_OPTIONS);
}

/** Replaces what an apiserver has listed with the records that etcd has. */
export async function readLedgerFromEtcd(
  testbed: Testbed,
  namespace: string,
  id: string,
  listed: LedgerContent,
): Promise<LedgerContent> {
  const { host, objects } = await readStoredConfigMaps(testbed, namespace, listed.host);
  const entries = objects.flatMap(({ name, revision, encoded }) => {
    const named = parseLedgerRecordName(name);
    if (!named) return [];
    // The label of an encrypted record cannot be read, so only the list can assign it to this ledger.
    const isOwn = isEncrypted(encoded)
      ? listed.entries.some((one) => one.record === named.record && one.revision === revision)
      : encoded.includes(id);
    return isOwn ? { ...named, revision } : [];
  });
  return { host, entries };
}

function parseLedgerEntry({ metadata }: V1ConfigMap): LedgerRead['entries'][number] {
  const key = metadata?.labels?.[LEDGER_KEY_LABEL];
  const record = Number(metadata?.labels?.[LEDGER_RECORD_LABEL]);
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
export function removeLedger(
  api: KubeApi,
  namespace: string,
  id: string,
  signal?: AbortSignal,
): Promise<void> {
  return removeRecords(api, namespace, `${LEDGER_ID_LABEL}=${id}`, () => sleepFor(REMOVAL_PAUSE_MS, signal));
}

async function removeRecords(
  api: KubeApi,
  namespace: string,
  labelSelector: string,
  pause?: () => Promise<void>,
): Promise<void> {
  const which = { namespace, labelSelector, limit: REMOVAL_PAGE_SIZE };
  for (let page = 0; page < MAX_REMOVAL_PAGES; page += 1) {
    // The answer lists the deleted objects, and says whether there are more.
    const { metadata } = await callTypedApi(api, ({ core }) =>
      core.deleteCollectionNamespacedConfigMap(which),
    );
    if (!metadata?._continue) return;
    await pause?.();
  }
  throw new HoldfastError(`some ledger records are left after removing ${MAX_REMOVAL_PAGES} pages`);
}
