// Edits of recorded journals that do not fail, although clients lost the API. They are work for the judge, so these lists may only shrink.
import type { EditName } from './edits.ts';

type Scenarios = Readonly<Record<EditName, readonly string[]>>;

export const STILL_PASSING: Scenarios = {
  'the API is down during the fault': [
    'cold-boot-cluster',
    'drop-vrrp-only',
    'etcd-member-down',
    'etcd-member-replaced',
    'flap-vip-holder-link',
    'hang-keepalived-on-vip-holder',
    'partition-masters',
    'power-off-all-masters',
    'power-off-node1',
  ],
  'the API is down after the healing': [
    'cold-boot-cluster',
    'cut-vip-holder-from-etcd',
    'drop-vrrp-only',
    'etcd-member-down',
    'etcd-member-replaced',
    'flap-vip-holder-link',
    'hang-keepalived-on-vip-holder',
    'heal-logapi',
    'isolate-standby',
    'join-with-bad-token',
    'kill-controller-manager-leader',
    'kill-kubelet-on-standby',
    'kill-kubelet-on-vip-holder',
    'kill-scheduler-leader',
    'new-service-after-vip-moved',
    'partition-masters',
    'power-off-all-masters',
    'power-off-master2',
    'power-off-node1',
    'reboot-vip-holder',
    'roll-logapi-while-master2-down',
    'scale-logapi-while-master2-down',
    'soak',
    'stop-keepalived-on-vip-holder',
  ],
  'every fourth request fails': [
    'cold-boot-cluster',
    'drop-vrrp-only',
    'etcd-member-down',
    'etcd-member-replaced',
    'flap-vip-holder-link',
    'hang-keepalived-on-vip-holder',
    'partition-masters',
    'power-off-all-masters',
    'power-off-node1',
  ],
};

/** Mostly because a busy moment of the machine excuses an outage of any length. */
export const STILL_INCONCLUSIVE: Scenarios = {
  'the API is down during the fault': [
    'hang-apiserver-on-vip-holder',
    'reboot-vip-holder',
    'scale-logapi-while-master2-down',
    'worst-phase',
  ],
  'the API is down after the healing': [
    'hang-apiserver-on-vip-holder',
    'join-node-while-vip-moves',
    'power-off-two-masters',
  ],
  'every fourth request fails': [
    'hang-apiserver-on-vip-holder',
    'reboot-vip-holder',
    'scale-logapi-while-master2-down',
    'worst-phase',
  ],
};
