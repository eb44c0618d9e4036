// Adds to the error of a failed build what the lab knows about its likely causes.
import { describeIgnoredPaths } from '../../config/lab-files/commands.ts';
import type { Topology } from '../../domain/topology/topology.ts';
import { UsageError } from '../../util/errors.ts';

/** The messages with which programs meet a limit of a lab or of this machine. */
const LIMITS: readonly (readonly [message: RegExp, advice: string])[] = [
  [
    /oom_score_adj|setting rlimit|Cannot raise FD limit/i,
    'this machine lacks the capability CAP_SYS_RESOURCE: lower that limit for the lab, or use another machine',
  ],
  [
    /can't use the IPVS proxier|IPVS.*(not supported|not available|not be loaded)|ip_vs\w* not found/i,
    "this machine's kernel has no IPVS loaded: run modprobe ip_vs on it, or use the mode iptables in the lab",
  ],
  [
    /dummy.*(not supported|unknown device type)|unknown device type/i,
    "this machine's kernel lacks that kind of network interface",
  ],
  [
    /\[ERROR SystemVerification\]: cgroups v1|not run on a host using cgroup v1/i,
    'this machine has cgroup v1: use a machine with cgroup v2, or set failCgroupV1: false for kubelet in the lab',
  ],
  [/bpf.*(not supported|not implemented)/i, "this machine's kernel lacks a feature of eBPF"],
  [
    /future feature annotations is not defined|requires Python 3\.\d+ or newer on the target/i,
    "the control machine's Ansible needs a newer Python on the hosts: begin with the command pip install 'ansible<10'",
  ],
];
const RED_HAT_PATTERN =
  /\b(yum|dnf|rpm|setenforce|firewall-cmd|firewalld|selinux)\b|\/etc\/(yum\.repos\.d|sysconfig)/i;

/** @param missed the sentences about downloads that the lab did not get */
export function withAdvice(
  error: UsageError,
  { provision, os }: Topology,
  missed: readonly string[],
): UsageError {
  const { message, hint } = error;
  const isDebian = /debian|ubuntu/.test(os ?? 'debian');
  const hints = [
    ...missed,
    ...(provision ? describeIgnoredPaths(provision) : []),
    ...LIMITS.flatMap(([pattern, advice]) => (pattern.test(message) ? advice : [])),
    ...(isDebian && RED_HAT_PATTERN.test(message)
      ? ['this step is for the family of RHEL: name such an image, as in os: rockylinux:9']
      : []),
    ...(!isDebian && /no route to host/i.test(message)
      ? [
          'a Minimal Install of the RHEL family runs firewalld: open the ports, or disable it with the key image if your hosts have none',
        ]
      : []),
    ...(hint ? [hint] : []),
  ];
  return new UsageError(message, { hint: hints.join('\n→ ') });
}
