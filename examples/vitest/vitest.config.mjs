// A test includes the recovery of the cluster, and stop() collects the logs of its hosts.
export default { test: { testTimeout: 300_000, hookTimeout: 120_000 } };
