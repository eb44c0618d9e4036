// Provides the latest description of a cluster: from a new survey if possible, or else the description that was stored with the testbed.
import { posix } from 'node:path';
import { type Testbed, testbedNotes } from '../../hosts/provider.ts';
import type { ClusterDescription } from '../../domain/description.ts';
import { explainError } from '../../util/errors.ts';
import type { surveyHost } from './host-survey.ts';
import { surveyCluster } from './survey.ts';

const FILE = 'survey.json';

export interface KnownCluster {
  readonly cluster: ClusterDescription;
  /** The reason why a new survey failed, if the stored description is used. */
  readonly problem?: string;
}

export async function knownCluster(testbed: Testbed, surveyOf?: typeof surveyHost): Promise<KnownCluster> {
  const { host, folder } = testbedNotes(testbed);
  const path = posix.join(folder, FILE);
  try {
    const cluster = await surveyCluster(testbed, surveyOf);
    await host.upload(path, `${JSON.stringify(cluster)}\n`);
    return { cluster };
  } catch (thrown) {
    const stored = await host.download(path).catch(() => undefined);
    const cluster = stored
      ? (JSON.parse(stored.toString()) as ClusterDescription)
      : testbed.descriptor.topology.cluster;
    return { cluster, problem: explainError(thrown) };
  }
}
