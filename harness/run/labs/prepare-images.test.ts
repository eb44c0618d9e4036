import { expect, test } from 'vitest';
import { releaseProfile } from '../../lab/images/profiles/index.ts';
import { requireSupportedCgroupVersion } from './prepare-images.ts';

test('kubelet v1.17 and v1.18 are refused on a machine with cgroup v2', () => {
  for (const version of ['v1.17.0', 'v1.18.20']) {
    expect(() => {
      requireSupportedCgroupVersion(releaseProfile(version), { CgroupVersion: '2' });
    }).toThrow(`Kubernetes ${version} cannot run on this machine: its kubelet does not start with cgroup v2`);
  }
  requireSupportedCgroupVersion(releaseProfile('v1.19.0'), { CgroupVersion: '2' });
  requireSupportedCgroupVersion(releaseProfile('v1.18.20'), { CgroupVersion: '1' });
});
