// The provider "containers" with two real labs at the same time.
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { promisify } from 'node:util';
import Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Host } from '../../../harness/hosts/host.ts';
import type { Testbed, ProvisionOptions } from '../../../harness/hosts/provider.ts';
import { ContainersProvider } from '../../../harness/lab/providers/containers/containers.ts';
import { bridgeName } from '../../../harness/lab/providers/containers/labels.ts';
import { type ProgressListener, silentProgress } from '../../../harness/util/progress.ts';
import { TWO_HOSTS } from '../../support/hosts/two-hosts.ts';
import { addressLine, output, providerContract } from './provider-contract.ts';
import { testImages } from './test-images.ts';

const execute = promisify(execFile);
const docker = new Docker();

const topology = TWO_HOSTS;

const newRunId = (): string => `test-${randomUUID().slice(0, 8)}`;

async function newProvider(): Promise<ContainersProvider> {
  return new ContainersProvider({ docker, images: await testImages() });
}

async function provision(runId: string, more: Partial<ProvisionOptions> = {}): Promise<Testbed> {
  return (await newProvider()).provision({ topology, runId, progress: silentProgress, ...more });
}

/** Names of everything that a run can leave on this machine. */
async function tracesOf(runId: string): Promise<string[]> {
  const filters = { label: [`holdfast.run=${runId}`] };
  const [containers, networks, rules] = await Promise.all([
    docker.listContainers({ all: true, filters }),
    docker.listNetworks({ filters }),
    execute('iptables', ['-w', '-S', 'DOCKER-USER']),
  ]);
  return [
    ...containers.flatMap(({ Names }) => Names),
    ...networks.map(({ Name }) => Name),
    ...rules.stdout.split('\n').filter((line) => line.includes(runId)),
  ];
}

async function volumesOf(runId: string): Promise<string[]> {
  const containers = await docker.listContainers({
    all: true,
    filters: { label: [`holdfast.run=${runId}`] },
  });
  return containers.flatMap(({ Mounts }) =>
    Mounts.flatMap(({ Type, Name }) => (Type === 'volume' && Name) || []),
  );
}

describe('two labs at the same time', () => {
  const labs: Testbed[] = [];
  const [one, two] = [newRunId(), newRunId()];
  const lab = (index: number): Testbed => {
    const found = labs[index];
    if (!found) throw new Error('the lab was not provisioned');
    return found;
  };
  const master = (): Host => lab(0).host('10-10-102-91.master');
  const node = (): Host => lab(0).host('10-10-103-96.node');

  beforeAll(async () => {
    labs.push(...(await Promise.all([provision(one), provision(two)])));
  });
  afterAll(async () => {
    const provider = await newProvider();
    await provider.destroy(one);
    await provider.destroy(two);
  });

  test('they have different instances and addresses', () => {
    const [a, b] = [lab(0).descriptor, lab(1).descriptor];
    expect(a.instance).not.toBe(b.instance);
    for (const { instance, topology: shifted } of [a, b]) {
      expect(shifted.hosts[0]?.address).toBe(`10.${10 + instance}.102.91`);
    }
  });

  test('/var of a host is not on overlayfs, which containerd could not use', async () => {
    for (const host of lab(0).hosts) {
      expect(await output(host, 'stat', '--file-system', '--format=%T', '/')).toBe('overlayfs');
      expect(await output(host, 'stat', '--file-system', '--format=%T', '/var')).not.toBe('overlayfs');
    }
  });

  test('packets cannot leave the lab network, and the lookup of an unknown name fails immediately', async () => {
    const { runId, topology: here } = lab(0).descriptor;
    const network = await docker.getNetwork(`holdfast-${runId}`).inspect();
    expect(network).toMatchObject({ Internal: true });
    const forward = (await execute('iptables', ['-w', '-S'])).stdout;
    expect(forward).toContain(`! -d ${here.network} -i ${bridgeName(runId)} -j DROP`);
    const { durationMs } = await master().run(['getent', 'hosts', 'holdfast.invalid'], {
      acceptExitCodes: [2],
    });
    // A lookup that waits for a name server takes ten seconds.
    expect(durationMs).toBeLessThan(5_000);
  });

  providerContract({
    lab: () => lab(0),
    freshProvider: newProvider,
    silence: { off: /host powered off/, frozen: /host paused/ },
    slowness: 1,
  });

  test('the hosts of the other lab have its addresses', async () => {
    for (const host of lab(1).hosts) expect(await addressLine(host)).toContain(` ${host.address}/23 `);
  });

  test('a frozen host still answers pings', async () => {
    const power = lab(0).power(master().name);
    await power.freeze();
    await node().run(['ping', '-c', '1', '-W', '1', master().address]);
    await power.thaw();
  });

  test('a fixed instance that is in use is rejected with the run that uses it', async () => {
    const { instance } = lab(0).descriptor;
    await expect(provision(newRunId(), { instance })).rejects.toThrow(`of run ${one}`);
  });

  test('another provider removes one lab completely and keeps the other, and can repeat that', async () => {
    const volumes = await volumesOf(one);
    expect(volumes.length).toBeGreaterThan(0);
    expect(await tracesOf(one)).toHaveLength(5);
    const removed = await (await newProvider()).destroy(one);
    expect(removed.filter((what) => what.startsWith('container '))).toHaveLength(3);
    expect(await tracesOf(one)).toEqual([]);
    const left = (await docker.listVolumes()).Volumes.map(({ Name }) => Name);
    expect(left.filter((name) => volumes.includes(name))).toEqual([]);
    expect(await output(lab(1).observer, 'hostname')).toBe('observer');
    expect(await (await newProvider()).destroy(one)).toEqual([]);
  });

  test('removing the last lab leaves nothing of it', async () => {
    await (await newProvider()).destroy(two);
    expect(await tracesOf(two)).toEqual([]);
  });
});

describe('a lab that cannot be completed', () => {
  test('is removed when its creation is aborted', async () => {
    const runId = newRunId();
    const abort = new AbortController();
    const progress: ProgressListener = {
      ...silentProgress,
      finished: (task) => {
        if (task.startsWith('observer')) abort.abort(new Error('enough'));
      },
    };
    await expect(provision(runId, { progress, signal: abort.signal })).rejects.toThrow('enough');
    expect(await tracesOf(runId)).toEqual([]);
  });

  test('is removed, with an error that names the failed host', async () => {
    const runId = newRunId();
    const { observer } = await testImages();
    const provider = new ContainersProvider({ docker, images: { host: 'no/such-image:1', observer } });
    await expect(provider.provision({ topology, runId, progress: silentProgress })).rejects.toThrow(
      'image no/such-image:1 is not in the Docker Engine',
    );
    expect(await tracesOf(runId)).toEqual([]);
  });

  test('can leave a firewall rule, which the next removal of a lab deletes', async () => {
    const runId = newRunId();
    const rule = [
      '-i',
      'hf-orphan',
      '-o',
      'hf-orphan',
      '-m',
      'comment',
      '--comment',
      `holdfast.run=${runId}`,
    ];
    await execute('iptables', ['-w', '-I', 'DOCKER-USER', ...rule, '-j', 'ACCEPT']);
    expect(await tracesOf(runId)).toHaveLength(1);
    await (await newProvider()).destroy(newRunId());
    expect(await tracesOf(runId)).toEqual([]);
  });
});
