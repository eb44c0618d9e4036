import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { parseRun } from '../../../../test/fixtures/runs/record-of.ts';
import { quorumLostBy } from '../../verdict/causes/etcd/etcd-without-quorum.ts';
import { expectedFailoverAfter } from '../failover/premise.ts';
import { injectedFaults } from '../../timeline/scenario-view.ts';
import { impact } from '../../../model/impact.ts';
import { recordedCluster } from './recorded-cluster.ts';

/** Three control-plane nodes with an etcd member each. */
const JOURNAL = gunzipSync(
  readFileSync('test/fixtures/runs/cases/holder-cut-from-etcd-leader.jsonl.gz'),
).toString();

test.each([true, false])(
  'the model, causes and failovers agree on the quorum (cp-2 votes: %s)',
  (isVoter) => {
    const effect = { processesDown: [{ host: 'cp-1', process: 'etcd' }] } as const;
    const text = JOURNAL.replace(
      '"host":"cp-2","isVoter":true',
      `"host":"cp-2","isVoter":${isVoter}`,
    ).replace(
      /"kind":"cut-link".*/,
      `"kind":"kill-process","target":"cp-1","params":{},"effect":${JSON.stringify(effect)}}`,
    );
    const [record] = parseRun(text).scenarios;
    const fault = record && injectedFaults(record)[0];
    if (!record || !fault) throw new Error('the journal has no fault');
    expect(impact(recordedCluster(record), [effect], ['quorum'])[0]?.works).toBe(isVoter);
    expect(quorumLostBy(record, fault)).toEqual(
      isVoter ? undefined : { members: 2, lost: ['cp-1'], needed: 3 },
    );
    expect(expectedFailoverAfter(record)).toMatchObject(
      isVoter ? { takers: ['cp-2'] } : { hasNoQuorum: true },
    );
  },
);
