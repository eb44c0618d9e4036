// A whole lab of a user in the group docker, beside the routes of a VPN. The user and the engine share a network namespace without an uplink.
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runLocal } from '../../../harness/hosts/local.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import {
  type DockerdEnvironment,
  startDockerd,
  stopDockerd,
} from '../../../harness/lab/providers/engine/engine-daemon.ts';
import { prepareImages, withDockerEngine } from '../../../harness/run/labs/prepare-images.ts';
import { plainTextPhaseRunner } from '../../../harness/util/progress.ts';
import { PlainUser, REACH_SCRIPT } from './plain-user.ts';

/** OpenVPN replaces the default route by two halves. The third route covers the lab's own addresses. */
const VPN_SCRIPT = `ip link set lo up
ip link add vpn up type bridge
ip address add 192.0.2.2/24 dev vpn
for network in 0.0.0.0/1 128.0.0.0/1 10.10.0.0/16; do ip route add $network via 192.0.2.1; done`;

const folder = mkdtempSync(join(tmpdir(), 'holdfast-vpn-'));
const [namespace, socketPath, archive] = [basename(folder), `${folder}/docker.sock`, `${folder}/images.tar`];
const inNamespace = ['nsenter', `--net=/run/netns/${namespace}`];
const docker = new Docker({ socketPath });
const engine: DockerdEnvironment = {
  stateDirectory: folder,
  find: () =>
    docker.ping().then(
      () => docker,
      () => undefined,
    ),
  commandPrefix: inNamespace,
  daemonArguments: [
    `--host=unix://${socketPath}`,
    ...['data-root', 'exec-root', 'pidfile'].map((flag) => `--${flag}=${folder}/${flag}`),
    `--containerd-namespace=${namespace}`,
  ],
};
const user = new PlainUser('docker', inNamespace);

beforeAll(async () => {
  await withDockerEngine(async () => {
    const { host, observer } = await prepareImages(
      DEFAULT_PROFILE,
      plainTextPhaseRunner(console.error),
      new AbortController().signal,
    );
    await runLocal(['docker', 'save', '--output', archive, host, observer], { timeoutMs: 600_000 });
  });
  chmodSync(folder, 0o711);
  chmodSync(archive, 0o644);
  await runLocal(['ip', 'netns', 'add', namespace]);
  await Promise.all([startDockerd(engine), user.install()]);
  await runLocal([...inNamespace, 'sh', '-ec', VPN_SCRIPT]);
  await user.run(['docker', 'context', 'create', 'own', '--docker', `host=unix://${socketPath}`]);
  await user.run(['docker', 'context', 'use', 'own']);
  await user.run(['docker', 'load', '--input', archive]);
});

afterAll(async () => {
  await user.holdfast('down').finally(() => stopDockerd(engine));
  await runLocal(['ip', 'netns', 'delete', namespace]);
  await user.remove('without-root');
  // The engine leaves its namespace mounted.
  await runLocal(['umount', `${folder}/exec-root/netns/default`], { acceptExitCodes: [0, 32] });
  rmSync(folder, { recursive: true });
});

test('a failover passes, and the routes stay as they were', async () => {
  const routes = await user.run(['ip', 'route']);
  await user.holdfast('run power-off-vip-holder --retries 0 --keep');
  expect(user.latestResult()).toMatchObject({ verdict: 'pass', cleanliness: 'clean' });
  expect(await user.run(['ip', 'route'])).toBe(routes);
});

test('a host has no device for a disk of the machine, and cannot set its clock', async () => {
  const [host] = await docker.listContainers({ filters: { name: ['master'] } });
  expect(await user.run(['docker', 'exec', host?.Id ?? '', 'sh', '-c', REACH_SCRIPT])).toBe(
    '/dev/loop\nclock 0\n',
  );
});
