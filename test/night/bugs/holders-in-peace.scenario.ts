import { scenario } from '../../../harness/index.ts';
import withoutHarm from '../../../scenarios/kill-kubelet-on-standby.scenario.ts';
import { setting } from './lease-holders.ts';

export default scenario({ ...withoutHarm, setting, limits: ['bystanders outage 0s'] });
