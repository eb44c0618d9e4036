// Writes the ledger: one numbered record per tick, each in its own ConfigMap, with the result of each write.
import { posix } from 'node:path';
import type { LedgerAppend } from '../../../record/events.ts';
import {
  LEDGER_KEY_LABEL,
  LEDGER_ID_LABEL,
  LEDGER_RECORD_LABEL,
  ledgerRecordName,
} from '../../probes/protocol.ts';
import type { ProbeReading, SeriesProgram, SeriesProgramInputs } from '../series.ts';
import { type RequestSender, persistentConnectionSender } from '../transport/connections.ts';
import type { ProbeConnection, RequestTarget } from '../transport/exchange.ts';
import { formatHttpRequest, requestTargetOf, withCredentials } from '../transport/target.ts';
import type { LedgerRecordTracker } from './ledger-tracker.ts';

/**
 * Requests are never retried, because a retry after a lost response could write twice. The server generates the names
 * (generateName), so a request that was executed twice is visible as two objects.
 *
 * A write starts no earlier than its tick and ends no later than the tick plus the duration of the sample.
 */
export function ledgerWriterProgram(
  setting: SeriesProgramInputs,
  tracker: LedgerRecordTracker,
): SeriesProgram {
  const { definition, config, tls } = setting;
  const { ledger } = config;
  if (!ledger) throw new Error(`${definition.name} requires a ledger in the configuration`);
  const { pathname } = new URL(definition.url);
  const plain = requestTargetOf(setting);
  // The connections opened since the last reset; all others are replaced. When the VIP moves, all connections die. If each key discovered
  // that only at its own next write, a short outage would seem to last several intervals.
  let sinceReset = new WeakSet<ProbeConnection>();
  const target: RequestTarget = {
    ...plain,
    keepsBody: true,
    open: () => {
      const connection = plain.open();
      sinceReset.add(connection);
      return connection;
    },
    isOutdated: (connection) => !sinceReset.has(connection) || plain.isOutdated?.(connection) === true,
  };
  // One connection per key, so that the records of a key are written in order without delaying other keys.
  const senders = Array.from({ length: ledger.keys }, () => persistentConnectionSender(target));
  return {
    take: async ({ startNs }) => {
      const record = tracker.begin(startNs);
      const keyIndex = record % ledger.keys;
      const key = `k${keyIndex}`;
      const labels = {
        [LEDGER_ID_LABEL]: ledger.id,
        [LEDGER_KEY_LABEL]: key,
        [LEDGER_RECORD_LABEL]: String(record),
      };
      const metadata = { generateName: ledgerRecordName(key, record), labels };
      const object = JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata });
      const request = formatHttpRequest(withCredentials(definition, tls), pathname, object);
      const outcome = await (senders[keyIndex] as RequestSender)(startNs, request);
      if (outcome.failure === 'reset') sinceReset = new WeakSet();
      const append = classifyLedgerWrite(outcome, key, record);
      if (append.outcome === 'acknowledged') tracker.acknowledge(record, process.hrtime.bigint());
      const isUnexpected = outcome.failure === undefined && append.outcome !== 'acknowledged';
      const unexpected = { failure: 'other', detail: 'successful response without the record' } as const;
      return { ...outcome, ...(isUnexpected && unexpected), append };
    },
    // The warm-up opens the connections without writing, because a record without a sample would look like an error.
    warmUp: () => {
      const request = formatHttpRequest(withCredentials(definition, tls), posix.dirname(pathname));
      return Promise.all(senders.map((ask) => ask(process.hrtime.bigint(), request)));
    },
  };
}

/** The series' URL has dryRun=All. */
export function dryRunWriterProgram(setting: SeriesProgramInputs): SeriesProgram {
  const { definition, tls } = setting;
  const { pathname, search } = new URL(definition.url);
  const object = JSON.stringify({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { generateName: 'holdfast-' },
  });
  const send = persistentConnectionSender(requestTargetOf(setting));
  return {
    take: ({ startNs }) =>
      send(startNs, formatHttpRequest(withCredentials(definition, tls), `${pathname}${search}`, object)),
  };
}

/**
 * Statuses that an apiserver returns before it writes to etcd, for example for failed authentication or a missing namespace
 * (RFC 9110 section 15.5; 429 is its limit on concurrent requests). Not included are 408 and all 5xx, after which the write may
 * still happen, and 409, which can result from a request that was executed twice.
 */
const REJECTED_WRITE_STATUSES: ReadonlySet<number | undefined> = new Set([
  400, 401, 403, 404, 405, 406, 411, 413, 414, 415, 422, 429, 431,
]);

function classifyLedgerWrite(outcome: ProbeReading, key: string, record: number): LedgerAppend {
  const { failure, sent, status, body = '' } = outcome;
  if (!sent || (failure === 'status' && REJECTED_WRITE_STATUSES.has(status)))
    return { key, record, outcome: 'refused' };
  // A 2xx response without the new object does not acknowledge the write.
  const isWritten = failure === undefined && body.includes(`"${LEDGER_RECORD_LABEL}":"${record}"`);
  if (!isWritten) return { key, record, outcome: 'indeterminate' };
  const revision = /"resourceVersion":"(\d+)"/.exec(body)?.[1];
  return {
    key,
    record,
    outcome: 'acknowledged',
    revision: revision === undefined ? undefined : Number(revision),
  };
}
