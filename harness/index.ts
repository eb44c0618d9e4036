/// <reference types="node" preserve="true" />
// The public API: everything that scenarios and other programs can import from holdfast.
export { switchDnsVariant as useDns } from './lab/build/steps/dns.ts';
export {
  reproducePreflightErrors,
  // This alias, like the other aliases below, keeps a name from holdfast 0.1 working.
  reproducePreflightErrors as rehearsePitfalls,
} from './lab/build/preflight.ts';
export { randomBootstrapToken as randomToken } from './lab/build/kubeadm.ts';
export {
  createExpiredToken as expiredToken,
  deleteNode,
  deleteNode as forgetNode,
  hasKubeletKubeconfig as hasIdentity,
  joinNode,
  joinExpectingError as joinError,
  joinExpectingError as joinRefusal,
  labelAllNodes,
  whyNodeIsNotReady as notReady,
} from './lab/build/rejoin.ts';
export { renewCertificates } from './maintenance/renew-certificates.ts';
export { replaceNode } from './maintenance/replace-node.ts';
export { clearEtcdSnapshot, restoreEtcd, saveEtcd } from './maintenance/restore-etcd.ts';
export { upgradeKubelet, upgradePods } from './maintenance/upgrade.ts';
export { clearUpgrade, outdatedMasters, prepareUpgrade } from './maintenance/upgrade-programs.ts';
export { demandNewService } from './scenario/new-service.ts';
export { leaderTakeoverMs, nodeGraceMs } from './timers.ts';
export type { DeclaredFaults } from './scenario/declared-faults.ts';
export { performSchedule, soakSchedule } from './scenario/soak.ts';
export { WORKLOAD_SCENARIO_PROBES as WORKLOAD_FIRST } from './measure/probes/probe.ts';
export { scenario } from './scenario/definition.ts';
export {
  describeLogapiState as inWords,
  describeIncompleteRollout as missingOf,
} from './measure/workload/logapi.ts';
export * from './library.ts';
