// The options of the commands that create, break or measure a cluster. Each entry defines a key of the library's request, a flag with its
// help text and environment variable, and how the option appears in "Reproduce this run".
import { SETTING_NAMES } from '../../domain/topology/settings.ts';
import { parseLimit } from '../../judge/promise/limits.ts';
import { PROVIDERS } from '../../lab/providers/providers.ts';
import { V145_PROFILE } from '../../lab/v1.4.5/plan/index.ts';
import { INSTALL_CHOICES } from '../../lab/v1.4.5/plan/row.ts';
import { PROBE_IMAGE } from '../../measure/in-pods/probe-pod-objects.ts';
import { parseLoad, MAX_LOAD_OBJECTS } from '../../measure/load/levels.ts';
import { type UserProbeSpec, parseUserProbe } from '../../measure/probes/user-probes.ts';
import { parseAbortCondition } from '../../scenario/safety/abort-when.ts';
import { DEFAULT_LOAD_LIMIT } from '../../scenario/safety/policy.ts';
import { defineOption, type RequestOf } from './request.ts';
import {
  countUpTo,
  durationUpTo,
  integerValueInRange,
  LAB_COUNT_VALUE,
  listOf,
  NON_NEGATIVE_NUMBER,
  oneOf,
  SHARD_VALUE,
  BOOLEAN_VALUE,
  TEXT_VALUE,
  TEXT_LIST_VALUE,
  FINDING_LIST_VALUE,
  WEAKNESS_LIST_VALUE,
} from './values.ts';

export const DEFAULT_REPORTS_FOLDER = 'reports';
const BUNDLE_ONLY_HELP_PREFIX = `${V145_PROFILE.name} only`;

export const OUTPUT_OPTIONS = {
  reports: {
    ...defineOption('--reports <dir>', TEXT_VALUE, 'output directory for runs'),
    default: DEFAULT_REPORTS_FOLDER,
  },
  /** The command line that reports show for repeating the run. By default, it is generated from the request. */
  command: TEXT_VALUE,
};

export const PROFILE_OPTIONS = {
  profile: defineOption('--profile <name>', TEXT_VALUE, 'Kubernetes profile, see holdfast list'),
  kubernetes: defineOption(
    '--kubernetes <version>',
    TEXT_VALUE,
    'Kubernetes release, such as v1.36.2 or latest (default: v1.34.3)',
  ),
  mirror: defineOption(
    '--mirror <dir|url>',
    TEXT_VALUE,
    'source of the official release, instead of the Kubernetes download site (see docs/release.md)',
  ),
};

const LAB_OPTIONS = {
  topology: defineOption(
    '--topology <name|file>',
    TEXT_VALUE,
    "cluster topology, see holdfast list (default: the project's lab.yaml, or else reference)",
  ),
  provider: {
    ...defineOption('--provider <name>', TEXT_VALUE, 'host provider, see holdfast list'),
    default: PROVIDERS[0]?.name ?? '',
  },
  instance: defineOption(
    '--instance <n>',
    integerValueInRange(0),
    'number of the address range, for several labs on one machine (default: first free)',
  ),
  force: defineOption(
    '--force',
    BOOLEAN_VALUE,
    'create the lab even if this machine is too small for another one',
  ),
  ...PROFILE_OPTIONS,
  fresh: defineOption(
    '--fresh',
    BOOLEAN_VALUE,
    'create a new cluster step by step, even if an idle one or its saved disks exist',
  ),
  bundle: defineOption(
    '--bundle <dir>',
    TEXT_VALUE,
    `${BUNDLE_ONLY_HELP_PREFIX}: directory with the rpms and images`,
  ),
  packages: oneOf(INSTALL_CHOICES.packages),
  bindVip: oneOf(INSTALL_CHOICES.vip),
  image: TEXT_VALUE,
};

