// The kinds of tests. test/main.ts and test/night/parts.ts say which run when. No test is retried: one that fails now and then has
// found a defect, in holdfast or in itself.
import { availableParallelism } from 'node:os';
import { defineConfig, type Plugin, type TestProjectInlineConfiguration } from 'vitest/config';

// Always the same release, so that tests are repeatable.
process.env.HOLDFAST_KUBERNETES = 'v1.34.3';
// A preview looks for newer programs on their download sites. This mirror never answers, so tests ask no site and get the same programs.
process.env.HOLDFAST_RELEASE_MIRROR ??= 'http://127.0.0.1:1/';

if (process.env.HOLDFAST_TEST_SEED === 'new') {
  process.env.HOLDFAST_TEST_SEED = String(Date.now());
  console.log(`HOLDFAST_TEST_SEED=${process.env.HOLDFAST_TEST_SEED}`);
}

/** The compiled import of scenarios lists their files, and would be outdated when one is added. */
const uncachedScenarios: Plugin = {
  name: 'uncached-scenarios',
  configureVitest({ experimental_defineCacheKeyGenerator: defineCacheKey }) {
    defineCacheKey(({ id }) => (id.endsWith('/scenario/files.ts') ? false : undefined));
  },
};

/** These compare with real time, and can fail beside tests that keep the cores busy at the same priority. */
const TIMED = [
  'fixtures/guard/*.test.ts',
  'harness/kube/client.test.ts',
  'harness/faults/process/children.test.ts',
  'harness/hosts/{local-host,pod-access/units,watchdog/*}.test.ts',
  'harness/measure/load/*.test.ts',
  'harness/measure/{probes,functions,monitors,clock,prober}/**/*.test.ts',
  'harness/measure/recorder/cpu.test.ts',
  'harness/measure/in-pods/pod-log.test.ts',
  'harness/run/single-fault.test.ts',
  'harness/scenario/observing.test.ts',
  'harness/util/{steps,wait}.test.ts',
  'test/support/probes/*.test.ts',
  'test/programs/{unreachable-hosts,watch,watch-inside}.test.ts',
];
/** It needs the engine too, so it runs with the day, one file at a time. */
const TIMED_ON_HOSTS = 'test/hosts/clocks.test.ts';

/** These start the command holdfast, or need other programs than Node.js and a shell. */
const WITH_PROGRAMS = [
  'test/{programs,compatibility}/*.test.ts',
  'harness/cli/{main,manual,commands/lint}.test.ts',
  'harness/lab/{images/release/release,providers/lab-notes}.test.ts',
  'harness/util/proxy.test.ts',
  // openssl
  'harness/cluster/{found,inspection/apiserver-checks,survey/k0s}.test.ts',
  'harness/kube/{namespace,login/kubeconfig}.test.ts',
  'harness/faults/api/expired-certs.test.ts',
  // ssh and pgrep
  'harness/{hosts/ssh/resolve,lab/providers/vagrant/machine-lab,config/static-pods}.test.ts',
];
/** These judge or render many whole runs each, which takes too long for `npm run test:fast`. */
const ON_JOURNALS = [
  'test/{journals,drawn}/*.test.ts',
  'test/fixtures/runs/cases/*.test.ts',
  'test/unit/example.test.ts',
  'harness/judge/results/judge.test.ts',
  'harness/report/reporters/totals.test.ts',
];

const WITHOUT_HOSTS = {
  setupFiles: ['test/properties.ts'],
  // Labs are found through the engine: those of this machine must be out of sight, and out of reach.
  env: { DOCKER_HOST: 'unix:///nowhere.sock' },
  // Loading the modules again for every file would take a third of the time.
  isolate: false,
  // These limits only end tests that hang. No test is about speed.
  testTimeout: 120_000,
  hookTimeout: 120_000,
};
const WITH_COMMAND = { ...WITHOUT_HOSTS, globalSetup: ['test/compiled.mjs'] };

const ON_HOSTS = {
  globalSetup: ['test/hosts/global-setup.ts'],
  testTimeout: 600_000,
  hookTimeout: 1_800_000,
};
/** Several clusters at once would only fight for the same cores. */
const ON_CLUSTERS = { ...ON_HOSTS, fileParallelism: false, testTimeout: 1_800_000 };
const WITH_PACKAGE = { ...ON_CLUSTERS, globalSetup: [...ON_HOSTS.globalSetup, 'test/packed.ts'] };

/** With the tests of a folder of the same name, unless the settings name others. */
function project(
  name: string,
  settings: TestProjectInlineConfiguration['test'],
): TestProjectInlineConfiguration {
  return {
    plugins: [uncachedScenarios],
    test: { name, include: [`test/${name}/**/*.test.ts`], ...settings },
  };
}

export default defineConfig({
  test: {
    // One more than there are cores, because many tests wait for processes that they started.
    maxWorkers: availableParallelism() + 1,
    experimental: { fsModuleCache: true },
    tags: [
      {
        name: 'night',
        description: 'Too slow for npm test. The parts slow-tests and day run it every night.',
      },
    ],
    projects: [
      project('unit', {
        ...WITHOUT_HOSTS,
        include: [
          '{harness,fixtures}/**/*.test.ts',
          'test/{unit,fixtures,undo,support,runner,distributions,snapshots}/**/*.test.ts',
          'test/{advice,commits}/*.test.ts',
          'test/night/{parts,shared-lab}.test.ts',
        ],
        exclude: [...TIMED, ...WITH_PROGRAMS, ...ON_JOURNALS],
      }),
      project('journals', { ...WITHOUT_HOSTS, include: ON_JOURNALS }),
      project('programs', { ...WITH_COMMAND, include: WITH_PROGRAMS, exclude: TIMED }),
      project('timed', {
        ...WITH_COMMAND,
        include: TIMED,
        sequence: { groupOrder: 1 },
        testTimeout: 20_000,
      }),
      project('browser', {
        globalSetup: ['test/browser/global-setup.ts'],
        testTimeout: 60_000,
        hookTimeout: 600_000,
      }),
      project('hosts', { ...ON_HOSTS, exclude: [TIMED_ON_HOSTS] }),
      project('day', { ...ON_CLUSTERS, include: ['test/day/*.test.ts', TIMED_ON_HOSTS] }),
      project('clusters', { ...ON_CLUSTERS, include: ['test/{clusters,ssh,bugs,drills}/*.test.ts'] }),
      // Each file starts an engine of its own.
      project('machines', { ...ON_CLUSTERS, globalSetup: [] }),
      project('release', WITH_PACKAGE),
      project('legacy', { ...ON_CLUSTERS, globalSetup: ['test/legacy/global-setup.ts'] }),
      project('diagrams', {
        include: ['test/night/diagrams.test.ts'],
        testTimeout: 600_000,
        hookTimeout: 900_000,
      }),
      project('remedies', {
        include: ['test/advice/real/*.test.ts'],
        testTimeout: 60_000,
        hookTimeout: 120_000,
      }),
      // Each file starts an etcd on the same ports.
      project('watch', { fileParallelism: false, testTimeout: 180_000, hookTimeout: 120_000 }),
      project('workloads', { fileParallelism: false, testTimeout: 1_500_000 }),
      project('power', { testTimeout: 600_000 }),
      // Machines that are emulated on a busy machine boot for minutes.
      project('vagrant', { testTimeout: 900_000, hookTimeout: 1_800_000 }),
    ],
  },
});
