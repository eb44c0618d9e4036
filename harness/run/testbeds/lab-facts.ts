// Keeps what a survey and a search for hidden defects have found in a lab, so that later runs need not repeat them while it is unchanged.
import { posix } from 'node:path';
import { readClusterStamp } from '../../cluster/state/stamp.ts';
import type { LabFacts } from '../../cluster/survey/known-cluster.ts';
import { type Testbed, testbedRecordsLocation } from '../../hosts/provider.ts';
import { PACKAGE_JSON } from '../../util/version.ts';
import { withCluster } from './find.ts';

const FACTS_FILE = 'facts.json';
/** Some findings depend on time, such as a certificate that expires. */
const MAX_AGE_MS = 12 * 3_600_000;

interface StoredLabFacts extends LabFacts {
  readonly stamp: string;
  readonly storedAtMs: number;
}

export interface LabFactsStore {
  /** Undefined if there are no facts, or if the lab has changed since. */
  readonly known?: LabFacts | undefined;
  /** Stores facts that were found after the store was opened. */
  readonly keep: (facts: LabFacts) => Promise<void>;
}

/** Returns undefined for an attached cluster, and for a lab that does not answer. */
export async function openLabFacts(testbed: Testbed): Promise<LabFactsStore | undefined> {
  if (!testbed.descriptor.topology.cluster.isLab) return undefined;
  const { host, folder } = testbedRecordsLocation(testbed);
  const path = posix.join(folder, FACTS_FILE);
  const [ofCluster, stored] = await Promise.all([
    withCluster(testbed, readClusterStamp).catch(() => undefined),
    host
      .download(path)
      .then((text) => JSON.parse(text.toString()) as StoredLabFacts)
      .catch(() => undefined),
  ]);
  if (ofCluster === undefined) return undefined;
  const stamp = `${PACKAGE_JSON.version} ${ofCluster}`;
  return {
    known: stored?.stamp === stamp && Date.now() - stored.storedAtMs < MAX_AGE_MS ? stored : undefined,
    keep: async (facts) => {
      // A defect can end without a change of the stamp, for example when its program restarts.
      const { defects = [], uncheckedHosts = [] } = facts.cluster;
      if (defects.length > 0 || uncheckedHosts.length > 0) return;
      const record: StoredLabFacts = { ...facts, stamp, storedAtMs: Date.now() };
      await host.upload(path, `${JSON.stringify(record)}\n`);
    },
  };
}
