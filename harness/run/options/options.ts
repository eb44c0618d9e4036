// The options of the commands that create, break or measure a cluster. Each entry defines a key of the library's request, a flag with its
// help text and environment variable, and how the option appears in "Reproduce this run". If holdfast.yaml has a list with the same key,
// its entries come before those of the flag.
import { parseLimit } from '../../judge/limits.ts';
import { PROVIDERS } from '../../lab/providers/providers.ts';
import { SEED_PROFILE } from '../../lab/v1.4.5/plan/index.ts';
import { CHOICES } from '../../lab/v1.4.5/plan/row.ts';
import { PROBE_IMAGE } from '../../measure/in-pods/probe-pod-objects.ts';
import { loadFrom, MOST_OBJECTS } from '../../measure/load/levels.ts';
import { type OwnProbe, parseOwnProbe } from '../../measure/probes/own-probes.ts';
import { SETTING_NAMES } from '../../domain/topology/settings.ts';
import { parseAbortCondition } from '../../scenario/safety/abort-when.ts';
import { DEFAULT_LOAD_LIMIT } from '../../scenario/safety/policy.ts';
import { option, type RequestOf } from './request.ts';
import {
  countUpTo,
  durationUpTo,
  integerFrom,
  LAB_COUNT,
  listOf,
  NAMED_VALUES,
  NUMBER,
  oneOf,
  SHARD,
  SWITCH,
  TEXT,
  TEXTS,
  WEAKNESSES,
} from './values.ts';

export const REPORTS = 'reports';
const OF_SEED = `${SEED_PROFILE.name} only`;

export const OUTPUT_OPTIONS = {
  reports: { ...option('--reports <dir>', TEXT, 'output directory for runs'), default: REPORTS },
  /** The command line that reports show for repeating the run. By default, it is generated from the request. */
  command: TEXT,
};

export const PROFILE_OPTIONS = {
  profile: option('--profile <name>', TEXT, 'Kubernetes profile, see holdfast list'),
  kubernetes: option(
    '--kubernetes <version>',
    TEXT,
    'Kubernetes release, such as v1.36.2 or latest (default: v1.34.3)',
  ),
  mirror: option(
    '--mirror <dir|url>',
    TEXT,
    'source of the official release, instead of the Kubernetes download site (see docs/release.md)',
  ),
};

const LAB_OPTIONS = {
  topology: {
    ...option('--topology <name|file>', TEXT, 'cluster topology, see holdfast list'),
    default: 'reference',
  },
  provider: {
    ...option('--provider <name>', TEXT, 'host provider, see holdfast list'),
    default: PROVIDERS[0]?.name ?? '',
  },
  instance: option(
    '--instance <n>',
    integerFrom(0),
    'number of the address range, for several labs on one machine (default: first free)',
  ),
  force: option('--force', SWITCH, 'create the lab even if this machine is too small for another one'),
  ...PROFILE_OPTIONS,
  fresh: option(
    '--fresh',
    SWITCH,
    'create a new cluster step by step, even if an idle one or its saved disks exist',
  ),
  bundle: option('--bundle <dir>', TEXT, `${OF_SEED}: directory with the rpms and images`),
  packages: oneOf(CHOICES.packages),
  bindVip: oneOf(CHOICES.vip),
  image: TEXT,
};

export const CREATE_OPTIONS = {
  ...LAB_OPTIONS,
  packages: option('--packages <from>', LAB_OPTIONS.packages, `${OF_SEED}: package source`),
  bindVip: option(
    '--bind-vip <with>',
    LAB_OPTIONS.bindVip,
    `${OF_SEED}: command that binds the VIP until keepalived takes over`,
  ),
  image: option('--image <tag>', TEXT, `${OF_SEED}: host image, instead of the CentOS stand-in`),
  sequential: option('--sequential', SWITCH, 'provision one step and one host at a time (for comparison)'),
};

