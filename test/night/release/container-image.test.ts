// The container image of holdfast.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runLocal } from '../../../harness/hosts/local.ts';
import { capabilityOptionsWithout } from '../../../harness/lab/providers/engine/capabilities.ts';
import { readMachineFacts } from '../../../harness/lab/providers/engine/machine-facts.ts';
import { expectPassed, NO_RETRIES } from '../../support/clusters/expect-passed.ts';
import { remains } from '../../support/clusters/machine-remains.ts';
import { buildImage, IMAGE, removeImage, run } from '../../support/images/holdfast-image.ts';
import { keptFolder } from '../../support/kept-folder.ts';

const SCENARIO = 'kill-kubelet-on-standby';

beforeAll(buildImage);
afterAll(removeImage);

test('it contains the command', async () => {
  expect(await run('docker', 'run', '--rm', IMAGE, '--version')).toMatch(/^\d+\.\d+\.\d+\n$/);
});

test("it creates a lab with this machine's engine, runs a scenario, and removes the lab", async () => {
  // Like --privileged, which fails on machines that lack a capability.
  const { CapAdd, CapDrop } = capabilityOptionsWithout(
    (await readMachineFacts(undefined))?.missingCapabilities ?? [],
  );
  const privileges = [
    ...CapAdd.map((name) => `--cap-add=${name}`),
    ...CapDrop.map((name) => `--cap-drop=${name}`),
    ...['/dev/kmsg', '/dev/fuse'].filter(existsSync).map((path) => `--device=${path}`),
  ];
  const work = keptFolder('container-image');
  // As in docs/release.md.
  const volumes = [
    '/var/run/docker.sock:/var/run/docker.sock',
    `${work}/state:/var/lib/holdfast`,
    `${work}:/work`,
  ];
  const variables = ['--env=HOLDFAST_KUBERNETES', '--env=HOLDFAST_LAB_GROUP'];
  const options = ['--rm', '--network=host', '--pid=host', ...variables, ...privileges];
  const before = await remains();
  const { exitCode, stderr } = await runLocal(
    [
      'docker',
      'run',
      ...options,
      ...volumes.map((one) => `--volume=${one}`),
      IMAGE,
      'run',
      SCENARIO,
      ...NO_RETRIES,
    ],
    { acceptExitCodes: [0, 1, 2], timeoutMs: 900_000 },
  );
  expectPassed({ exitCode, stderr }, join(work, 'reports'), [SCENARIO]);
  expect(await remains()).toEqual(before);
});
