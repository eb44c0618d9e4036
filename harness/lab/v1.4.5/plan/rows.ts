// Lists all installation steps from chapter 3 of the design document, in order.
import type { InstallStep } from './row.ts';
import { POST_INSTALL_STEPS } from './rows/post-install.ts';
import { COMPONENT_INSTALL_STEPS } from './rows/components.ts';
import { ETCD_INSTALL_STEPS } from './rows/etcd.ts';
import { KEEPALIVED_INSTALL_STEPS } from './rows/keepalived.ts';
import { MASTER_INSTALL_STEPS } from './rows/masters.ts';
import { NODE_INSTALL_STEPS } from './rows/nodes.ts';
import { HOST_PREPARATION_STEPS } from './rows/preparation.ts';

export const INSTALL_STEPS: readonly InstallStep[] = [
  ...ETCD_INSTALL_STEPS,
  ...HOST_PREPARATION_STEPS,
  ...MASTER_INSTALL_STEPS,
  ...NODE_INSTALL_STEPS,
  ...COMPONENT_INSTALL_STEPS,
  ...KEEPALIVED_INSTALL_STEPS,
  ...POST_INSTALL_STEPS,
];