const CONSENT_OPTIONS = {
  yesBreak: option(
    '--yes-break <cluster>',
    TEXT,
    'confirm the name of the cluster to break (required for attached clusters)',
  ),
  allowHosts: option(
    '--allow-hosts <n>',
    integerFrom(1),
    'maximum number of hosts affected by faults at the same time (default: 1 on attached clusters)',
  ),
  allowQuorumLoss: option(
    '--allow-quorum-loss',
    SWITCH,
    'allow faults that can break etcd quorum on an attached cluster',
  ),
  allowLastingChanges: option(
    '--allow-lasting-changes',
    SWITCH,
    'allow changes to an attached cluster that cannot be undone, and restarts of hosts or programs that lint predicts would not start again',
  ),
};

export const SAFETY_OPTIONS = {
  ...CONSENT_OPTIONS,

  allowLoad: option(
    '--allow-load <n>',
    integerFrom(1),
    `maximum requests per second of --load (default: ${DEFAULT_LOAD_LIMIT} on attached clusters)`,
  ),
  abortWhen: option(
    '--abort-when <condition>',
    listOf((text) => parseAbortCondition(text).text),
    'condition that ends the run and heals all faults immediately: "api down 60s", "vip lost 20s", ' +
      '"etcd unhealthy 30s", "2 nodes not ready 90s" (repeatable)',
  ),
};

const CLIENT_OPTIONS = {
  intervalMs: option(
    '--interval <duration>',
    durationUpTo('10s', '20ms'),
    'time between two requests of a probe; use 2s for measurements that last days (default: 100ms, or more for a slow cluster)',
  ),
  timeoutMs: option(
    '--timeout <duration>',
    durationUpTo('30s', '100ms'),
    'time after which a request counts as failed (default: 1s, or more for a distant cluster)',
  ),
  limits: option(
    '--limit <limit>',
    listOf((text) => parseLimit(text).text),
    'outage or availability limit that must be kept: "api outage 5s", "service availability 99.5%", "bystanders outage 30s" (repeatable)',
  ),
  probes: option(
    '--probe <name=url>',
    listOf<OwnProbe>(parseOwnProbe, ({ name, url }) => `${name}=${url}`),
    'additional probe for your application: an http or https URL, tcp://<host>:<port> or exec:<command> (repeatable)',
  ),
};

export const RUN_OPTIONS = {
  /** The names of scenarios and suites, or the paths of scenario files. The default is the suite `quick`. */
  scenarios: TEXTS,
  cluster: option('--cluster <name>', TEXT, 'run on this existing cluster (see holdfast attach)'),
  ...SAFETY_OPTIONS,
  ...LAB_OPTIONS,
  keep: option('--keep', SWITCH, 'keep the cluster running afterwards'),
  ...CLIENT_OPTIONS,
  /** Known weaknesses that do not fail the run. The command line reads them from holdfast.yaml. */
  accept: WEAKNESSES,
  load: option(
    '--load <level>',
    { ...TEXT, parse: (text) => loadFrom(text).name },
    'background API load during the scenarios, like that of kubelets and controllers: light, busy, heavy, or a rate such as 200/s',
  ),
  objects: option(
    '--objects <n>',
    countUpTo(MOST_OBJECTS),
    'with --load: number of objects to keep in the cluster during the run, such as 50k',
  ),
  probeImage: option(
    '--probe-image <image>',
    TEXT,
    'image of the small pods that show whether new pods start (default: the pause image of the nodes)',
  ),
  seed: option(
    '--seed <n>',
    { ...integerFrom(0), ...NUMBER },
    'random seed, for repeatable runs (default: random, printed at start)',
  ),
  durationMs: option(
    '--for <duration>',
    durationUpTo('8h'),
    'duration of each fault, such as 90s; a fault lasts longer while the scenario waits for a result. For soak: duration of the scenario',
  ),
  shard: option(
    '--shard <part/total>',
    SHARD,
    'run one of several parts of about the same duration: 3/8 (see holdfast merge-reports)',
  ),
  workers: {
    ...option(
      '--workers <n|auto>',
      LAB_COUNT,
      'run parts of the scenarios on several clusters at once; auto: as many as this machine can run',
    ),
    default: 1,
  },
  repeat: {
    ...option('--repeat <n>', integerFrom(1), 'number of times to run the scenarios, on the same cluster'),
    default: 1,
  },
  retries: {
    ...option(
      '--retries <n>',
      integerFrom(0),
      'retries for inconclusive or invalid scenarios; failed scenarios are not retried',
    ),
    default: 1,
  },
  ui: option('--ui', SWITCH, 'serve a live report on localhost during the run'),
  ...OUTPUT_OPTIONS,
};

