// The requirements for the operating system of existing hosts, with and without preinstalled Kubernetes.
import { expect, test } from 'vitest';
import { FakeHost } from '../../../../test/support/hosts/fake-host.ts';
import { workbench } from '../../../../test/support/hosts/stubbed-programs.ts';
import type { HostRequirements } from '../../../hosts/provider.ts';
import { unmetOsRequirements } from './prepare-host.ts';

const NEEDS: HostRequirements = {
  images: [],
  kubernetesVersion: 'v1.34.3',
  openFiles: () => Promise.reject(new Error('nothing is copied')),
};

/** What the script prints on a host with this kernel, these modules, and nothing else. */
async function problemsWith(
  needs: HostRequirements | undefined,
  kernel: string,
  modules = '',
): Promise<string> {
  const host = new FakeHost('host').when('sh -s', { stdout: '' });
  await unmetOsRequirements(host, needs, '');
  const { folder, program, shell } = workbench();
  program('id', 'echo 0');
  program('uname', `echo ${kernel}`);
  const script = (host.commands[0]?.stdin ?? '').replaceAll(
    /\/(proc|lib|sys|run)\//g,
    (path) => folder + path,
  );
  const prepare = `mkdir -p ${folder}/lib/modules/${kernel} ${folder}/sys/fs/cgroup
echo '${modules}' > ${folder}/lib/modules/${kernel}/modules.dep
touch ${folder}/sys/fs/cgroup/cgroup.controllers
set +eu`;
  return shell(`${prepare}\n${script}`).stdout;
}

test('the kernel of CentOS 7 is only good for v1.4.5', async () => {
  expect(await problemsWith(NEEDS, '3.10.0-1127.el7')).toContain(
    'kernel 3.10.0-1127.el7 is too old for v1.34.3',
  );
  expect(await problemsWith(undefined, '3.10.0-1127.el7')).not.toContain('kernel');
});

test('br_netfilter has to be installed, but not loaded', async () => {
  expect(await problemsWith(NEEDS, '6.12.0')).toContain('lacks the module br_netfilter');
  expect(await problemsWith(NEEDS, '6.12.0', 'kernel/net/bridge/br_netfilter.ko.xz:')).not.toContain(
    'kernel',
  );
});

test('only old releases need cgroup v1', async () => {
  expect(await problemsWith(undefined, '5.14.0')).toContain('it uses cgroup v2, and kubelet v1.4 needs v1');
  expect(await problemsWith(NEEDS, '5.14.0')).not.toContain('cgroup');
});
