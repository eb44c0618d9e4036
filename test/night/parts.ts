// Everything that `npm test` leaves out: the parts of the night, and those that run only before a release.
import { BUGS } from './bugs/bugs.ts';
import { COMMITS, REMOVED_ROLES, UNCHANGED } from './commits/catalogue.ts';
import { ROUNDS } from './defects/catalogue.ts';
import { HALVES } from './degraded/states.ts';
import { SUBJECTS } from './distributions/clusters.ts';
import { DRILLS } from './drills/catalogue.ts';
import { ROLLOUTS } from './rollouts/catalogue.ts';
import { type Part, program, vitest } from '../runner/part.ts';
import { VAGRANT_PACKAGES, whyNoBox } from './vagrant/packages.ts';
import { ALL_GROUPS } from './scenarios/groups.ts';
import { whyNotWith } from './programs.ts';

export interface NightPart extends Part {
  /** About how long it takes on two cores; shards are cut by it. */
  readonly minutes: number;
  /** It uses the default lab and leaves it as it was. */
  readonly sharesLab?: true;
}

export const NIGHT: readonly string[] = [
  'scenarios/core',
  'undo/lab',
  'slow-tests',
  'watch',
  'start-lab',
  'installers/kubeadm',
  'commits/firewall-forgets-workers',
  'rollouts/apiservers-together',
  'drills/replace-one',
  'v1.4.5',
  // Only this part can step a clock and undo that.
  'power',
];

/** The seed chooses the targets, and the faults of soak. */
const scenarioParts = (seed: number): readonly NightPart[] =>
  ALL_GROUPS.map((group): NightPart => ({
    name: `scenarios/${group.name}`,
    minutes: group.minutes,
    argv: program('test/night/scenarios/main.ts', group.name, String(seed)),
    ...(group.sharesLab && { sharesLab: true }),
    ...(group.hasKubeVip && { whyNot: () => whyNotWith('kube-vip') }),
  }));

const undo = (name: string, minutes: number, over: string): NightPart => ({
  name: `undo/${name}`,
  minutes,
  argv: program('test/night/undo/main.ts', '--once', '--over', over),
});

function drawnScenarios(seed: number, count: number): NightPart {
  return {
    name: 'drawn',
    // With its share of the time that its cluster takes to build.
    minutes: 2 * count,
    argv: program('test/night/drawn/main.ts', '--seed', String(seed), '--count', String(count)),
  };
}

/** Runs the test of <folder>/<folder>.test.ts whose title begins with the name. */
const oneTest = (folder: string, name: string, minutes: number): NightPart => ({
  name: `${folder}/${name}`,
  minutes,
  argv: vitest('clusters', `test/night/${folder}/${folder}.test.ts`, '-t', `^${name} `),
});

const distributionParts = (seed: number): readonly NightPart[] =>
  SUBJECTS.map(({ name, program: real, needsProgram }) => ({
    ...oneTest('distributions', name, 16),
    env: { HOLDFAST_SEED: String(seed) },
    ...(real && needsProgram && { whyNot: () => whyNotWith(real) }),
  }));

const DEFECTS = [0, 1].map((half): NightPart => {
  const rounds = ROUNDS.filter((_, index) => index % 2 === half).map((names) => names.join(','));
  return {
    name: `defects/${half + 1}`,
    minutes: 38,
    argv: program('test/night/defects/main.ts', '--control', ...rounds),
  };
});

/** Each commit gets a lab of its own. Small parts fill the gaps between the long ones. */
const COMMITS_TO_EXAMPLE = [UNCHANGED, ...COMMITS.map(({ name }) => name), ...Object.keys(REMOVED_ROLES)].map(
  (name) => oneTest('commits', name, name === UNCHANGED ? 4 : 2.5),
);

const onCluster = (name: string, minutes: number, ...files: readonly string[]): NightPart => ({
  name,
  minutes,
  argv: vitest('clusters', ...files.map((file) => `test/night/clusters/${file}.test.ts`)),
});

/** @param path the beginning of the paths of test files, below test/night */
const nightTests = (path: string): readonly string[] => vitest('night', `test/night/${path}`);
const isolated = (path: string): readonly string[] => program('test/night/isolated.ts', `test/night/${path}`);

const OWN_KERNEL = ['user-mode-linux', 'e2fsprogs'];

