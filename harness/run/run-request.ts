// What the library takes: plain data, with the names and defaults of the flags of the command. Imports little, because these types are
// published.
import type { OwnProbe } from '../probes/own-probes.ts';
import type { Shard } from '../record/events.ts';
import type { SafetyPolicy } from '../scenario/safety/policy.ts';
import type { Choices } from '../seed-v1.4.5/plan/row.ts';
import type { Keys } from './request.ts';

/** The number of clusters; auto: as many as this machine can run. */
export type Workers = number | 'auto';

/** Where a new lab is created. */
export interface LabChoice {
  /** Name or file. Default: the reference design. */
  readonly topology?: string | undefined;
  /** Default: containers. */
  readonly provider?: string | undefined;
  /** Number of the address range, for several labs on one machine. Default: the first free one. */
  readonly instance?: number | undefined;
  /** Create the lab even if this machine is too small for another one. */
  readonly force?: boolean | undefined;
}

export interface ProfileChoice {
  /** Name of a profile (`holdfast list`), instead of a release. */
  readonly profile?: string | undefined;
  /** Release, such as "v1.36.2" or "latest". Default: the newest that this machine can get. */
  readonly kubernetes?: string | undefined;
  /** Folder or URL with the release, instead of the Kubernetes download site. */
  readonly mirror?: string | undefined;
}

/** What the user can choose about a new cluster. */
export interface BuildChoice extends ProfileChoice {
  /** Folder with the rpms and images of v1.4.5, which also needs the following. */
  readonly bundle?: string | undefined;
  readonly packages?: Choices['packages'] | undefined;
  readonly bindVip?: Choices['vip'] | undefined;
  readonly image?: string | undefined;
}

/** Plain data. Everything is optional, and corresponds to the flags of `holdfast run` (docs/cli.md). */
export interface RunRequest extends LabChoice, BuildChoice, SafetyPolicy {
  /** Names of scenarios and suites, or paths of files. Default: the suite `quick`. */
  readonly scenarios?: readonly string[];
  /** Name or run ID of an attached cluster. Default: a lab. */
  readonly cluster?: string | undefined;
  /** For all random choices. */
  readonly seed?: number | undefined;
  /** Of open-ended scenarios such as soak. */
  readonly durationMs?: number | undefined;
  readonly repeat?: number | undefined;
  /** Retries of inconclusive and invalid scenarios. Failures are never retried. Default: 1. */
  readonly retries?: number | undefined;
  /** What clients may see, such as "api outage 5s". */
  readonly limits?: readonly string[];
  /** Clients that use the API beside the scenarios: light, busy, heavy, or a rate such as "200/s". Default: none. */
  readonly load?: string | undefined;
  /** Number of objects that exist meanwhile, with `load`. Default: those that the clients work with. */
  readonly objects?: number | undefined;
  /** URLs that the run requests as well. */
  readonly probes?: readonly OwnProbe[];
  /** Image of the small pods that show whether new pods start. Default: the pause image of the nodes. */
  readonly probeImage?: string | undefined;
  /** Run only this part of the scenarios. */
  readonly shard?: Shard | undefined;
  /** Run parts of the scenarios on several clusters at once. */
  readonly workers?: Workers | undefined;
  /** Output directory. Default: reports. */
  readonly reports?: string | undefined;
  /** Leave the cluster up afterwards. */
  readonly keep?: boolean | undefined;
  /** Create a new cluster even if a suitable one is running. */
  readonly fresh?: boolean | undefined;
  /** Serve a live report on localhost. */
  readonly ui?: boolean | undefined;
  /** How to repeat the run, for reports. Default: the equivalent command. */
  readonly command?: string | undefined;
}

export const LAB_KEYS: Keys<LabChoice & BuildChoice> = {
  ...{ topology: 'text', provider: 'text', instance: 'number', force: 'flag' },
  ...{ profile: 'text', kubernetes: 'text', mirror: 'text' },
  ...{ bundle: 'text', packages: 'text', bindVip: 'text', image: 'text' },
};

export const RUN_KEYS: Keys<RunRequest> = {
  ...LAB_KEYS,
  ...{ scenarios: 'list', cluster: 'text', seed: 'number', durationMs: 'number', repeat: 'count' },
  ...{
    retries: 'number',
    limits: 'list',
    load: 'text',
    objects: 'count',
    probes: 'list',
    probeImage: 'text',
    shard: 'mapping',
    workers: 'workers',
  },
  ...{ reports: 'text', keep: 'flag', fresh: 'flag', ui: 'flag', command: 'text' },
  ...{
    yesBreak: 'text',
    allowHosts: 'count',
    allowQuorumLoss: 'flag',
    allowLastingChanges: 'flag',
    allowLoad: 'count',
    abortWhen: 'list',
  },
};
