// Everything that `npm test` leaves out: the parts of the night, and those that run only before a release.
import { type Part, program, vitest } from '../runner/part.ts';
import { VAGRANT_PACKAGES, whyNoBox } from './vagrant/packages.ts';
import { GROUPS } from './scenarios/groups.ts';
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

/** Other groups have the faults and steps of these, so only `npm run journals` runs them. */
const COVERED_GROUPS = ['repeated', 'any-endpoint', 'upgrade-after-moving-vip', 'upgrade-interrupted'];

/** The seed chooses the targets, and the faults of soak. */
const scenarioParts = (seed: number): readonly NightPart[] =>
  GROUPS.filter(({ name }) => !COVERED_GROUPS.includes(name)).map((group): NightPart => ({
    name: `scenarios/${group.name}`,
    minutes: group.minutes,
    argv: program('test/night/scenarios/main.ts', group.name, String(seed)),
    ...(group.sharesLab && { sharesLab: true }),
    ...(group.hasKubeVip && { whyNot: () => whyNotWith('kube-vip') }),
  }));

const undo = (name: string, minutes: number, ...flags: readonly string[]): NightPart => ({
  name: `undo/${name}`,
  minutes,
  argv: program('test/night/undo/main.ts', ...flags),
});

/** Runs the test of <folder>/<folder>.test.ts whose title begins with the name. */
const oneTest = (folder: string, name: string, minutes: number): NightPart => ({
  name: `${folder}/${name}`,
  minutes,
  argv: vitest('clusters', `test/night/${folder}/${folder}.test.ts`, '-t', `^${name} `),
});

/** A whole catalogue takes an hour or more, so each has only its most different entries here. */
const CATALOGUE_SAMPLES: readonly NightPart[] = [
  oneTest('commits', 'firewall-forgets-workers', 8),
  oneTest('rollouts', 'apiservers-together', 6),
  oneTest('drills', 'replace-one', 4),
  oneTest('bugs', 'readiness', 5),
  {
    name: 'oldest-release',
    minutes: 3,
    argv: vitest('clusters', 'test/night/clusters/releases', '-t', 'v1.29'),
  },
];

const onCluster = (name: string, minutes: number, ...files: readonly string[]): NightPart => ({
  name,
  minutes,
  argv: vitest('clusters', ...files.map((file) => `test/night/clusters/${file}.test.ts`)),
});

/** Each builds a lab with a real pod network, and boots it again from its saved disks. */
export const POD_NETWORK_PARTS: readonly NightPart[] = [
  { ...oneTest('installers', 'calico', 20), whyNot: () => whyNotWith('calico') ?? whyNotWith('kube-vip') },
  { ...oneTest('installers', 'cilium', 10), whyNot: () => whyNotWith('cilium') },
];

/** @param path the beginning of the paths of test files, below test/night */
const nightTests = (path: string): readonly string[] => vitest('night', `test/night/${path}`);
const isolated = (path: string): readonly string[] => program('test/night/isolated.ts', `test/night/${path}`);

const OTHERS: readonly NightPart[] = [
  // Together, these two run every test with the tag night.
  {
    name: 'slow-tests',
    minutes: 5,
    argv: vitest(['unit', 'journals', 'programs', 'browser', 'timed', 'hosts'], '--tags-filter', 'night'),
  },
  { name: 'day', minutes: 9, argv: vitest('day') },
  { name: 'diagrams', minutes: 4, argv: nightTests('diagrams/') },
  { name: 'packaging', minutes: 11, argv: vitest('release', 'test/night/release/') },
  {
    name: 'remedies',
    minutes: 3,
    argv: isolated('remedies/'),
    packages: ['haproxy', 'keepalived', 'nginx', 'libnginx-mod-stream'],
  },
  { name: 'watch', minutes: 5, argv: isolated('watch/') },
  { name: 'workloads', minutes: 13, argv: isolated('workloads/') },
  onCluster('lab', 12, 'run'),
  onCluster('database', 10, 'database'),
  { ...onCluster('application', 7, 'application'), whyNot: () => whyNotWith('helm') },
  onCluster('start-lab', 11, 'start-lab'),
  onCluster('vitest-example', 8, 'vitest-example'),
  onCluster('lab-facts', 8, 'lab-facts'),
  onCluster('user-files', 4, 'user-files'),
  oneTest('installers', 'commands', 15),
  oneTest('installers', 'kubeadm', 16),
  { ...oneTest('installers', 'k0s', 8), whyNot: () => whyNotWith('k0s') },
  onCluster('copy', 12, 'copy'),
  onCluster('attach', 14, 'attach'),
  onCluster('safety', 14, 'safety'),
  onCluster('bare-hosts', 10, 'provision', 'centos'),
  onCluster('pods', 10, 'talos'),
  onCluster('workers', 5, 'workers'),
  onCluster('change', 4, 'change'),
  { name: 'without-root', minutes: 4, argv: nightTests('machines/without-root') },
  {
    name: 'engine-in-vm',
    minutes: 18,
    argv: nightTests('machines/engine-in-vm'),
    packages: ['qemu-system-x86', 'openssh-client', 'e2fsprogs'],
  },
  {
    name: 'kernel-shield',
    minutes: 8,
    argv: nightTests('machines/kernel-shield'),
    packages: ['qemu-system-x86', 'openssh-client', 'e2fsprogs'],
  },
  {
    name: 'real-faults',
    minutes: 8,
    argv: nightTests('machines/real-faults'),
    packages: ['qemu-system-x86', 'e2fsprogs'],
  },
  { name: 'remedies-on-cluster', minutes: 15, argv: program('test/night/remedies-on-cluster/main.ts') },
  onCluster('gitlab-job', 5, 'gitlab-job'),
  onCluster('own-labs', 3, 'own-labs'),
  onCluster('saved-labs', 16, 'saved-labs'),
  { name: 'v1.4.5', minutes: 10, argv: vitest('legacy', 'test/night/legacy/run') },
  { name: 'v1.4.5-plan', minutes: 5, argv: vitest('legacy', 'test/night/legacy/seed') },
  { name: 'power', minutes: 3, argv: nightTests('power/'), packages: ['user-mode-linux', 'e2fsprogs'] },
  {
    name: 'vagrant',
    minutes: 17,
    argv: program('test/night/vagrant/main.ts'),
    packages: VAGRANT_PACKAGES,
    whyNot: whyNoBox,
  },
];

/** All parts. Those that share a lab come first, so that it is created once. */
export function partsWith(seed: number): readonly NightPart[] {
  const parts = [
    ...scenarioParts(seed),
    { ...undo('lab', 14, '--once'), sharesLab: true as const },
    // The undo scripts are the same on an attached cluster, so only its access and its timers need a test.
    undo('ssh', 4, '--over=ssh', '--only=isolate-host', '--column=SIGKILL,network lost'),
    ...CATALOGUE_SAMPLES,
    ...OTHERS,
    ...POD_NETWORK_PARTS,
  ];
  return [...parts.filter(({ sharesLab }) => sharesLab), ...parts.filter(({ sharesLab }) => !sharesLab)];
}
