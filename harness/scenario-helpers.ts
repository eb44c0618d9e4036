// What the built-in scenarios use beside the library. The package does not export it.
export { randomBootstrapToken } from './lab/build/kubeadm.ts';
export { reproducePreflightErrors } from './lab/build/preflight.ts';
export {
  createExpiredToken,
  deleteNode,
  hasKubeletKubeconfig,
  joinExpectingError,
  joinNode,
  labelAllNodes,
  whyNodeIsNotReady,
} from './lab/build/rejoin.ts';
export { switchDnsVariant } from './lab/build/steps/dns.ts';
export { renewCertificates } from './maintenance/renew-certificates.ts';
export { replaceNode } from './maintenance/replace-node.ts';
export { clearEtcdSnapshot, restoreEtcd, saveEtcd } from './maintenance/restore-etcd.ts';
export { clearUpgrade, outdatedMasters, prepareUpgrade } from './maintenance/upgrade-programs.ts';
export { upgradeKubelet, upgradePods } from './maintenance/upgrade.ts';
export { WORKLOAD_SCENARIO_PROBES } from './measure/probes/probe.ts';
export { describeIncompleteRollout, describeLogapiState } from './measure/workload/logapi.ts';
export { demandNewService } from './scenario/new-service.ts';
export { performSchedule, soakSchedule } from './scenario/soak.ts';
