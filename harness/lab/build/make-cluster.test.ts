// What happens when a cluster cannot be made, with or without saved disks.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { fakeLab } from '../../../test/support/hosts/fake-lab.ts';
import { loadTopology } from '../../config/read-topology.ts';
import type { Provider, Testbed } from '../../hosts/provider.ts';
import { silentProgress } from '../../util/progress.ts';
import type { StepDuration } from '../../util/steps.ts';
import {
  digestOfFolders,
  restoreOrCreateCluster,
  type NewCluster,
  type CachedClusterOptions,
} from './make-cluster.ts';

const logFolder = mkdtempSync(join(tmpdir(), 'holdfast-make-cluster-'));
afterAll(() => rmSync(logFolder, { recursive: true }));
const { topology } = loadTopology();

interface Attempt {
  readonly made: Promise<NewCluster>;
  /** The name of the disks for each lab. */
  readonly labs: readonly (string | undefined)[];
  readonly saved: readonly string[];
}

/** The hosts are fake, so a cluster on saved disks never becomes steady. */
function attempt(
  hasDisks: boolean,
  build: () => Promise<readonly StepDuration[]>,
  restore?: CachedClusterOptions['restore'],
): Attempt {
  const [labs, saved]: [(string | undefined)[], string[]] = [[], []];
  const provider: Provider = {
    name: 'fake',
    unavailable: () => Promise.resolve(undefined),
    provision: ({ savedAs }) => {
      labs.push(savedAs);
      const isRestored = hasDisks && savedAs !== undefined;
      const lab = fakeLab(topology);
      for (const host of lab.hosts) host.when("sh -c 'sync", {});
      return Promise.resolve({ ...lab, ...(isRestored && { restoredFrom: ['disk'] }) });
    },
    save: (_, name) => {
      saved.push(name);
      return Promise.resolve(['disk']);
    },
    attach: () => Promise.reject(new Error('not expected')),
    list: () => Promise.resolve([]),
    destroy: () => Promise.resolve([]),
  };
  const { signal } = new AbortController();
  const options = { provider, topology, runId: 'lab', progress: silentProgress, signal, logFolder };
  const create = async (lab: Testbed): Promise<NewCluster> => ({ lab, steps: await build() });
  return {
    made: restoreOrCreateCluster({ options, name: 'test', inputs: '1', create, ...(restore && { restore }) }),
    labs,
    saved,
  };
}

test('saved disks that cannot be used are replaced', async () => {
  const { made, labs, saved } = attempt(true, () => Promise.resolve([{ name: 'created', ms: 1 }]));
  expect((await made).steps.map(({ name }) => name)).toEqual(['hosts booted', 'created']);
  expect(labs).toEqual([expect.any(String), undefined]);
  expect(saved).toEqual([labs[0]]);
});

test('a lab that has booted is not saved again, also if it is described anew', async () => {
  const { made, saved } = attempt(
    true,
    () => Promise.reject(new Error('not expected')),
    () => Promise.resolve({ lab: fakeLab(topology), steps: [] }),
  );
  await made;
  expect(saved).toEqual([]);
});

test('the key of any disks covers all of holdfast, such as the module that writes haproxy.cfg', async () => {
  const { made, saved } = attempt(false, () => Promise.resolve([]));
  await made;
  expect(saved).toEqual([expect.stringContaining(await digestOfFolders('harness', 'fixtures'))]);
});

test('a creation that fails is not repeated', async () => {
  const { made, labs, saved } = attempt(false, () => Promise.reject(new Error('a file is missing')));
  await expect(made).rejects.toThrow('cluster creation failed');
  expect([labs, saved]).toEqual([[expect.any(String)], []]);
});
