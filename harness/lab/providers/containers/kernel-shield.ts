// Keeps a host from changing the kernel that it shares with the machine. Installers and kubelet set sysctls, load modules, and switch off
// swap. Each of these succeeds on the host, and has no effect on the machine. fixtures/images/host-system/pod-shield does the same for
// privileged pods. This guards against programs that mean no harm: root on a host could still mount /proc again.

/** The seccomp filter answers these calls with success, without performing them. It also covers privileged pods. */
const PRETENDED_SYSTEM_CALLS =
  `swapon swapoff init_module finit_module delete_module kexec_load kexec_file_load
settimeofday clock_settime clock_settime64 stime`.split(/\s+/);

/** Returns Docker's security options with holdfast's filter in place of none. */
export function withSystemCallFilter(options: readonly string[] = []): string[] {
  const profile = {
    defaultAction: 'SCMP_ACT_ALLOW',
    // A program of an architecture that is not listed would be killed.
    architectures: ['SCMP_ARCH_X86_64', 'SCMP_ARCH_X86', 'SCMP_ARCH_AARCH64', 'SCMP_ARCH_ARM'],
    syscalls: [{ names: PRETENDED_SYSTEM_CALLS, action: 'SCMP_ACT_ERRNO', errnoRet: 0 }],
  };
  return [...options.filter((one) => !one.startsWith('seccomp=')), `seccomp=${JSON.stringify(profile)}`];
}

/**
 * Replaces the kernel's settings with private copies, except those of the network, which each host has for itself. Some limits of the
 * network belong to the machine, and a host may only read them, or on older kernels change them for all; they get copies too. The image's
 * entry point makes the rest of /sys read-only.
 */
export const PRIVATE_KERNEL_SETTINGS_SCRIPT = `copies=/run/kernel-settings
limits="$(find /proc/sys/net/core -type f ! -perm -200) $(echo /proc/sys/net/netfilter/nf_conntrack_*max) /proc/sys/net/netfilter/nf_conntrack_buckets"
for path in /proc/sys/* $limits /sys/kernel/mm/transparent_hugepage /sys/module/nf_conntrack/parameters/hashsize; do
  [ -e $path ] && [ $path != /proc/sys/net ] || continue
  mkdir -p $copies\${path%/*}
  # Settings that can only be written, such as drop_caches, become empty files.
  cp -rx $path $copies$path 2> /dev/null || true
  find $path -xdev -type f ! -perm -400 -printf "$copies%p\\n" | xargs -r touch
  [ -d $path ] || chmod u+w $copies$path
  if [ $path = /proc/sys/kernel ]; then
    for live in random hostname domainname; do mount --bind -o ro $path/$live $copies$path/$live; done
  fi
  mount --rbind $copies$path $path
done
head -n 1 /proc/swaps > $copies/swaps 2> /dev/null && mount --bind $copies/swaps /proc/swaps || true
[ ! -e /proc/sysrq-trigger ] || mount --bind /dev/null /proc/sysrq-trigger
[ ! -e /proc/irq ] || mount --bind -o ro /proc/irq /proc/irq`;
