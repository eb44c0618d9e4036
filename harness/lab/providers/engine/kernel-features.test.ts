import { expect, test } from 'vitest';
import { type KernelDescription, kernelFeatureState } from './kernel-features.ts';
import { checkKernelFeatures } from './kernel-requirements.ts';
import { isUnmetRequirement } from './requirement-status.ts';

const netem = { name: 'netem', option: 'NET_SCH_NETEM', module: 'sch_netem' };
const nothing = { config: undefined, loadedModules: '', installedModules: '' };

test('a feature is present when it is built in, loaded, or installed as a module', () => {
  expect(kernelFeatureState({ ...nothing, config: 'CONFIG_NET_SCH_NETEM=y\n' }, netem)).toBe('present');
  expect(kernelFeatureState({ ...nothing, loadedModules: 'sch_netem 16384 0 - Live 0x0\n' }, netem)).toBe(
    'present',
  );
  const installed = 'kernel/net/sched/sch_netem.ko.xz: kernel/x.ko\n';
  expect(kernelFeatureState({ ...nothing, installedModules: installed }, netem)).toBe('present');
});

test('a feature that is configured out, or whose module file is missing, is absent', () => {
  expect(kernelFeatureState({ ...nothing, config: '# CONFIG_NET_SCH_NETEM is not set\n' }, netem)).toBe(
    'absent',
  );
  const withOthers = { ...nothing, installedModules: 'kernel/x.ko\n', config: 'CONFIG_NET_SCH_NETEM=m\n' };
  expect(kernelFeatureState(withOthers, netem)).toBe('absent');
});

test('in a container without /lib/modules, only br_netfilter must be loaded already', () => {
  const config = ['OVERLAY_FS', 'NF_TABLES', 'BRIDGE_NETFILTER'].map((name) => `CONFIG_${name}=m\n`).join('');
  const unmet = (kernel: KernelDescription): readonly unknown[] =>
    checkKernelFeatures(kernel)
      .filter(isUnmetRequirement)
      .map(({ fix }) => fix);
  for (const kernel of [nothing, { ...nothing, config }]) {
    expect(unmet(kernel)).toEqual([expect.stringContaining('run modprobe br_netfilter on the machine')]);
    expect(unmet({ ...kernel, loadedModules: 'br_netfilter 32768 0 - Live 0x0\n' })).toEqual([]);
  }
});

test('without a kernel configuration, a missing feature is unknown, not absent', () => {
  expect(kernelFeatureState(nothing, netem)).toBe('unknown');
});
