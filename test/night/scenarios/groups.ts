// Every scenario, in groups that run on one lab.
import { SUITES } from '../../../scenarios/suites.ts';
import { NOT_RECORDED } from '../../no-lab/journals/not-recorded.ts';
import { type Expected, weakness } from '../../support/verdicts.ts';

export interface Group extends Expected {
  readonly name: string;
  readonly scenarios: readonly string[];
  /** About how long it takes on two cores. */
  readonly minutes: number;
  readonly kubernetes?: string;
  /** The name or the path of a topology. Default: the default lab. */
  readonly topology?: string;
  readonly hasKubeVip?: true;
  /** It uses the default lab and leaves it as it was, so other parts of the night can use that lab too. */
  readonly sharesLab?: true;
}

const suite = (name: string): readonly string[] => SUITES[name] ?? [];
const upgrade = (name: string, minutes: number): Group => ({
  name,
  scenarios: [name],
  minutes,
  kubernetes: 'v1.33.4',
});

const BEHIND_BALANCER = [
  'stop-balancer-on-vip-holder',
  'stop-balancer-on-each-holder',
  'hang-balancer-on-vip-holder',
  'every-standby-takes-over',
];

/** Kinds of failure that the suite quick leaves out. */
const CORE = [
  'hang-apiserver-on-vip-holder',
  'stop-keepalived-on-vip-holder',
  'kill-controller-manager-leader',
  'partition-masters',
  'power-off-node1',
  'cold-boot-cluster',
  'etcd-leader-down',
];

/** The parts day and start-lab run the first of these, and the others repeat failovers of other scenarios. */
const REPEATED = [
  ...suite('quick'),
  'kill-kubelet-on-standby',
  'power-off-master2',
  'power-off-each-host',
  'every-master-takes-over',
  'worst-phase',
];

export const GROUPS: readonly Group[] = [
  { name: 'core', scenarios: CORE, minutes: 5, sharesLab: true },
  {
    name: 'nightly',
    scenarios: suite('nightly').filter((name) => ![...CORE, ...BEHIND_BALANCER, ...REPEATED].includes(name)),
    minutes: 18,
    sharesLab: true,
  },
  { name: 'repeated', scenarios: REPEATED, minutes: 14, sharesLab: true },
  { name: 'balancer', scenarios: BEHIND_BALANCER, topology: 'kubeadm', minutes: 5 },
  {
    name: 'any-endpoint',
    scenarios: suite('any-endpoint').filter((name) => !suite('nightly').includes(name)),
    minutes: 7,
    sharesLab: true,
  },
  { name: 'without-api', scenarios: ['without-api'], minutes: 2, sharesLab: true },
  {
    name: 'busy',
    scenarios: suite('busy'),
    minutes: 10,
    sharesLab: true,
    unavailable: Object.keys(NOT_RECORDED),
    accept: weakness(
      'impaired-holder-keeps-vip',
      ['small-mtu-on-vip-holder'],
      'repair',
      'the health check sends no large packet',
    ),
  },
  { name: 'maintenance', scenarios: suite('maintenance'), minutes: 11 },
  { name: 'kube-vip', scenarios: ['hang-kube-vip-on-vip-holder'], minutes: 2, hasKubeVip: true },
  {
    name: 'no-vip',
    scenarios: ['power-off-endpoint-host'],
    topology: `${import.meta.dirname}/no-vip.yaml`,
    accept: weakness('endpoint-on-one-host', ['power-off-endpoint-host'], 'repair', 'the design has no VIP'),
    minutes: 3,
  },
  upgrade('upgrade-control-plane', 11),
  upgrade('upgrade-after-moving-vip', 6),
  upgrade('upgrade-interrupted', 8),
];
