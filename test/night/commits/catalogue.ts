// Commits to examples/ansible. Each is a patch in ./patches, and needs only one scenario of the short job.
const HANG = 'hang-apiserver';
const STOP = 'stop-balancer-on-vip-holder';
const POWER = 'power-off-vip-holder';

/** The name under which the test runs the example as it is. */
export const UNCHANGED = 'unchanged';

export interface Commit {
  readonly name: string;
  readonly scenario: string;
  /** Missing for a harmless commit. */
  readonly harm?: Harm;
}

export interface Harm {
  /** The public fix or report after which the commit was written, if there is one. README.md links to it. */
  readonly source: string | undefined;
  /** Whether the scenario must fail. Otherwise a finding about the built cluster is enough. */
  readonly isMeasured: boolean;
  /** The file or the setting, as the first screen must name it. */
  readonly named: RegExp;
}

const bad =
  (isMeasured: boolean) =>
  (name: string, scenario: string, named: RegExp, source?: string): Commit => ({
    name,
    scenario,
    harm: { source: source && `https://github.com/${source}`, isMeasured, named },
  });
const [measured, surveyed] = [bad(true), bad(false)];

const HAPROXY = /haproxy\.cfg/;
const KEEPALIVED = /keepalived\.conf/;
const CHECK = /keepalived\.conf|check-api\.sh|vrrp_script/;
const GUIDE_FIX = 'kubernetes/kubeadm/pull/3060';

export const COMMITS: readonly Commit[] = [
  measured('tcp-checks', HANG, HAPROXY, 'Cray-HPE/docs-csm/pull/1478'),
  surveyed('hello-checks', STOP, HAPROXY, GUIDE_FIX),
  measured('no-server-checks', HANG, HAPROXY, 'kubernetes-sigs/kubespray/issues/5663'),
  measured('slow-server-checks', HANG, HAPROXY, 'blueboxgroup/ursula/pull/2569'),
  measured('first-node-only', POWER, HAPROXY, 'kubernetes-sigs/kubespray/pull/5150'),
  surveyed('short-idle-timeout', STOP, HAPROXY, 'kubernetes/kubeadm/issues/2227'),
  measured('slow-adverts', POWER, /advert_int/, 'acassen/keepalived/issues/421'),
  measured('check-skips-haproxy', STOP, CHECK, 'openshift/machine-config-operator/pull/1733'),
  surveyed('check-accepts-errors', STOP, CHECK, GUIDE_FIX),
  measured('check-not-tracked', STOP, KEEPALIVED, 'platform9/nodeadm/issues/47'),
  measured('nopreempt', STOP, /nopreempt/, 'aledbf/kube-keepalived-vip/issues/72'),
  measured('priorities-far-apart', STOP, KEEPALIVED, 'tcomerma/ansible-keepalived/issues/4'),
  surveyed('keepalived-not-enabled', STOP, /keepalived.*enabled/, 'lablabs/ansible-role-rke2/commit/1e41fc5'),
  surveyed(
    'endpoint-on-first-node',
    STOP,
    /kubeadm-config\.yaml|controlPlaneEndpoint/,
    'kubernetes-sigs/kubespray/pull/5150',
  ),
  measured('firewall-forgets-workers', POWER, /open .*8443 .*for worker-1 and worker-2/i),
  surveyed('third-priority-low', STOP, /still has priority 50/),
  surveyed('one-dns-pod', STOP, /DNS of the cluster runs on cp-3 alone/),
  surveyed('small-quota', STOP, /may grow only to 82 MiB/),
  { name: 'stats-page', scenario: STOP },
  { name: 'longer-idle-timeout', scenario: HANG },
  { name: 'other-router-id', scenario: STOP },
  { name: 'apiserver-flag', scenario: HANG },
];

/** Without any one of its roles, the example must not build. `named` is what the first screen then says. */
export const REMOVED_ROLES: Readonly<Record<string, { readonly role: string; readonly named: RegExp }>> = {
  'without-keepalived': { role: 'keepalived', named: /Initialise the first node/ },
  'without-haproxy': { role: 'haproxy', named: /Initialise the first node/ },
  'without-kubeadm': { role: 'kubeadm', named: /your commands left no cluster/ },
};
