import { kubeletRestart } from './kubelet-restart.ts';

export default kubeletRestart({});
