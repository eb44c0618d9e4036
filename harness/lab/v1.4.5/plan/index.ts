// Profile v1.4.5: the original stack of the design document, Kubernetes v1.4.5 on CentOS 7.2. It needs a bundle of rpms and
// images that holdfast cannot provide.
import { V145_VERSION } from './names.ts';

export const V145_PROFILE = {
  name: V145_VERSION,
  summary:
    'an installation guide of 2016, followed step by step (docs/seed-v1.4.5.md), from rpms and images that you provide',
} as const;
