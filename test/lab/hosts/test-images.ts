// The images for tests on real hosts: built by holdfast, or given by the environment.
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Docker from 'dockerode';
import { ensureImages, type LabImageSet } from '../../../harness/lab/images/index.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { silentProgress } from '../../../harness/util/progress.ts';

/** If HOLDFAST_HOST_IMAGE and HOLDFAST_OBSERVER_IMAGE are set, no images are built. */
export async function testImages(): Promise<LabImageSet> {
  const { HOLDFAST_HOST_IMAGE: host, HOLDFAST_OBSERVER_IMAGE: observer } = process.env;
  if (host !== undefined && observer !== undefined) return { host, observer };
  return ensureImages({
    docker: new Docker(),
    profile: DEFAULT_PROFILE,
    logDir: join(tmpdir(), 'holdfast-test-images'),
    progress: silentProgress,
  });
}
