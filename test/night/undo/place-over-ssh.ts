// A temporary cluster that holdfast did not build. holdfast reaches it only over SSH, as after `holdfast attach`, with or without pods,
// while this program checks it through docker exec.
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Testbed, Provider } from '../../../harness/hosts/provider.ts';
import { InventoryProvider } from '../../../harness/lab/providers/inventory/inventory.ts';
import { TestbedRecordStore } from '../../../harness/lab/providers/lab-notes.ts';
import { hostsWithRole, type TestbedDescriptor } from '../../../harness/domain/description.ts';
import { newRunId } from '../../../harness/record/run-folder.ts';
import { claimTestbed } from '../../../harness/run/testbeds/leases.ts';
import { HoldfastError } from '../../../harness/util/errors.ts';
import { makeForeignCluster } from '../../support/clusters/foreign-cluster.ts';
import { shellAccess } from '../clusters/pod-access.ts';
import type { SshWay } from '../../lab/hosts/ssh-lab.ts';
import { HOLDFAST } from './child.ts';
import { type Network, networkOf } from './network-loss.ts';
import type { Place, PlaceOptions, Reached } from './place.ts';

interface Made {
  readonly lab: Testbed;
  readonly reached: Reached;
  readonly network: Network;
}

export async function onAttachedCluster<T>(
  provider: Provider,
  options: PlaceOptions & { readonly way: SshWay },
  work: (place: Place) => Promise<T>,
): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-undo-ssh-'));
  const make = (): Promise<Made> => attachNew(provider, options, mkdtempSync(join(folder, 'cluster-')));
  let made = await make();
  const destroy = (): Promise<unknown> => provider.destroy(made.lab.descriptor.runId);
  try {
    return await work({
      get lab() {
        return made.lab;
      },
      get reached() {
        return made.reached;
      },
      get network() {
        return made.network;
      },
      renew: async () => {
        await destroy();
        made = await make();
      },
    });
  } finally {
    await destroy();
    rmSync(folder, { recursive: true });
  }
}

async function attachNew(
  provider: Provider,
  { progress, signal, way, usesPods }: PlaceOptions & { readonly way: SshWay },
  folder: string,
): Promise<Made> {
  const runId = newRunId(new Date());
  await claimTestbed(runId);
  try {
    const { lab, inventory } = await progress.phase('foreign cluster', (listener) =>
      makeForeignCluster({ provider, runId, variant: 'systemd', way, folder, progress: listener, signal }),
    );
    await repeatGratuitousArp(lab);
    // A separate state folder, so that other labs on this machine are not affected.
    const state = join(folder, 'state');
    const access = usesPods ? await shellAccess(lab, folder) : undefined;
    const descriptor = await attach(inventory, state, access?.flags).finally(() => access?.close());
    const found = new InventoryProvider(new TestbedRecordStore(join(state, 'inventory')));
    return {
      // The discovered topology describes which components such a cluster has, and where.
      lab: { ...lab, descriptor: { ...lab.descriptor, topology: descriptor.topology } },
      reached: {
        lab: await found.attach(descriptor),
        environment: { HOLDFAST_STATE_DIR: state },
        safety: {
          yesBreak: descriptor.topology.name,
          allowHosts: descriptor.topology.hosts.length,
          allowQuorumLoss: true,
        },
      },
      network: networkOf(lab, way),
    };
  } catch (thrown) {
    await provider.destroy(runId);
    throw thrown;
  }
}

/** As on labs. Otherwise clients may stay with a former holder for good, and the test would blame the fault for that. */
async function repeatGratuitousArp(lab: Testbed): Promise<void> {
  const script = `sed -i 's/^ *advert_int .*/&\\n    garp_master_refresh 5/' /etc/keepalived/keepalived.conf
systemctl reload keepalived`;
  const masters = hostsWithRole(lab.descriptor.topology, 'master').map(({ name }) => lab.host(name));
  await Promise.all(masters.map((host) => host.run(['sh', '-euc', script])));
}

/** Runs `holdfast attach` on the command line. */
async function attach(
  inventory: string,
  state: string,
  flags: readonly string[] = [],
): Promise<TestbedDescriptor> {
  const env = { ...process.env, HOLDFAST_STATE_DIR: state };
  await promisify(execFile)(process.execPath, [HOLDFAST, 'attach', inventory, '--json', ...flags], { env });
  const [descriptor] = await new TestbedRecordStore(join(state, 'inventory')).list();
  if (!descriptor) throw new HoldfastError(`holdfast attach ${inventory} created no descriptor in ${state}`);
  return descriptor;
}
