// Scenarios without a journal. `npm run journals -- <scenario>` records one.

const TO_RECORD = 'not recorded yet';

/** Scenario → why it has none. */
export const NOT_RECORDED: Readonly<Record<string, string>> = {
  'api-flood': TO_RECORD,
  'clock-step-on-standby': TO_RECORD,
  'cpu-overload-on-vip-holder': TO_RECORD,
  'crash-loop-apiserver-on-standby': TO_RECORD,
  'defragment-etcd-leader': TO_RECORD,
  'delay-on-etcd-leader': TO_RECORD,
  'etcd-full': TO_RECORD,
  'etcd-snapshot-restore': TO_RECORD,
  'expired-certificates': TO_RECORD,
  'full-disk-on-standby': TO_RECORD,
  'hang-apiserver': TO_RECORD,
  'hang-kube-vip-on-vip-holder': TO_RECORD,
  'interface-down-on-vip-holder': TO_RECORD,
  'isolate-master': TO_RECORD,
  'kill-apiserver': TO_RECORD,
  'low-bandwidth-on-vip-holder': TO_RECORD,
  'memory-pressure-on-vip-holder': TO_RECORD,
  'packet-loss-on-vip-holder': TO_RECORD,
  'power-off-master': TO_RECORD,
  'reboot-all-in-turn': TO_RECORD,
  'reboot-master': TO_RECORD,
  'reboot-masters-in-turn': TO_RECORD,
  'renew-certificates': TO_RECORD,
  'replace-control-plane-node': TO_RECORD,
  'silent-webhook-blocks-recovery': TO_RECORD,
  'slow-disk-of-etcd-leader': TO_RECORD,
  'small-mtu-on-vip-holder': TO_RECORD,
  'upgrade-after-moving-vip': TO_RECORD,
  'upgrade-control-plane': TO_RECORD,
  'upgrade-interrupted': TO_RECORD,
};
