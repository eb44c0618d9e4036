// Names the kernel settings of the engine's machine that have changed while a lab existed. Root in a lab can still reach them by mounting
// /proc again. They are not restored, because the user may have changed them on purpose.
import type { DockerLabels } from '../containers/labels.ts';

/** The values by the paths of their files. */
export type KernelSettings = Readonly<Record<string, string>>;

const SETTINGS_LABEL = 'holdfast.kernel-settings';
const MAX_NAMED = 10;
/** The kernel changes these by itself, and holdfast restores the limits of inotify. */
const IGNORED_PATTERN =
  /\/(ns_last_pid|tainted|hostname|domainname|perf_event_max_sample_rate|hung_task_warnings|\w+_next_id|max_inotify_\w+)$|\/(inotify|sched_domain)\//;

/** Each host has a network of its own, so the settings of the network are left out, except the parameters of conntrack's module. */
export const PRINT_KERNEL_SETTINGS_SCRIPT = `find /proc/sys /sys/kernel/mm/transparent_hugepage /sys/module/nf_conntrack/parameters \\
  \\( -path /proc/sys/net -o -name binfmt_misc \\) -prune -o -type f -perm -204 -exec grep -aH -m 1 '' {} +`;

export function parseKernelSettings(output: string): KernelSettings {
  const settings = [...output.matchAll(/^(\/[^:\n]+):(.*)$/gm)].map(
    ([, path = '', value = '']) => [path, value] as const,
  );
  return Object.fromEntries(settings.filter(([path]) => !IGNORED_PATTERN.test(path)));
}

export function kernelSettingsLabel(settings: KernelSettings): DockerLabels {
  return { [SETTINGS_LABEL]: JSON.stringify(settings) };
}

/** @param labels those of the lab's network */
export function describeChangedSettings(labels: DockerLabels, now: KernelSettings): string | undefined {
  const before = JSON.parse(labels[SETTINGS_LABEL] ?? '{}') as KernelSettings;
  const changes = Object.entries(before).flatMap(([path, value]) =>
    (now[path] ?? value) === value ? [] : `${path} was ${value} and is ${now[path]}`,
  );
  if (changes.length === 0) return undefined;
  const more = changes.length > MAX_NAMED ? `; and ${changes.length - MAX_NAMED} more` : '';
  return `kernel settings of this machine changed while the lab existed, perhaps through a privileged pod: ${changes.slice(0, MAX_NAMED).join('; ')}${more}. A reboot resets them.`;
}
