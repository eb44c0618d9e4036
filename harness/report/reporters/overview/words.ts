// Plain phrases for what clients lost. The first screen uses them in place of ranges, percentages and the IDs of probes.
import { clientCapabilityOf, OPEN_CONNECTIONS, HEARTBEATS } from '../../../judge/timeline/clients.ts';
import { hasOutage, isEndless, shownLengthMs } from '../../../judge/account/losses.ts';
import type { ClientImpact, FailureCost } from '../../../judge/result/impact.ts';
import type { ScenarioResult } from '../../../judge/result/result.ts';
import { formatRoundedTime } from '../../../util/text.ts';

export type Client = Pick<ClientImpact, 'discarded' | 'client' | 'capability' | 'probe'> &
  Partial<Pick<ClientImpact, 'outcome' | 'outage'>>;

interface ClientWords {
  /** A short name, for a lane or the start of a phrase. */
  readonly name: string;
  /** The client as a singular noun in a sentence. */
  readonly noun: string;
  readonly requests: string;
  /** What happened while all requests failed. */
  readonly down: string;
  /** The same as a clause. */
  readonly wasDown: string;
  /** What a failure does to the client. */
  readonly effect: string;
}

function thing(name: string, noun: string, requests = `requests to ${noun}`): ClientWords {
  return {
    name,
    noun,
    requests,
    down: `${name} down`,
    wasDown: `${noun} was down`,
    effect: `takes ${noun} down`,
  };
}

function activity(name: string, noun: string, requests = name): ClientWords {
  return {
    name,
    noun,
    requests,
    down: `${requests} failed`,
    wasDown: `${requests} failed`,
    effect: `makes ${requests} fail`,
  };
}

const API = thing('API', 'the API', 'API requests');

const WORDS_BY_CAPABILITY: Readonly<Partial<Record<Client['capability'], ClientWords>>> = {
  api: API,
  'api-read': activity('API reads', 'reading from the API'),
  'api-write': activity('API writes', 'writing to the API'),
  'api-watch': activity('API watches', 'watching the API'),
  'api-latency': {
    ...activity('API speed', 'the speed of the API', 'timed API requests'),
    down: 'API slow',
    wasDown: 'the API was slow',
    effect: 'slows the API down',
  },
  'node-api': activity('Kubelets', 'the API for kubelets', 'API requests of kubelets'),
  'pod-api': activity('Pods', 'the API for pods', 'API requests of pods'),
  scheduling: {
    ...activity('New pods', 'the start of new pods', 'starts of new pods'),
    down: 'no pod could start',
    wasDown: 'no pod could start',
    effect: 'keeps new pods from starting',
  },
  service: { ...thing('Sample app', 'the sample app'), down: 'sample app down' },
  dns: thing('DNS', 'DNS', 'DNS lookups'),
};

export function wordsOf({ client, capability, probe }: Client): ClientWords {
  if (capability === 'own')
    return probe === undefined
      ? { ...thing('Application', 'your application'), down: 'application down' }
      : { ...thing(`“${client}”`, `“${client}”`), name: client };
  if (client === OPEN_CONNECTIONS)
    return activity('Open connections', 'an open connection to the API', 'requests on open API connections');
  if (client === HEARTBEATS)
    return {
      ...activity('Heartbeats', 'the heartbeat of nodes', 'heartbeats'),
      down: 'a healthy node went unheard',
      wasDown: 'a healthy node went unheard',
      effect: 'silences a healthy node',
    };
  return WORDS_BY_CAPABILITY[capability] ?? thing(client, client);
}

/** The largest share for which each phrase stands. */
const SHARE_WORDS = [
  [0.07, 'a few'],
  [0.15, 'a tenth of'],
  [0.225, 'a fifth of'],
  [0.29, 'a quarter of'],
  [0.42, 'a third of'],
  [0.58, 'half of'],
  [0.71, 'two thirds of'],
  [0.8, 'three quarters of'],
] as const;

/** Returns a text such as "a third of API requests". */
export function shareOfRequests(share: number, client: Client): string {
  const words = SHARE_WORDS.find(([most]) => share < most)?.[1] ?? 'most';
  return `${words} ${wordsOf(client).requests}`;
}

