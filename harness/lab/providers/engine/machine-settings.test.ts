import { expect, test } from 'vitest';
import { describeChangedSettings, kernelSettingsLabel, parseKernelSettings } from './machine-settings.ts';

const settings = (bpf: number, other: number) =>
  parseKernelSettings(`/proc/sys/kernel/unprivileged_bpf_disabled:${bpf}
/proc/sys/kernel/core_pattern:|/usr/bin/collect a:b
/proc/sys/kernel/ns_last_pid:${other}
/proc/sys/fs/inotify/max_user_watches:${other}`);

test('a changed setting is named with both values, unless the kernel or holdfast changes it anyway', () => {
  const labels = kernelSettingsLabel(settings(2, 100));
  expect(describeChangedSettings(labels, settings(2, 200))).toBeUndefined();
  expect(describeChangedSettings(labels, settings(1, 200))).toContain(
    ': /proc/sys/kernel/unprivileged_bpf_disabled was 2 and is 1. ',
  );
});
