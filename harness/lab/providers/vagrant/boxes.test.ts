import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { EnvironmentError, UsageError } from '../../../util/errors.ts';
import { chooseBox, type BoxPublisher, BOX_PUBLISHERS, type BoxRequest } from './boxes.ts';

const CURRENT = { kubernetesVersion: 'v1.34.3' };
const sum = (digit: string): string => digit.repeat(64);
const LISTS: Readonly<Record<string, string>> = {
  '/centos/7/list': `-----BEGIN PGP SIGNED MESSAGE-----
Hash: SHA256

${sum('1')}  CentOS-7-x86_64-Vagrant-1905_01.LibVirt.box
${sum('2')}  CentOS-7-x86_64-Vagrant-2004_01.LibVirt.box
${sum('3')}  CentOS-7-x86_64-Vagrant-2004_01.VirtualBox.box
`,
  '/rockylinux/9/list': `# Rocky-9-Vagrant-Libvirt-9.10-20270525.0.x86_64.vagrant.libvirt.box: 1 bytes
SHA256 (Rocky-9-Vagrant-Libvirt-9.10-20270525.0.x86_64.vagrant.libvirt.box) = ${sum('4')}
SHA256 (Rocky-9-Vagrant-Libvirt-9.7-20251123.2.x86_64.box) = ${sum('5')}
SHA256 (Rocky-9-GenericCloud.latest.x86_64.qcow2) = ${sum('6')}
`,
};

/** With the makers' lists on loopback. */
async function choose(wanted: Partial<BoxRequest>, list = 'list'): ReturnType<typeof chooseBox> {
  const server = createServer(({ url = '' }, answer) =>
    answer.writeHead(url in LISTS ? 200 : 404).end(LISTS[url]),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const makers = Object.entries(BOX_PUBLISHERS).map(([name, maker]): [string, BoxPublisher] => [
    name,
    { ...maker, checksums: `http://127.0.0.1:${port}/${name}/${list}` },
  ]);
  const all = { asked: undefined, hypervisor: 'libvirt', needs: CURRENT, ...wanted } as const;
  return chooseBox(all, Object.fromEntries(makers));
}

test.each([
  [{ needs: undefined }, 'centos/7/CentOS-7-x86_64-Vagrant-2004_01.LibVirt.box', '2'],
  [
    { needs: undefined, hypervisor: 'virtualbox' },
    'centos/7/CentOS-7-x86_64-Vagrant-2004_01.VirtualBox.box',
    '3',
  ],
  [{}, 'rockylinux/9/Rocky-9-Vagrant-Libvirt-9.10-20270525.0.x86_64.vagrant.libvirt.box', '4'],
] as const)('the default for %j is the newest box in its maker’s list', async (wanted, path, digit) => {
  const { box, boxUrl = '', boxSha256 } = await choose(wanted);
  expect([new URL(boxUrl).pathname, boxSha256]).toEqual([`/${path}`, sum(digit)]);
  expect(box).toMatch(new RegExp(`^holdfast/.*-${digit}{12}$`));
});

test('a box is not downloaded without its checksum', async () => {
  await expect(choose({}, 'gone')).rejects.toThrow(EnvironmentError);
  await expect(choose({ hypervisor: 'virtualbox' })).rejects.toMatchObject({
    cause: { message: 'it lists no box for virtualbox' },
  });
  await expect(choose({ asked: 'https://boxes.example/own.box' })).rejects.toThrow(
    /expected the box's checksum/,
  );
  expect(await choose({ asked: `https://boxes.example/own.box#sha256=${sum('A')}` })).toEqual({
    box: 'holdfast/own-aaaaaaaaaaaa',
    boxUrl: 'https://boxes.example/own.box',
    boxSha256: sum('a'),
  });
});

test.each([
  ['centos/7', CURRENT, 'v1.34.3 cannot run on the box centos/7: its kernel 3.10 is too old'],
  ['bento/centos-7.9', CURRENT, 'kernel 3.10'],
  ['/boxes/CentOS-7-x86_64-Vagrant-2004_01.LibVirt.box', CURRENT, 'kernel 3.10'],
  ['rockylinux/9', undefined, 'v1.4.5 cannot run on the box rockylinux/9: it has cgroup v2'],
  ['centos/stream9', undefined, 'cgroup v2'],
  [undefined, { kubernetesVersion: 'v1.18.20', needsCgroupV1: true }, 'cgroup v2'],
  ['almalinux/10', CURRENT, 'br_netfilter'],
  ['https://boxes.example/CentOS-Stream-Vagrant-10-latest.box', CURRENT, 'br_netfilter'],
])('%s is refused for %j', async (asked, needs, why) => {
  const chosen = choose({ asked, needs });
  await expect(chosen).rejects.toThrow(why);
  await expect(chosen).rejects.toThrow(UsageError);
});

test('other names are left to Vagrant', async () => {
  expect(await choose({ asked: 'debian/bookworm64' })).toEqual({ box: 'debian/bookworm64' });
});

test('a file is named after itself', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-box-'));
  const asked = join(folder, 'rocky-10.box');
  writeFileSync(asked, '');
  expect(await choose({ asked })).toEqual({ box: 'holdfast/rocky-10', boxUrl: `file://${asked}` });
  rmSync(folder, { recursive: true });
  await expect(choose({ asked })).rejects.toThrow(`box not found: ${asked}`);
});
