// Every scenario, in groups that share a new lab.
import { SUITES } from '../../scenarios/suites.ts';

export interface Group {
  readonly name: string;
  readonly scenarios: readonly string[];
  /** About how long it takes on two cores. */
  readonly minutes: number;
  readonly kubernetes?: string;
  readonly hasKubeVip?: true;
  readonly repeat?: number;
}

const suite = (name: string): readonly string[] => SUITES[name] ?? [];
const upgrade = (name: string, minutes: number): Group => ({
  name,
  scenarios: [name],
  minutes,
  kubernetes: 'v1.33.4',
});

export const GROUPS: readonly Group[] = [
  { name: 'nightly', scenarios: suite('nightly'), minutes: 30 },
  {
    name: 'any-endpoint',
    scenarios: suite('any-endpoint').filter((name) => !suite('nightly').includes(name)),
    minutes: 8,
  },
  { name: 'busy', scenarios: suite('busy'), minutes: 14 },
  { name: 'maintenance', scenarios: suite('maintenance'), minutes: 14 },
  { name: 'without-api', scenarios: ['without-api'], minutes: 3 },
  { name: 'kube-vip', scenarios: ['hang-kube-vip-on-vip-holder'], minutes: 3, hasKubeVip: true },
  upgrade('upgrade-control-plane', 11),
  upgrade('upgrade-after-moving-vip', 6),
  upgrade('upgrade-interrupted', 5),
];

/** Shows how often a healthy lab gets another verdict than pass. */
export const QUICK_TEN_TIMES: Group = {
  name: 'quick-ten-times',
  scenarios: suite('quick'),
  minutes: 38,
  repeat: 10,
};
