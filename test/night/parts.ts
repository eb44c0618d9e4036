// The parts of the night: everything that `npm test` leaves out.
import { SUBJECTS } from '../distributions/clusters.ts';
import { type Part, program, vitest } from '../runner/part.ts';
import { columnsOver } from '../undo/columns.ts';
import { VAGRANT_PACKAGES, whyNoBox } from '../vagrant/packages.ts';
import { GROUPS, QUICK_TEN_TIMES } from './groups.ts';
import { programPath, whyNotWith } from './programs.ts';

import { BUGS } from '../bugs/bugs.ts';

export interface NightPart extends Part {
  /** About how long it takes on two cores; shards are cut by it. */
  readonly minutes: number;
}

const SCENARIOS = [...GROUPS, QUICK_TEN_TIMES].map((group): NightPart => ({
  name: group === QUICK_TEN_TIMES ? group.name : `scenarios/${group.name}`,
  minutes: group.minutes,
  argv: program('test/night/scenarios.ts', group.name),
  ...(group.hasKubeVip && { whyNot: () => whyNotWith('kube-vip') }),
}));

const undo = (name: string, minutes: number, ...flags: readonly string[]): NightPart => ({
  name: `undo/${name.toLowerCase().replaceAll(/\W+/g, '-')}`,
  minutes,
  argv: program('test/undo/main.ts', ...flags),
});

/** Over SSH and through pods, the endings in which a host has to heal itself. */
const UNDO = [
  ...columnsOver('docker').map((column) => undo(column, 24, '--column', column)),
  undo('ssh-sigkill', 35, '--over', 'ssh', '--column', 'SIGKILL'),
  undo('ssh-network-lost', 45, '--over', 'ssh', '--column', 'network lost'),
  undo('pods-sigkill', 25, '--over', 'pods', '--column', 'SIGKILL'),
];

const DISTRIBUTIONS = SUBJECTS.map(({ name, program: real, needsProgram }): NightPart => {
  const path = real && programPath(real);
  return {
    name: `distributions/${name}`,
    minutes: 16,
    argv: program('test/distributions/main.ts', '--only', name, ...(path ? [`--${real}`, path] : [])),
    ...(real && needsProgram && { whyNot: () => whyNotWith(real) }),
  };
});

const onCluster = (name: string, minutes: number, ...files: readonly string[]): NightPart => ({
  name,
  minutes,
  argv: vitest('clusters', ...files.map((file) => `test/${file}.test.ts`)),
});

const OWN_KERNEL = ['user-mode-linux', 'e2fsprogs'];

export const PARTS: readonly NightPart[] = [
  { name: 'random', minutes: 4, argv: vitest('unit'), env: { HOLDFAST_TEST_SEED: 'new' } },
  { name: 'diagrams', minutes: 4, argv: vitest('diagrams') },
  { name: 'packaging', minutes: 10, argv: vitest('release') },
  {
    name: 'remedies',
    minutes: 3,
    argv: program('test/night/isolated.ts', 'remedies'),
    packages: ['haproxy', 'keepalived', 'curl', 'openssl', 'iproute2'],
  },
  {
    name: 'watch',
    minutes: 5,
    argv: program('test/night/isolated.ts', 'watch'),
    packages: ['curl', 'openssl', 'iproute2'],
  },
  onCluster('lab', 12, 'clusters/run'),
  onCluster('attach', 18, 'clusters/attach'),
  onCluster('guard', 35, 'clusters/guard'),
  onCluster('bare-hosts', 18, 'clusters/provision', 'ssh/provision'),
  onCluster('pods', 9, 'clusters/talos'),
  onCluster('workers', 5, 'clusters/distribution'),
  onCluster('change', 4, 'clusters/change'),
  onCluster('macos', 4, 'clusters/macos'),
  { ...onCluster('cgroup-v2', 10, 'clusters/cgroup-v2'), packages: OWN_KERNEL },
  { name: 'remedies-on-cluster', minutes: 14, argv: program('test/advice/running/main.ts') },
  { name: 'defects', minutes: 45, argv: program('test/defects/main.ts') },
  ...BUGS.map(({ name, minutes }) => ({
    name: `bugs/${name}`,
    minutes,
    argv: vitest('clusters', 'test/bugs/bugs.test.ts', '-t', `^${name} `),
  })),
  ...SCENARIOS,
  ...UNDO,
  ...DISTRIBUTIONS,
  { name: 'releases', minutes: 18, argv: program('test/compatibility/main.ts') },
  { name: 'v1.4.5', minutes: 15, argv: vitest('legacy') },
  { name: 'power', minutes: 3, argv: vitest('power'), packages: OWN_KERNEL },
  {
    name: 'vagrant',
    minutes: 20,
    argv: program('test/vagrant/main.ts'),
    packages: VAGRANT_PACKAGES,
    whyNot: whyNoBox,
  },
  { name: 'vagrant-verdict', minutes: 12, argv: program('test/vagrant/verdict.ts'), whyNot: whyNoBox },
];