/** Returns a text such as "0.4 s", "3.5 s", "14 s" or "2 min". */
export function plainTime(ms: number): string {
  if (ms < 95) return ms === 0 ? '0 s' : formatRoundedTime(ms);
  if (ms < 59_500) return `${Number((ms / 1000).toFixed(ms < 9_950 ? 1 : 0))} s`;
  return formatRoundedTime(Math.max(ms, 60_000)).replace(/ 0 (s|min)$/, '');
}

/** @param limitMs the limit that stands beside the length, which must not look equal to it if it is broken */
export function plainLength(cost: FailureCost, limitMs?: number): string {
  const ms = shownLengthMs(cost);
  const time = plainTime(ms);
  if (ms > cost.lowerMs) return `at most ${time}`;
  if (limitMs !== undefined && ms > limitMs && time === plainTime(limitMs)) return `just over ${time}`;
  if (cost.upperMs !== undefined) return time;
  return ms === 0 ? 'an unknown time' : `at least ${time}`;
}

/**
 * Returns a text such as "API down for 3.5 s" or "a third of API requests failed until the repair".
 * @param form `wasDown` gives a clause, such as "the API was down for 3.5 s"
 */
export function describeLoss(
  client: Client,
  cost: FailureCost,
  limitMs?: number,
  form: 'down' | 'wasDown' = 'down',
): string {
  const { kind, failedShare } = cost;
  const words = wordsOf(client);
  if (client.discarded) return `an unknown outage of ${words.noun}`;
  if (!hasOutage(cost)) return client.capability === 'own' ? `no outage of ${words.noun}` : 'no outage';
  const what = failedShare === undefined ? words[form] : `${shareOfRequests(failedShare, client)} failed`;
  return kind === 'no recovery'
    ? `${what}, with no recovery`
    : `${what} ${describeDuration(client, cost, limitMs)}`;
}

/** Returns a phrase such as "for 3.5 s" or "until the repair". */
export function describeDuration(client: Client, cost: FailureCost, limitMs?: number): string {
  const { outage } = client;
  const isExact = shownLengthMs({ ...cost, upperMs: outage?.upperMs }) === cost.lowerMs;
  if (outage?.isCutOff) return `for ${plainLength(cost, limitMs)}, until the run ended`;
  if (outage?.end === 'with the boot') return 'until the boot';
  if (outage?.end === 'with the repair' && cost.kind !== 'until repair')
    return `for ${plainLength({ ...cost, upperMs: isExact ? outage.upperMs : undefined }, limitMs)}, until the repair`;
  if (isEndless(cost)) return cost.kind === 'no recovery' ? 'with no recovery' : 'until the repair';
  return `for ${plainLength(cost, limitMs)}${cost.kind === 'after repair' ? ' after the repair' : ''}`;
}

/** Replaces the IDs of probes and the ranges in one of the judge's sentences, and drops its counts of errors. */
export function withoutIds(text: string, { probes }: Pick<ScenarioResult, 'probes'>): string {
  const nouns = new Map(
    // A name without a hyphen can be an ordinary word, and is no ID that a reader would stumble over.
    probes
      .filter(({ name }) => name.includes('-'))
      .map((probe) => {
        const { name, partOf = name, host } = probe;
        const capability = clientCapabilityOf(probe) ?? 'control';
        const server = { apiserver: 'the apiserver', etcd: 'etcd' }[capability as string];
        if (server) return [name, host === undefined ? server : `${server} on ${host}`];
        return [name, wordsOf({ client: partOf, capability, probe: name }).noun];
      }),
  );
  return text
    .replaceAll(/ \(\d+ × [^)]*\)/g, '')
    .replaceAll(/\b(\d+\.\d)–\d+\.\d s\b/g, '$1 s')
    .replaceAll('≥ ', 'at least ')
    .replaceAll(/(?<=your probe )(\w+)(?= failed)/gi, '“$1”')
    .replaceAll(/(?:the probe )?([\w-]+(?:\.[\w-]+)*)/g, (whole, word: string) => nouns.get(word) ?? whole);
}
