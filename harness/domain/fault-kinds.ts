// The names under which journals record faults and maintenance. A new name does not compile until it is here, and has a label for reports.

export type ProcessFaultKind = 'kill-process' | 'stop-process' | 'pause-process' | 'crash-loop';

export type HostFaultKind =
  | 'power-off'
  | 'destroy-host'
  | 'reboot'
  | 'freeze'
  | 'cpu-hog'
  | 'memory-pressure'
  | 'disk-full'
  | 'disk-slow'
  | 'etcd-data-lost'
  | 'etcd-full'
  | 'etcd-defragment'
  | 'clock-step'
  | 'isolate-host'
  | 'partition'
  | 'cut-link'
  | 'drop-vrrp'
  | 'flap-link'
  | 'packet-loss'
  | 'large-packets-lost'
  | 'bandwidth'
  | 'delay'
  | 'interface-down'
  | 'leave-cluster'
  | 'drain'
  | 'webhook-silent'
  | 'api-flood'
  | 'expired-certs';

/** Only older journals have "upgrade". */
export type MaintenanceKind =
  'upgrade' | 'kubeadm-upgrade' | 'kubelet-upgrade' | 'renew-certificates' | 'replace-node' | 'restore-etcd';