const OTHERS: readonly NightPart[] = [
  {
    name: 'random',
    minutes: 6,
    argv: vitest(['unit', 'journals', 'programs']),
    env: { HOLDFAST_TEST_SEED: 'new' },
    packages: ['shellcheck', 'tinyproxy-bin', 'docker-registry'],
  },
  // Together, these two run every test with the tag night.
  {
    name: 'slow-tests',
    minutes: 2.5,
    argv: vitest(['unit', 'journals', 'programs', 'browser', 'timed', 'hosts'], '--tags-filter', 'night'),
  },
  { name: 'day', minutes: 7, argv: vitest('day') },
  { name: 'diagrams', minutes: 4, argv: nightTests('diagrams/') },
  { name: 'packaging', minutes: 10, argv: vitest('release', 'test/night/release/') },
  {
    name: 'remedies',
    minutes: 3,
    argv: isolated('remedies/'),
    packages: ['haproxy', 'keepalived', 'nginx', 'libnginx-mod-stream'],
  },
  { name: 'watch', minutes: 5, argv: isolated('watch/') },
  { name: 'workloads', minutes: 14, argv: isolated('workloads/') },
  onCluster('without', 14, 'without'),
  onCluster('gate', 9, 'gate'),
  onCluster('lab', 12, 'run'),
  onCluster('working-in-a-lab', 7, 'working-in-a-lab'),
  onCluster('database', 15, 'database'),
  { ...onCluster('application', 10, 'application'), whyNot: () => whyNotWith('helm') },
  onCluster('start-lab', 10, 'start-lab', 'vitest-example'),
  onCluster('lab-facts', 4, 'lab-facts'),
  onCluster('layouts', 7, 'layouts'),
  onCluster('user-files', 6, 'user-files'),
  oneTest('installers', 'commands', 7),
  oneTest('installers', 'kubeadm', 9),
  { ...oneTest('installers', 'k0s', 5), whyNot: () => whyNotWith('k0s') },
  onCluster('copy', 30, 'copy'),
  onCluster('attach', 18, 'attach'),
  onCluster('safety', 35, 'safety'),
  onCluster('bare-hosts', 18, 'provision', 'provision-over-ssh'),
  onCluster('centos', 10, 'centos'),
  onCluster('pods', 11, 'talos'),
  onCluster('workers', 5, 'distribution'),
  onCluster('change', 4, 'change'),
  onCluster('macos', 4, 'macos'),
  { ...onCluster('cgroup-v2', 10, 'cgroup-v2'), packages: OWN_KERNEL },
  { name: 'without-root', minutes: 4, argv: nightTests('machines/without-root') },
  {
    name: 'engine-in-vm',
    minutes: 33,
    argv: nightTests('machines/engine-in-vm'),
    packages: ['qemu-system-x86', 'openssh-client', 'e2fsprogs'],
  },
  {
    name: 'kernel-shield',
    minutes: 5,
    argv: nightTests('machines/kernel-shield'),
    packages: ['qemu-system-x86', 'openssh-client', 'e2fsprogs'],
  },
  {
    name: 'real-faults',
    minutes: 5,
    argv: nightTests('machines/real-faults'),
    packages: ['qemu-system-x86', 'e2fsprogs'],
  },
  { name: 'remedies-on-cluster', minutes: 14, argv: program('test/night/remedies-on-cluster/main.ts') },
  ...DEFECTS,
  ...COMMITS_TO_EXAMPLE,
  ...Object.entries(HALVES).map(([half, states]) => ({
    name: `degraded/${half}`,
    minutes: 22,
    argv: program('test/night/degraded/main.ts', ...states),
  })),
  ...BUGS.map(({ name, minutes }) => oneTest('bugs', name, minutes)),
  ...ROLLOUTS.map(({ name }) => oneTest('rollouts', name, 4)),
  ...DRILLS.map(({ name }) => oneTest('drills', name, 4)),
  onCluster('releases', 18, 'releases'),
  onCluster('gitlab-job', 6, 'gitlab-job'),
  onCluster('own-labs', 5, 'own-labs'),
  onCluster('saved-labs', 12, 'saved-labs'),
  { name: 'v1.4.5', minutes: 21, argv: vitest('legacy', 'test/night/legacy/') },
  { name: 'power', minutes: 1, argv: nightTests('power/'), packages: OWN_KERNEL },
  {
    name: 'vagrant',
    minutes: 20,
    argv: program('test/night/vagrant/main.ts'),
    packages: VAGRANT_PACKAGES,
    whyNot: whyNoBox,
  },
  { name: 'vagrant-verdict', minutes: 12, argv: program('test/night/vagrant/verdict.ts'), whyNot: whyNoBox },
];

/** All parts. Those that share a lab come first, so that it is created once. */
export function partsWith({
  seed,
  drawn,
}: {
  readonly seed: number;
  readonly drawn: number;
}): readonly NightPart[] {
  const parts = [
    ...scenarioParts(seed),
    { ...undo('lab', 23, 'docker'), sharesLab: true as const },
    undo('ssh', 32, 'ssh'),
    undo('pods', 11, 'pods'),
    drawnScenarios(seed, drawn),
    ...distributionParts(seed),
    ...OTHERS,
  ];
  return [...parts.filter(({ sharesLab }) => sharesLab), ...parts.filter(({ sharesLab }) => !sharesLab)];
}
