// Writes the ledger: one numbered record per tick, each in its own ConfigMap, with the result of each write.
import { posix } from 'node:path';
import type { LedgerAppend } from '../../../record/events.ts';
import { KEY_LABEL, LEDGER_LABEL, RECORD_LABEL } from '../../probes/protocol.ts';
import type { Reading, SeriesProgram, SeriesSetting } from '../series.ts';
import { type Ask, onOneConnection } from '../transport/connections.ts';
import type { Connection, RequestTarget } from '../transport/exchange.ts';
import { requestTo, targetOf, withCredentials } from '../transport/target.ts';
import type { LedgerBook } from './ledger-book.ts';

/**
 * Requests are never retried, because a retry after a lost response could write twice. The server generates the names
 * (generateName), so a request that was executed twice is visible as two objects.
 *
 * A write starts no earlier than its tick and ends no later than the tick plus the duration of the sample.
 */
export function ledgerProgram(setting: SeriesSetting, book: LedgerBook): SeriesProgram {
  const { definition, config, tls } = setting;
  const { ledger } = config;
  if (!ledger) throw new Error(`${definition.name} requires a ledger in the configuration`);
  const { pathname } = new URL(definition.url);
  const plain = targetOf(setting);
  // The connections opened since the last reset; all others are replaced. When the VIP moves, all connections die. If each key discovered
  // that only at its own next write, a short outage would seem to last several intervals.
  let sinceReset = new WeakSet<Connection>();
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
  const asks = Array.from({ length: ledger.keys }, () => onOneConnection(target));
  return {
    take: async ({ startNs }) => {
      const record = book.begin(startNs);
      const keyIndex = record % ledger.keys;
      const key = `k${keyIndex}`;
      const labels = { [LEDGER_LABEL]: ledger.id, [KEY_LABEL]: key, [RECORD_LABEL]: String(record) };
      const metadata = { generateName: `ledger-${key}-${record}-`, labels };
      const object = JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata });
      const request = requestTo(withCredentials(definition, tls), pathname, object);
      const outcome = await (asks[keyIndex] as Ask)(startNs, request);
      if (outcome.failure === 'reset') sinceReset = new WeakSet();
      const append = resultOf(outcome, key, record);
      if (append.outcome === 'acknowledged') book.acknowledge(record, process.hrtime.bigint());
      const isUnexpected = outcome.failure === undefined && append.outcome !== 'acknowledged';
      const unexpected = { failure: 'other', detail: 'successful response without the record' } as const;
      return { ...outcome, ...(isUnexpected && unexpected), append };
    },
    // The warm-up opens the connections without writing, because a record without a sample would look like an error.
    warmUp: () => {
      const request = requestTo(withCredentials(definition, tls), posix.dirname(pathname));
      return Promise.all(asks.map((ask) => ask(process.hrtime.bigint(), request)));
    },
  };
}

/**
 * Statuses that an apiserver returns before it writes to etcd, for example for failed authentication or a missing namespace
 * (RFC 9110 section 15.5; 429 is its limit on concurrent requests). Not included are 408 and all 5xx, after which the write may
 * still happen, and 409, which can result from a request that was executed twice.
 */
const NOT_WRITTEN: ReadonlySet<number | undefined> = new Set([
  400, 401, 403, 404, 405, 406, 411, 413, 414, 415, 422, 429, 431,
]);

function resultOf(outcome: Reading, key: string, record: number): LedgerAppend {
  const { failure, sent, status, body = '' } = outcome;
  if (!sent || (failure === 'status' && NOT_WRITTEN.has(status))) return { key, record, outcome: 'refused' };
  // A 2xx response without the new object does not acknowledge the write.
  const isWritten = failure === undefined && body.includes(`"${RECORD_LABEL}":"${record}"`);
  if (!isWritten) return { key, record, outcome: 'indeterminate' };
  const revision = /"resourceVersion":"(\d+)"/.exec(body)?.[1];
  return {
    key,
    record,
    outcome: 'acknowledged',
    revision: revision === undefined ? undefined : Number(revision),
  };
}
