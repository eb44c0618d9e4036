// Finding profiles by name.
import { expect, test } from 'vitest';
import { DEFAULT_PROFILE, profileByName, PROFILES } from './index.ts';

test('finds every profile by its unique name', () => {
  for (const profile of PROFILES) expect(profileByName(profile.name)).toBe(profile);
  expect(new Set(PROFILES.map(({ name }) => name)).size).toBe(PROFILES.length);
});

test('rejects unknown names and lists the available ones', () => {
  expect(() => profileByName('v9.9.9')).toThrow(
    `unknown profile "v9.9.9"; available: ${DEFAULT_PROFILE.name}, release`,
  );
});

test('image names have the repository and version of the profile', () => {
  for (const { images, kubernetesVersion } of PROFILES) {
    for (const name of [images.apiServer, images.controllerManager, images.scheduler, images.kubeProxy]) {
      expect(name.startsWith(`${images.repository}/kube-`)).toBe(true);
      expect(name.endsWith(`:${kubernetesVersion}`)).toBe(true);
    }
  }
});
