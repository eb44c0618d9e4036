// Scenarios without a journal. `npm run journals -- <scenario>` records one.

/** Scenario → why it has none. */
export const NOT_RECORDED: Readonly<Record<string, string>> = {
  'clock-step-on-standby': 'needs hosts with clocks of their own, which containers lack',
  'delay-on-etcd-leader': 'needs a kernel with netem',
  'power-off-endpoint-host': 'fails on every design that it applies to; see cases/endpoint-host-off',
};
