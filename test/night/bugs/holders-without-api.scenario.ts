import { scenario } from '../../../harness/index.ts';
import withoutApi from '../../../scenarios/without-api.scenario.ts';
import { setting } from './lease-holders.ts';

export default scenario({ ...withoutApi, setting, limits: ['bystanders outage 0s'] });
