// Kinds of tests: hermetic ones, ones of the pages in a browser, ones on hosts in containers, ones of what a release publishes, ones on
// clusters, long ones over SSH, of profile v1.4.5 with stand-ins, on machines whose power is cut and on virtual machines.
import { availableParallelism } from 'node:os';
import { defineConfig, type Plugin } from 'vitest/config';

// Always the same release, so that tests are repeatable.
process.env.HOLDFAST_KUBERNETES = 'v1.34.3';

/** The compiled import of scenarios lists their files, and would be outdated when one is added. */
const uncachedScenarios: Plugin = {
  name: 'uncached-scenarios',
  configureVitest({ experimental_defineCacheKeyGenerator: defineCacheKey }) {
    defineCacheKey(({ id }) => (id.endsWith('/scenario/files.ts') ? false : undefined));
  },
};

/** For tests on real hosts: a machine that stalls would otherwise fail a run of half an hour. A defect fails both times. */
const repeated = { retry: 1, setupFiles: ['test/failed-attempts.ts'] };

const tags = [
  { name: 'long', description: 'Not in npm test, which has 90 minutes in CI, also on a slow machine.' },
];

export default defineConfig({
  test: {
    // One more than there are cores, because many tests wait for processes that they started.
    maxWorkers: availableParallelism() + 1,
    experimental: { fsModuleCache: true },
    projects: [
      {
        plugins: [uncachedScenarios],
        test: {
          name: 'unit',
          include: [
            'harness/**/*.test.ts',
            'fixtures/**/*.test.ts',
            'test/{unit,undo,support,compatibility,distributions}/**/*.test.ts',
          ],
          globalSetup: ['test/compiled.mjs'],
          setupFiles: ['test/properties.ts'],
          // Loading the modules again for every file would take a third of the time.
          isolate: false,
          testTimeout: 20_000,
          // Some tests measure milliseconds, and fail when the machine stalls. A defect fails every time.
          retry: 2,
        },
      },
      {
        test: {
          name: 'hosts',
          ...repeated,
          include: ['test/hosts/**/*.test.ts'],
          globalSetup: ['test/hosts/global-setup.ts'],
          testTimeout: 600_000,
          hookTimeout: 1_800_000,
        },
      },
      {
        test: {
          name: 'clusters',
          ...repeated,
          include: ['test/clusters/**/*.test.ts'],
          tags,
          globalSetup: ['test/hosts/global-setup.ts'],
          // Several clusters at once would only fight for the same two cores.
          fileParallelism: false,
          testTimeout: 600_000,
          hookTimeout: 1_800_000,
        },
      },
      {
        test: {
          name: 'ssh',
          include: ['test/ssh/**/*.test.ts'],
          globalSetup: ['test/hosts/global-setup.ts'],
          fileParallelism: false,
          testTimeout: 1_800_000,
          hookTimeout: 1_800_000,
        },
      },
      {
        test: {
          name: 'release',
          ...repeated,
          include: ['test/release/**/*.test.ts'],
          globalSetup: ['test/hosts/global-setup.ts', 'test/packed.ts'],
          testTimeout: 900_000,
          hookTimeout: 1_800_000,
        },
      },
      {
        test: {
          name: 'legacy',
          ...repeated,
          include: ['test/legacy/**/*.test.ts'],
          tags,
          globalSetup: ['test/legacy/global-setup.ts'],
          fileParallelism: false,
          testTimeout: 600_000,
          hookTimeout: 1_800_000,
        },
      },
      {
        test: {
          name: 'browser',
          include: ['test/browser/**/*.test.ts'],
          globalSetup: ['test/browser/global-setup.ts'],
          testTimeout: 60_000,
          hookTimeout: 600_000,
        },
      },
      {
        test: {
          name: 'power',
          include: ['test/power/**/*.test.ts'],
          testTimeout: 600_000,
        },
      },
      {
        test: {
          name: 'vagrant',
          include: ['test/vagrant/**/*.test.ts'],
          // Machines that are emulated on a busy machine boot for minutes.
          testTimeout: 900_000,
          hookTimeout: 1_800_000,
        },
      },
    ],
  },
});
