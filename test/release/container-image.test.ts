// The container image of holdfast.
import { afterAll, beforeAll, expect, test } from 'vitest';
import { capabilitiesWithout, missingCapabilities } from '../../harness/hosts/engine/capabilities.ts';
import { buildImage, IMAGE, removeImage, run } from '../support/images/holdfast-image.ts';

beforeAll(buildImage);
afterAll(removeImage);

test('it contains the command', async () => {
  expect(await run('docker', 'run', '--rm', IMAGE, '--version')).toMatch(/^\d+\.\d+\.\d+\n$/);
});

test("it can create labs with this machine's engine", async () => {
  // Like --privileged, which fails on machines that lack a capability.
  const { CapAdd, CapDrop } = capabilitiesWithout(await missingCapabilities());
  const privileges = [
    ...CapAdd.map((name) => `--cap-add=${name}`),
    ...CapDrop.map((name) => `--cap-drop=${name}`),
  ];
  const socket = '/var/run/docker.sock:/var/run/docker.sock';
  const options = ['--rm', '--network=host', '--pid=host', '--env=HOLDFAST_KUBERNETES', '--volume', socket];
  // Its exit code is 0 only if no requirement is missing.
  const findings = await run('docker', 'run', ...options, ...privileges, IMAGE, 'doctor');
  expect(findings).toContain('This machine can run holdfast.');
});