export const CREATE_OPTIONS = {
  ...LAB_OPTIONS,
  /** The command line that hints show for trying again. */
  command: TEXT_VALUE,
  packages: defineOption(
    '--packages <from>',
    LAB_OPTIONS.packages,
    `${BUNDLE_ONLY_HELP_PREFIX}: package source`,
  ),
  bindVip: defineOption(
    '--bind-vip <with>',
    LAB_OPTIONS.bindVip,
    `${BUNDLE_ONLY_HELP_PREFIX}: command that binds the VIP until keepalived takes over`,
  ),
  image: defineOption(
    '--image <tag>',
    TEXT_VALUE,
    `${BUNDLE_ONLY_HELP_PREFIX}: host image, instead of the CentOS stand-in`,
  ),
  sequential: defineOption(
    '--sequential',
    BOOLEAN_VALUE,
    'provision one step and one host at a time (for comparison)',
  ),
};

export const CONSENT_OPTIONS = {
  yesBreak: defineOption(
    '--yes-break <cluster>',
    TEXT_VALUE,
    'confirm the name of the cluster to break (required for attached clusters)',
  ),
  allowHosts: defineOption(
    '--allow-hosts <n>',
    integerValueInRange(1),
    'maximum number of hosts affected by faults at the same time (default: 1 on attached clusters)',
  ),
  allowQuorumLoss: defineOption(
    '--allow-quorum-loss',
    BOOLEAN_VALUE,
    'allow faults that can break etcd quorum on an attached cluster',
  ),
  allowLastingChanges: defineOption(
    '--allow-lasting-changes',
    BOOLEAN_VALUE,
    'allow changes to an attached cluster that cannot be undone, and restarts of hosts or programs that lint predicts would not start again',
  ),
};

export const SAFETY_OPTIONS = {
  ...CONSENT_OPTIONS,

  allowLoad: defineOption(
    '--allow-load <n>',
    integerValueInRange(1),
    `maximum requests per second of --load (default: ${DEFAULT_LOAD_LIMIT} on attached clusters)`,
  ),
  abortWhen: defineOption(
    '--abort-when <condition>',
    listOf((text) => parseAbortCondition(text).text),
    'condition that ends the run and heals all faults immediately: "api down 60s", "vip lost 20s", ' +
      '"etcd unhealthy 30s", "2 nodes not ready 90s" (repeatable)',
  ),
};

const PROBE_OPTIONS = {
  settings: defineOption(
    '--settings <file>',
    TEXT_VALUE,
    'file with probes, limits and what you accept (default: the holdfast.yaml of the project)',
  ),
  intervalMs: defineOption(
    '--interval <duration>',
    durationUpTo('10s', '20ms'),
    'time between two requests of a probe; use 2s for measurements that last days (default: 100ms, or more for a slow cluster)',
  ),
  timeoutMs: defineOption(
    '--timeout <duration>',
    durationUpTo('30s', '100ms'),
    'time after which a request counts as failed (default: 1s, or more for a distant cluster)',
  ),
  limits: defineOption(
    '--limit <limit>',
    listOf((text) => parseLimit(text).text),
    'outage or availability limit that must be kept: "api-access outage 5s", "service availability 99.5%", "bystanders outage 30s" (repeatable)',
  ),
  probes: defineOption(
    '--probe <name=url>',
    listOf<UserProbeSpec>(parseUserProbe, ({ name, url }) => `${name}=${url}`),
    'additional probe for your application: an http or https URL, tcp://<host>:<port> or exec:<command> (repeatable)',
  ),
};

