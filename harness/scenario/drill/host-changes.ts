// Finds what the commands of `apply` have changed on the hosts: which files, and which programs they restarted.
import type { Host } from '../../hosts/host.ts';
import type { HostChange, HostsChanged } from '../../record/events.ts';
import type { RunClock } from '../../util/clock.ts';
import { sleepFor } from '../../util/wait.ts';

const MARKER = '/etc/holdfast/applying';
const MAX_FILES_PER_HOST = 30;
/** kubelet reads its manifests this often, in case it has missed a change. */
const LATE_EFFECT_MS = 20_000;

/** These start new workers when they reload. The children of other programs come and go. */
const RELOADING_PROGRAMS = ['haproxy', 'nginx'];
const PROGRAMS = [
  ...RELOADING_PROGRAMS,
  ...['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler', 'kube-proxy'],
  ...['kube-vip', 'keepalived', 'kubelet', 'containerd'],
  ...['k0s', 'k3s-server', 'k3s-agent', 'rke2', 'kubelite'],
];

/** Prints "file", "program" or "boot", the age of the change in seconds, and the name. /etc comes first, because a package changes many files. */
const PRINT_CHANGES_SCRIPT = `test -e ${MARKER} || exit 1
now=$(date +%s.%N) uptime=$(cut -d ' ' -f 1 /proc/uptime)
started() { awk -v uptime="$uptime" -v kind="$1" -v name="$2" -v hz="$(getconf CLK_TCK)" '{ printf "%s %.3f %s\\n", kind, uptime - $22 / hz, name }' "/proc/$3/stat"; }
started boot init 1
for name; do
  case " ${RELOADING_PROGRAMS.join(' ')} " in *" $name "*) which=-n ;; *) which=-o ;; esac
  pid=$(pgrep $which -x "$(printf %.15s "$name")") || continue
  started program "$name" "$pid"
done
find /etc /var/lib/kubelet/*.yaml /var/lib/kubelet/*.env /usr /opt -xdev \\( -path /etc/holdfast -o -path /opt/holdfast -o -name __pycache__ \\) -prune \\
  -o -cnewer ${MARKER} -printf '%C@ %p\\n' 2> /dev/null | head -n ${MAX_FILES_PER_HOST} |
  awk -v now="$now" '{ age = now - $1; $1 = ""; printf "file %.3f%s\\n", age, $0 }'`;

export class HostChanges {
  readonly #hosts: readonly Host[];
  readonly #clock: RunClock;
  /** The hosts that have the marker. A host that is off has none. */
  #marked: readonly Host[] = [];
  #sinceMs: number | undefined;

  constructor(hosts: readonly Host[], clock: RunClock) {
    this.#hosts = hosts;
    this.#clock = clock;
  }

  async mark(): Promise<void> {
    const results = await Promise.allSettled(
      this.#hosts.map((host) => host.run(['touch', MARKER], { timeoutMs: 5_000 })),
    );
    this.#marked = this.#hosts.filter((_, index) => results[index]?.status === 'fulfilled');
    this.#sinceMs = this.#clock.now();
  }

  /** A command can end long before its changes take effect, and the cluster would look whole meanwhile. */
  async awaitEffects(signal: AbortSignal): Promise<void> {
    const { files = [] } = (await this.read()) ?? {};
    const lastMs = Math.max(...files.map(({ atMs }) => atMs));
    await sleepFor(Math.max(0, lastMs + LATE_EFFECT_MS - this.#clock.now()), signal);
  }

  /** Returns undefined if nothing was applied. */
  async read(): Promise<HostsChanged | undefined> {
    const sinceMs = this.#sinceMs;
    if (sinceMs === undefined) return undefined;
    const answers = await Promise.all(
      this.#marked.map((host) => this.#readHost(host).catch(() => undefined)),
    );
    const read = this.#marked.filter((_, index) => answers[index]);
    return {
      type: 'drill.changed',
      atMs: this.#clock.now(),
      files: answers.flatMap((one) => one?.files ?? []),
      restarts: answers.flatMap((one) => one?.restarts.filter(({ atMs }) => atMs > sinceMs) ?? []),
      boots: answers.flatMap((one) => one?.boots.filter(({ atMs }) => atMs > sinceMs) ?? []),
      unread: this.#hosts.flatMap((host) => (read.includes(host) ? [] : host.name)),
    };
  }

  async #readHost(host: Host): Promise<Record<'files' | 'restarts' | 'boots', HostChange[]>> {
    const askedMs = this.#clock.now();
    const { stdout } = await host.run(['sh', '-c', PRINT_CHANGES_SCRIPT, 'sh', ...PROGRAMS]);
    const listed = (kind: string): HostChange[] =>
      [...stdout.matchAll(new RegExp(`^${kind} (\\S+) (.+)$`, 'gm'))].map(([, ageS, name = '']) => ({
        host: host.name,
        name,
        atMs: askedMs - 1000 * Number(ageS),
      }));
    return { files: listed('file'), restarts: listed('program'), boots: listed('boot') };
  }
}
