/// <reference types="node" preserve="true" />
// What scenarios and programs import from holdfast.
export { useDns } from './cluster/steps/dns.ts';
export {
  reproducePreflightErrors,
  // The name in holdfast 0.1, like the other aliases below.
  reproducePreflightErrors as rehearsePitfalls,
} from './cluster/preflight.ts';
export { randomToken } from './cluster/kubeadm.ts';
export {
  expiredToken,
  deleteNode,
  deleteNode as forgetNode,
  hasIdentity,
  joinNode,
  joinError,
  joinError as joinRefusal,
  labelAllNodes,
  notReady,
} from './cluster/rejoin.ts';
export { renewCertificates } from './cluster/renew-certificates.ts';
export { replaceNode } from './cluster/replace-node.ts';
export { clearEtcdSnapshot, restoreEtcd, saveEtcd } from './cluster/restore-etcd.ts';
export { upgradeKubelet, upgradePods } from './cluster/upgrade.ts';
export { clearUpgrade, outdatedMasters, prepareUpgrade } from './cluster/upgrade-programs.ts';
export { demandNewService } from './scenario/new-service.ts';
export { nodeGraceMs } from './design/facts.ts';
export { leaderTakeoverMs } from './judge/expectations/timers.ts';
export type { DeclaredFaults } from './scenario/declared-faults.ts';
export { performSchedule, soakSchedule } from './scenario/soak.ts';
export { WORKLOAD_FIRST } from './scenario/workload-probes.ts';
export { scenario } from './scenario/definition.ts';
export { inWords, missingOf } from './probes/workload/logapi.ts';
export * from './run/index.ts';
