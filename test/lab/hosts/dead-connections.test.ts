// The sockets that a real kernel keeps when its host gives up the VIP. Only a waiting client may fail a scenario.
import { expect, onTestFinished, test } from 'vitest';
import { findHostsWithDeadConnections } from '../../../harness/cluster/state/dead-connections.ts';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import { endpointPort } from '../../../harness/domain/facts.ts';
import { newRunId } from '../../../harness/record/run-folder.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { FOREIGN_TOPOLOGY } from '../../support/clusters/foreign-cluster.ts';
import { testImages } from './test-images.ts';

const TOPOLOGY = { ...FOREIGN_TOPOLOGY, hosts: FOREIGN_TOPOLOGY.hosts.slice(0, 1) };
const [HOLDER = ''] = TOPOLOGY.hosts.map(({ name }) => name);
const PORT = endpointPort(TOPOLOGY);
const SOON = { timeout: 30_000, interval: 200 };

test('a former holder has dead connections only while a client of its own waits', async () => {
  const runId = newRunId(new Date());
  const provider = await providerDefinition('containers').open(await testImages());
  onTestFinished(async () => void (await provider.destroy(runId)));
  const lab = await provider.provision({ topology: TOPOLOGY, runId, progress: silentProgress });
  // Beside other labs, this one gets other addresses than its topology names.
  const vip = lab.descriptor.topology.vip.address;
  const holder = lab.host(HOLDER);
  const shell = async (script: string): Promise<string> => (await holder.run(['sh', '-euc', script])).stdout;
  const sockets = (): Promise<string> =>
    shell(`ss -Hatn src ${vip} | cut -d ' ' -f 1 | sort | xargs echo -n`);

  await shell(
    `ip address add ${vip}/32 dev eth0; systemd-run socat TCP-LISTEN:${PORT},bind=${vip},fork PIPE`,
  );
  await expect.poll(sockets, SOON).toBe('LISTEN');
  const client = ['socat', '-u', `TCP:${vip}:${PORT}`, '-'];
  const [own, other] = await Promise.all([holder.stream(client), lab.observer.stream(client)]);
  onTestFinished(() => other.close());
  await expect.poll(sockets, SOON).toBe('ESTAB ESTAB ESTAB LISTEN');
  expect(await findHostsWithDeadConnections(lab)).toEqual([]);

  await shell(`ip address del ${vip}/32 dev eth0`);
  expect(await findHostsWithDeadConnections(lab)).toEqual([HOLDER]);

  await own.close();
  await expect.poll(sockets, SOON).toBe('ESTAB ESTAB FIN-WAIT-1 LISTEN');
  expect(await findHostsWithDeadConnections(lab)).toEqual([]);
});
