// Public bugs that holdfast finds again (docs/track-record.md): the words of `holdfast run` that fail, and those that pass.

export interface Bug {
  readonly name: string;
  readonly minutes: number;
  readonly broken: readonly string[];
  /** A failed check, as "<name>: <explanation>". */
  readonly shows: RegExp;
  readonly control: readonly string[];
}

const own = (name: string): string => `test/night/bugs/${name}.scenario.ts`;
const UPGRADE = ['upgrade-control-plane', '--kubernetes', 'v1.33.4', '--limit', 'bystanders outage 0s'];

export const BUGS: readonly Bug[] = [
  {
    name: 'statefulset',
    minutes: 22,
    broken: [...UPGRADE, '--topology', 'test/night/bugs/to-v1.34.0.yaml'],
    shows:
      /^limits-kept: 1 bystander .*StatefulSet default\/witness was replaced \(its controller rolled out/,
    control: UPGRADE,
  },
  {
    name: 'dns',
    minutes: 12,
    broken: [own('dead-dns'), '--kubernetes', 'v1.30.3'],
    shows: /^limits-kept: .*dns-from-\S+-reused/,
    control: [own('dead-dns')],
  },
  {
    name: 'readiness',
    minutes: 5,
    broken: [own('with-probe')],
    shows: /^limits-kept: 1 bystander .*Deployment default\/shop left its Service/,
    control: [own('without-probe')],
  },
  {
    name: 'restore',
    minutes: 7,
    broken: [own('plain-restore')],
    shows: /^cluster-whole: A watch that ran throughout/,
    control: ['etcd-snapshot-restore'],
  },
  {
    name: 'leases',
    minutes: 5,
    broken: [own('holders-without-api')],
    shows: /^limits-kept: 1 bystander .*Deployment default\/hasty restarted and lost its lease/,
    control: [own('holders-in-peace')],
  },
];
