// The kinds of tests. test/main.ts and test/night/parts.ts say which run when. No test is retried: one that fails now and then has
// found a defect, in holdfast or in itself.
import { availableParallelism } from 'node:os';
import { defineConfig, type Plugin, type TestProjectInlineConfiguration } from 'vitest/config';
import { useOwnLabGroup } from './test/support/own-labs.ts';

useOwnLabGroup();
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
  configureVitest({ defineCacheKeyGenerator }) {
    defineCacheKeyGenerator(({ id }) => (id.endsWith('/scenario/files.ts') ? false : undefined));
  },
};

/** These compare with real time, and can fail beside tests that keep the cores busy at the same priority. */
const TIMED = [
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
  'test/no-lab/programs/{unreachable-hosts,watch,watch-inside}.test.ts',
];

/** These start the command holdfast, or need other programs than Node.js and a shell. */
const WITH_PROGRAMS = [
  'test/no-lab/programs/*.test.ts',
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
  'test/no-lab/journals/**/*.test.ts',
  'test/fixtures/runs/cases/*.test.ts',
  'harness/judge/assembly/judge.test.ts',
  'harness/report/reporters/totals.test.ts',
];

const WITHOUT_HOSTS = {
  setupFiles: ['test/runner/properties.ts'],
  // Labs are found through the engine: those of this machine must be out of sight, and out of reach.
  env: { DOCKER_HOST: 'unix:///nowhere.sock' },
  // Loading the modules again for every file would take a third of the time.
  isolate: false,
  // These limits only end tests that hang. No test is about speed.
  testTimeout: 120_000,
  hookTimeout: 120_000,
};
const WITH_COMMAND = { ...WITHOUT_HOSTS, globalSetup: ['test/runner/compiled.mjs'] };

const ON_HOSTS = {
  globalSetup: ['test/lab/hosts/global-setup.ts'],
  testTimeout: 600_000,
  hookTimeout: 1_800_000,
};
/** Several clusters at once would only fight for the same cores. */
const ON_CLUSTERS = { ...ON_HOSTS, fileParallelism: false, testTimeout: 1_800_000 };
const CLUSTER_FOLDERS = 'test/night/{clusters,bugs,commits,drills,installers,rollouts}';
const WITH_PACKAGE = { ...ON_CLUSTERS, globalSetup: [...ON_HOSTS.globalSetup, 'test/runner/packed.ts'] };

function project(
  name: string,
  include: string[],
  settings: TestProjectInlineConfiguration['test'],
): TestProjectInlineConfiguration {
  // The default of one second would let a busy machine fail a test.
  const expect = { poll: { timeout: 30_000 } };
  return { plugins: [uncachedScenarios], test: { name, include, expect, ...settings } };
}

const testsIn = (folders: string): string[] => [`${folders}/**/*.test.ts`];

export default defineConfig({
  test: {
    // One more than there are cores, because many tests wait for processes that they started.
    maxWorkers: availableParallelism() + 1,
    fsModuleCache: true,
    // As in CI, a missing snapshot fails, and only -u writes it.
    update: 'none',
    tags: [
      {
        name: 'night',
        description: 'Too slow for npm test. The parts slow-tests and day of test/night run it.',
      },
    ],
    projects: [
      project('unit', testsIn('{harness,fixtures,test/{no-lab/unit,fixtures,support,runner}}'), {
        ...WITHOUT_HOSTS,
        exclude: [...TIMED, ...WITH_PROGRAMS, ...ON_JOURNALS],
      }),
      project('journals', ON_JOURNALS, WITHOUT_HOSTS),
      project('programs', WITH_PROGRAMS, { ...WITH_COMMAND, exclude: TIMED }),
      project('timed', TIMED, { ...WITH_COMMAND, sequence: { groupOrder: 1 }, testTimeout: 20_000 }),
      project('browser', testsIn('test/no-lab/browser'), {
        globalSetup: ['test/no-lab/browser/global-setup.ts'],
        testTimeout: 60_000,
        hookTimeout: 600_000,
      }),
      project('hosts', testsIn('test/lab/hosts'), ON_HOSTS),
      project('day', testsIn('test/lab/day'), ON_CLUSTERS),
      project('clusters', testsIn(CLUSTER_FOLDERS), ON_CLUSTERS),
      project('release', testsIn('test/night/release'), WITH_PACKAGE),
      project('legacy', testsIn('test/night/legacy'), {
        ...ON_CLUSTERS,
        globalSetup: ['test/night/legacy/global-setup.ts'],
      }),
      // These start their own engine, machines or apiservers, and need no setup.
      project('night', testsIn('test/night'), {
        ...ON_CLUSTERS,
        globalSetup: [],
        exclude: testsIn(`{${CLUSTER_FOLDERS},test/night/{release,legacy}}`),
      }),
    ],
  },
});
