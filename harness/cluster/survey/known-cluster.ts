// Provides the latest description of a cluster: from a new survey if possible, or else the description that was stored with the testbed.
import { posix } from 'node:path';
import { type Testbed, testbedRecordsLocation } from '../../hosts/provider.ts';
import type { ClusterDescription } from '../../domain/description.ts';
import type { ClusterLinted } from '../../record/events.ts';
import { explainError } from '../../util/errors.ts';
import type { surveyHost } from './host-survey.ts';
import { surveyCluster } from './survey.ts';

const STORED_SURVEY_FILE = 'survey.json';

export interface LatestClusterDescription {
  readonly cluster: ClusterDescription;
  /** The reason why a new survey failed, if the stored description is used. */
  readonly problem?: string;
}

/** What a survey and a search for hidden defects have found in a lab. */
export interface LabFacts {
  readonly cluster: ClusterDescription;
  /** The findings in a lab that was built from the user's files. */
  readonly linted?: Omit<ClusterLinted, 'type' | 'atMs'> | undefined;
}

export async function surveyOrLoadDescription(
  testbed: Testbed,
  surveyOf?: typeof surveyHost,
): Promise<LatestClusterDescription> {
  const { host, folder } = testbedRecordsLocation(testbed);
  const path = posix.join(folder, STORED_SURVEY_FILE);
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
