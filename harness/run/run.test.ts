// What becomes of a run's result when its cleanup fails. Whole runs: test/night/clusters/run.test.ts.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { STACKED } from '../../test/fixtures/runs/found-topology.ts';
import { fakeLab } from '../../test/support/hosts/fake-lab.ts';
import type { Provider } from '../hosts/provider.ts';
import { DEFAULT_PROFILE } from '../lab/images/profiles/index.ts';
import { buildReportFromJournal } from '../report/reports.ts';
import { withDefaultHooks } from './caller.ts';
import { runOnOneCluster } from './run.ts';

test('a cleanup that fails is in the result, and in what its journal says later', async () => {
  const reports = mkdtempSync(join(tmpdir(), 'run-'));
  onTestFinished(() => rmSync(reports, { recursive: true }));
  vi.stubEnv('HOLDFAST_STATE_DIR', join(reports, 'state'));
  onTestFinished(() => void vi.unstubAllEnvs());
  // Its hosts have no credentials for the API, so that the namespace cannot be removed.
  const lab = fakeLab(STACKED);
  for (const host of [...lab.hosts, lab.observer]) host.when('sh -c', {});
  lab.observer.when('rm -f', { exitCode: 1, stderr: 'read-only file system' });
  const provider: Provider = {
    name: 'fake',
    unavailable: () => Promise.resolve(undefined),
    provision: () => Promise.reject(new Error('not needed')),
    attach: () => Promise.resolve(lab),
    list: () => Promise.resolve([]),
    destroy: () => Promise.resolve([]),
  };
  const request = {
    scenarios: [],
    repeat: 1,
    retries: 0,
    topology: STACKED,
    build: {
      ...DEFAULT_PROFILE,
      notes: [],
      openProvider: () => Promise.resolve(provider),
      make: () => Promise.reject(new Error('not needed')),
    },
    providerName: provider.name,
    attached: lab.descriptor,
    seed: 7,
    limits: [],
    ownProbes: [],
    safety: { yesBreak: STACKED.name },
    reports,
    keep: false,
    fresh: false,
    force: false,
    ui: false,
    command: 'holdfast run',
    selection: [],
    warnings: [],
  };
  const { result, folder, failure } = await runOnOneCluster(request, withDefaultHooks({}));
  expect(failure).toBeUndefined();
  expect(result).toMatchObject({
    cleanliness: 'dirty',
    cleanupFailures: [
      { what: 'faults', reason: expect.stringContaining('read-only file system') as string },
      { what: 'namespace', reason: expect.stringContaining('cannot read API credentials') as string },
    ],
  });
  expect(buildReportFromJournal(join(folder, 'journal.jsonl')).result).toEqual(result);
});
