import { kubeletRestart } from './kubelet-restart.ts';

export default kubeletRestart({ readinessProbe: { httpGet: { path: '/readyz', port: 8080 } } });
