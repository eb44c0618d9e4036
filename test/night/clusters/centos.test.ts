// A cluster on bare hosts that are set up like CentOS (like-centos/Dockerfile).
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { runLocal } from '../../../harness/hosts/local.ts';
import type { Provider } from '../../../harness/hosts/provider.ts';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import { readEvents } from '../../../harness/record/journal.ts';
import { newRunId } from '../../../harness/record/run-folder.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { testImages } from '../../lab/hosts/test-images.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { type BareFingerprint, takeBareFingerprint } from './bare-fingerprint.ts';
import { type BareHosts, makeBareHosts } from './bare-hosts.ts';
import { expectPassed, NO_RETRIES } from '../../support/clusters/expect-passed.ts';
import { type Ended, startHoldfast } from '../../support/holdfast-command.ts';
import { makePlain } from './plain-debian.ts';

const CONTEXT = fileURLToPath(new URL('like-centos', import.meta.url));
const IMAGE = 'holdfast-test/like-centos';
const [HOLDER, PLAIN, WORKER] = ['10-10-102-91.master', '10-10-102-92.master', '10-10-103-96.node'];
const [WITHOUT_IMAGES, IMAGES] = ['10-10-103-97.node', 'ctr --namespace k8s.io images'];
/** From now on, NetworkManager sets the host's address. */
const HAND_OVER = `umask 077
cat > /etc/NetworkManager/system-connections/lab.nmconnection << END
[connection]
id=lab
type=ethernet
interface-name=eth0
[ipv4]
method=manual
address1=$(ip -4 -oneline address show dev eth0 | awk '{ print $4 }'),$(ip route show default | cut -d ' ' -f 3)
[ipv6]
method=ignore
END
systemctl restart NetworkManager
nmcli connection up lab
firewall-cmd --state`;

describe('bare hosts like CentOS', () => {
  const folder = keptFolder('centos');
  const runId = newRunId(new Date());
  let provider: Provider;
  let bare: BareHosts;
  let before: BareFingerprint;
  let cluster = 'none';

  const holdfast = (...words: readonly string[]): Promise<Ended> =>
    startHoldfast(join(folder, 'state'), ...words).ended;
  const shell = async (host: string, script: string): Promise<string> =>
    (await bare.lab.host(host).run(['sh', '-euc', script], { timeoutMs: 120_000 })).stdout.trim();
  const podRoutes = (host: string): Promise<string> =>
    shell(host, "ip route | grep -c '^10.244.* via ' || true");
  /** Whether a port that only the cluster's zone admits answers a client with this address. */
  const answers = (from: string): Promise<string> =>
    shell(
      'observer',
      `curl -sk -m 3 --interface ${from} -o /dev/null -w '%{http_code}' https://${bare.lab.host(HOLDER).address}:6443/readyz || true`,
    );

  beforeAll(async () => {
    const images = await testImages();
    const build = ['--network', 'host', '--tag', IMAGE, '--build-arg', `HOST_IMAGE=${images.host}`, CONTEXT];
    await runLocal(['docker', 'build', '--force-rm', ...build], { timeoutMs: 600_000 });
    provider = await providerDefinition('containers').open({ ...images, host: IMAGE });
    bare = await makeBareHosts({ provider, runId, folder, user: 'root', progress: silentProgress });
    await Promise.all(bare.lab.hosts.map(({ name }) => shell(name, HAND_OVER)));
    await shell('observer', 'userdel tcpdump');
    // One host gets all programs from holdfast, and another the images.
    await makePlain(bare.lab.host(PLAIN));
    await shell(WITHOUT_IMAGES, `${IMAGES} rm --sync $(${IMAGES} ls -q)`);
    before = await takeBareFingerprint(bare.lab.hosts);
  });

  afterAll(async () => {
    await provider.destroy(runId);
  });

  test('a cluster is created, while firewalld keeps refusing strangers', async () => {
    const up = await holdfast(
      'up',
      '--verbose',
      '--json',
      '--provider',
      'inventory',
      '--topology',
      bare.topology,
    );
    expect(up.exitCode, up.stderr).toBe(0);
    ({ run: cluster } = JSON.parse(up.stdout) as { run: string });
    const { address } = bare.lab.observer;
    const stranger = address.replace(/\d+$/, '201');
    await shell('observer', `ip address add ${stranger}/32 dev eth0`);
    const found = [await answers(address), await answers(stranger)];
    await shell('observer', `ip address del ${stranger}/32 dev eth0`);
    expect(found).toEqual(['200', '000']);
  });

  test('the VIP moves, its packets are captured, and the former holder boots with its routes', async () => {
    const reports = join(folder, 'reports');
    const ended = await holdfast(
      ...['run', 'power-off-vip-holder', '--provider', 'inventory', '--topology', bare.topology],
      ...['--yes-break', 'bare', '--reports', reports, ...NO_RETRIES],
    );
    expectPassed(ended, reports, ['power-off-vip-holder']);
    const adverts = readEvents(join(reports, 'latest/journal.jsonl')).filter(
      ({ type }) => type === 'vrrp.advert',
    );
    expect(adverts).toContainEqual(expect.objectContaining({ host: PLAIN }));
    expect(await podRoutes(HOLDER)).toBe('4');
  });

  test('the routes to pods come back with the link', async () => {
    await shell(WORKER, 'nmcli connection down lab');
    expect(await podRoutes(WORKER)).toBe('0');
    await shell(WORKER, 'nmcli connection up lab');
    await expect.poll(() => podRoutes(WORKER), { timeout: 30_000, interval: 500 }).toBe('4');
  });

  test('down restores the hosts and their firewall', async () => {
    const down = await holdfast('down', '--cluster', cluster);
    expect(down.exitCode, down.stderr).toBe(0);
    // One has booted since, the other has not.
    for (const host of [HOLDER, WORKER])
      expect(await shell(host, 'firewall-cmd --get-active-zones')).not.toContain('sources');
    expect(await takeBareFingerprint(bare.lab.hosts)).toEqual(before);
  });
});
