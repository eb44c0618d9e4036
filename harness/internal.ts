// The helpers of the built-in scenarios. They stay exported, because earlier versions offered them, but are not supported.
/** @internal */
export { switchDnsVariant as useDns } from './lab/build/steps/dns.ts';
/** @internal */
export {
  reproducePreflightErrors,
  // This alias, like the other aliases below, keeps a name from holdfast 0.1 working.
  reproducePreflightErrors as rehearsePitfalls,
} from './lab/build/preflight.ts';
/** @internal */
export { randomBootstrapToken as randomToken } from './lab/build/kubeadm.ts';
/** @internal */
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
/** @internal */
export { renewCertificates } from './maintenance/renew-certificates.ts';
/** @internal */
export { replaceNode } from './maintenance/replace-node.ts';
/** @internal */
export { clearEtcdSnapshot, restoreEtcd, saveEtcd } from './maintenance/restore-etcd.ts';
/** @internal */
export { upgradeKubelet, upgradePods } from './maintenance/upgrade.ts';
/** @internal */
export { clearUpgrade, outdatedMasters, prepareUpgrade } from './maintenance/upgrade-programs.ts';
/** @internal */
export { demandNewService } from './scenario/new-service.ts';
/** @internal */
export { performSchedule, soakSchedule } from './scenario/soak.ts';
/** @internal */
export { WORKLOAD_SCENARIO_PROBES as WORKLOAD_FIRST } from './measure/probes/probe.ts';
/** @internal */
export {
  describeLogapiState as inWords,
  describeIncompleteRollout as missingOf,
} from './measure/workload/logapi.ts';