export const RUN_OPTIONS = {
  /** The names of scenarios and suites, or the paths of scenario files. The default is the suite `quick`. */
  scenarios: TEXT_LIST_VALUE,
  cluster: defineOption(
    '--cluster <name>',
    TEXT_VALUE,
    'run on the lab or the attached cluster with this name or run ID',
  ),
  ...SAFETY_OPTIONS,
  ...LAB_OPTIONS,
  base: defineOption(
    '--base <revision>',
    TEXT_VALUE,
    'build the lab from this revision of Git, apply the working tree to it while measuring, and run the scenarios on the result',
  ),
  keep: defineOption('--keep', BOOLEAN_VALUE, 'keep the cluster running afterwards'),
  ...PROBE_OPTIONS,
  /** Accepted violations, which do not fail the run, beside those of holdfast.yaml. */
  accept: WEAKNESS_LIST_VALUE,
  /** Findings that do not fail a run on a lab with your files, beside those of holdfast.yaml. */
  acceptFindings: FINDING_LIST_VALUE,
  load: defineOption(
    '--load <level>',
    { ...TEXT_VALUE, parse: (text) => parseLoad(text).name },
    'background API load during the scenarios, like that of kubelets and controllers: light, busy, heavy, or a rate such as 200/s',
  ),
  objects: defineOption(
    '--objects <n>',
    countUpTo(MAX_LOAD_OBJECTS),
    'with --load: number of objects to keep in the cluster during the run, such as 50k',
  ),
  probeImage: defineOption(
    '--probe-image <image>',
    TEXT_VALUE,
    'image of the small pods that show whether new pods start (default: the pause image of the nodes)',
  ),
  seed: {
    ...defineOption(
      '--seed <n>',
      { ...integerValueInRange(0), ...NON_NEGATIVE_NUMBER },
      'seed for random targets and for the faults of soak; another seed gives other experiments',
    ),
    default: 1,
  },
  durationMs: defineOption(
    '--for <duration>',
    durationUpTo('8h'),
    'duration of each fault, such as 90s; a fault lasts longer while the scenario waits for a result. For soak: duration of the scenario',
  ),
  shard: defineOption(
    '--shard <part/total>',
    SHARD_VALUE,
    'run one of several parts of about the same duration: 3/8 (see holdfast merge-reports)',
  ),
  workers: {
    ...defineOption(
      '--workers <n|auto>',
      LAB_COUNT_VALUE,
      'run parts of the scenarios on several clusters at once; auto: as many as this machine can run',
    ),
    default: 1,
  },
  repeat: {
    ...defineOption(
      '--repeat <n>',
      integerValueInRange(1),
      'number of times to run the scenarios, on the same cluster',
    ),
    default: 1,
  },
  retries: {
    ...defineOption(
      '--retries <n>',
      integerValueInRange(0),
      'retries for inconclusive or invalid scenarios; failed scenarios are not retried',
    ),
    default: 1,
  },
  ui: defineOption('--ui', BOOLEAN_VALUE, 'serve a live report on localhost during the run'),
  ...OUTPUT_OPTIONS,
};

export const CHANGE_OPTIONS = {
  ...RUN_OPTIONS,
  changes: defineOption(
    '--change <setting=value>',
    TEXT_LIST_VALUE,
    `run on a new lab, then on one with this change, and compare the outages (repeatable): ${SETTING_NAMES.join(', ')}`,
  ),
};

export const WATCH_OPTIONS = {
  /** A program and its arguments. The watch lasts as long as the program runs; without a program, it lasts until it is aborted. */
  during: TEXT_LIST_VALUE,
  /** Whether the program's stdout is redirected to stderr. */
  toStderr: BOOLEAN_VALUE,
  context: defineOption(
    '--context <name>',
    TEXT_VALUE,
    'context of the kubeconfig (default: the current one)',
  ),
  kubeconfig: defineOption(
    '--kubeconfig <file>',
    TEXT_VALUE,
    'kubeconfig (default: KUBECONFIG, or ~/.kube/config)',
  ),
  ...PROBE_OPTIONS,
  durationMs: defineOption(
    '--for <duration>',
    durationUpTo('500h'),
    'duration of a watch without a command: 10m, 60h',
  ),
  writes: defineOption(
    '--writes',
    BOOLEAN_VALUE,
    'measure writes too, in a namespace that is removed afterwards',
  ),
  fromNodes: defineOption(
    '--from-nodes',
    BOOLEAN_VALUE,
    'also measure from pods on some nodes; the pods are removed afterwards',
  ),
  probeImage: defineOption(
    '--probe-image <image>',
    TEXT_VALUE,
    `image of the pods of --from-nodes, with Node.js 18 or newer (default: ${PROBE_IMAGE})`,
  ),
  ...OUTPUT_OPTIONS,
};

export type ProfileFlags = RequestOf<typeof PROFILE_OPTIONS>;
export type LabBuildFlags = RequestOf<typeof LAB_OPTIONS>;
export type CreateRequest = RequestOf<typeof CREATE_OPTIONS>;
export type RunRequest = RequestOf<typeof RUN_OPTIONS>;
export type WatchRequest = RequestOf<typeof WATCH_OPTIONS>;
export type ChangeRequest = RunRequest & { readonly changes: readonly string[] };