export const CHANGE_OPTIONS = {
  ...RUN_OPTIONS,
  changes: option(
    '--change <setting=value>',
    TEXTS,
    `run on a new lab, then on one with this change, and compare the outages (repeatable): ${SETTING_NAMES.join(', ')}`,
  ),
};

export const WATCH_OPTIONS = {
  /** A program and its arguments. The watch lasts as long as the program runs; without a program, it lasts until it is aborted. */
  during: TEXTS,
  /** Whether the program's stdout is redirected to stderr. */
  toStderr: SWITCH,
  context: option('--context <name>', TEXT, 'context of the kubeconfig (default: the current one)'),
  kubeconfig: option('--kubeconfig <file>', TEXT, 'kubeconfig (default: KUBECONFIG, or ~/.kube/config)'),
  ...CLIENT_OPTIONS,
  durationMs: option(
    '--for <duration>',
    durationUpTo('500h'),
    'duration of a watch without a command: 10m, 60h',
  ),
  writes: option('--writes', SWITCH, 'measure writes too, in a namespace that is removed afterwards'),
  fromNodes: option(
    '--from-nodes',
    SWITCH,
    'also measure from pods on some nodes; the pods are removed afterwards',
  ),
  probeImage: option(
    '--probe-image <image>',
    TEXT,
    `image of the pods of --from-nodes, with Node.js 18 or newer (default: ${PROBE_IMAGE})`,
  ),
  ...OUTPUT_OPTIONS,
};

export const INJECT_OPTIONS = {
  fault: { ...TEXT, isRequired: true },
  /** A host name, an alias or a role, or a comma-separated list of those. */
  target: { ...TEXT, isRequired: true },
  durationMs: {
    ...option('--for <duration>', durationUpTo('1h'), 'duration of the fault: 500ms, 30s, 2m (maximum: 1h)'),
    isRequired: true,
  },
  params: option('--param <name=value>', NAMED_VALUES, 'fault parameter, see holdfast list (repeatable)'),
  limitMs: option(
    '--limit <duration>',
    durationUpTo('2h'),
    'time after which the fault ends without holdfast (default: --for plus 30s)',
  ),
  cluster: option('--cluster <name>', TEXT, 'name or run ID of the cluster, if there are several'),
  force: option(
    '--force',
    SWITCH,
    'inject into a lab that another holdfast process is using; not for attached clusters',
  ),
  ...CONSENT_OPTIONS,
  ...OUTPUT_OPTIONS,
};

export type ProfileChoice = RequestOf<typeof PROFILE_OPTIONS>;
export type BuildChoice = RequestOf<typeof LAB_OPTIONS>;
export type CreateRequest = RequestOf<typeof CREATE_OPTIONS>;
export type RunRequest = RequestOf<typeof RUN_OPTIONS>;
export type WatchRequest = RequestOf<typeof WATCH_OPTIONS>;
export type ChangeRequest = RunRequest & { readonly changes: readonly string[] };
export type InjectRequest = RequestOf<typeof INJECT_OPTIONS> & {
  readonly fault: string;
  readonly target: string;
  readonly durationMs: number;
};
