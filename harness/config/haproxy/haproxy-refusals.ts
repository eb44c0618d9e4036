// Finds the lines of an haproxy.cfg that HAProxy would reject. An unknown word may come from a newer HAProxy, so it is listed as not
// checked, unless it looks like a typo.
import type { BalancerFile, Refusal } from '../../domain/balancer.ts';
import { nearestName } from '../../util/suggest.ts';
import { isDisabled, type Proxy, setting } from './haproxy-cfg.ts';
import {
  ALGORITHMS,
  FORMER_KEYWORDS,
  KEYWORDS,
  MODES,
  OPTIONS,
  SERVER_OPTIONS,
  TIMEOUTS,
} from './haproxy-keywords.ts';
import { WITH_VALUE } from './haproxy-servers.ts';
import type { CfgStatement, CfgText } from './haproxy-syntax.ts';

/** A problem with one line. A problem without a remedy is reported as "not checked" instead of as an error. */
type Remark = Omit<Refusal, 'line' | 'remedy'> & { readonly remedy?: string };

const PLACEHOLDER = /[{}$«<%]/;
const TIME = /^\d+(us|ms|s|m|h|d)?$/;
const SECTIONS = ['global', 'defaults', 'frontend', 'backend', 'listen'];
const VALUES = new Set([...MODES, ...TIMEOUTS, ...OPTIONS, ...ALGORITHMS, ...SERVER_OPTIONS]);
/** The number of problems is capped, because one mistake, such as a misspelt section, can make every later line wrong. */
const MAX_REMARKS = 50;

/** @param isTemplate whether the file has template conditions or loops, which may add or remove sections */
export function reviewHaproxyCfg(
  { sections, gaps }: CfgText,
  proxies: readonly Proxy[],
  isTemplate: boolean,
): Pick<BalancerFile, 'refusals' | 'unjudged'> {
  const remarks: (Remark & { readonly line: number })[] = [];
  for (const { words, line, statements } of sections) {
    remarks.push(...ofHeading(words).map((one) => ({ ...one, line })));
    for (const statement of statements) {
      if (remarks.length >= MAX_REMARKS) break;
      remarks.push(...ofStatement(words, statement.words).map((one) => ({ ...one, line: statement.line })));
    }
  }
  if (!isTemplate && gaps.length === 0) remarks.push(...ofProxies(proxies));
  const unique = remarks.filter((one, at) => remarks.findIndex(({ what }) => what === one.what) === at);
  return {
    refusals: unique.flatMap(({ remedy, ...rest }) => (remedy === undefined ? [] : { ...rest, remedy })),
    unjudged: isTemplate ? [] : unique.filter(({ remedy }) => remedy === undefined),
  };
}

function ofHeading([kind = '', name, address = '']: readonly string[]): Remark[] {
  if (!/^(listen|frontend|backend)$/.test(kind)) return [];
  if (name === undefined) return [{ what: `a ${kind} has no name`, remedy: `write a name behind ${kind}` }];
  if (kind === 'backend' || !address.includes(':')) return [];
  return [
    {
      what: `${kind} ${name} has its address behind its name`,
      remedy: `move it to a line bind ${address}`,
      kind: 'outdated',
    },
  ];
}

function ofStatement([kind = '', name = '']: readonly string[], words: readonly string[]): Remark[] {
  const [keyword = ''] = words;
  if (PLACEHOLDER.test(keyword) || !SECTIONS.includes(kind)) return [];
  if (keyword === 'nbproc' || FORMER_KEYWORDS.includes(keyword))
    return [
      {
        what: `the file has ${keyword}`,
        remedy: 'before an upgrade, make that line a comment',
        kind: 'outdated',
      },
    ];
  const section = KEYWORDS.includes(keyword) ? undefined : nearestName(keyword, SECTIONS);
  if (section !== undefined) return [{ what: `${keyword} is no section`, remedy: `write ${section}` }];
  if (kind === 'global') {
    const isOfProxy = ['mode', 'timeout', 'option', 'bind', 'server', 'balance', 'default_backend'].includes(
      keyword,
    );
    return isOfProxy
      ? [
          {
            what: `the section global has ${keyword}`,
            remedy: 'move it to defaults, or to its frontend or backend',
          },
        ]
      : [];
  }
  if (keyword === 'server' && kind !== 'backend' && kind !== 'listen')
    return [
      {
        what: `the ${`${kind} ${name}`.trim()} has a server`,
        remedy: 'make that section a listen, or move its servers to its default_backend',
      },
    ];
  if (keyword === 'bind' && kind === 'defaults')
    return [{ what: 'the section defaults has bind', remedy: 'move it to a frontend or listen' }];
  return lacksKeyword(words)
    ? [{ what: `a line begins with ${keyword}, which is no keyword`, remedy: 'complete or remove the line' }]
    : ofArguments(words);
}

/** Returns true if the line begins with a value that is valid only after a keyword. */
function lacksKeyword([first = '', second = '']: readonly string[]): boolean {
  if (KEYWORDS.includes(first)) return false;
  return VALUES.has(first) || (/^[\d.]+:\d+$/.test(second) && nearestName(first, KEYWORDS) === undefined);
}

function ofArguments(words: readonly string[]): Remark[] {
  const [keyword = '', first, second] = words;
  switch (keyword) {
    case 'option':
      return ofWord('option', first, OPTIONS);
    case 'mode':
      return ofWord('mode', first, MODES, true);
    case 'balance':
      return first === undefined ? [] : ofWord('algorithm', first.replace(/\(.*/, ''), ALGORITHMS);
    case 'timeout':
      return [
        ...ofWord('timeout', first, TIMEOUTS),
        ...ofValue(`timeout ${first ?? ''}`, second, TIME, 'a time such as 5s'),
      ];
    case 'retries':
    case 'maxconn':
      return ofValue(keyword, first, /./, 'a number');
    case 'bind':
      return ofValue('bind', first, /:\d+(-\d+)?(,|$)|^\/|@/, 'an address and a port, such as :8443');
    case 'server':
      return second === undefined
        ? [
            {
              what: `the server ${first ?? ''} has no address`,
              remedy: 'write its name, then its address and port',
            },
          ]
        : [
            ...ofValue(
              `the server ${first ?? ''}`,
              second,
              /^(?!.*:(\d{6,}|[7-9]\d{4}|6[6-9]\d{3}|\d*[a-z]\w*)$)|::|\]$/i,
              'a port from 1 to 65535',
            ),
            ...ofServerOptions(words.slice(3)),
          ];
    case 'default-server':
      return ofServerOptions(words.slice(1));
    default:
      return ofWord('keyword', keyword, KEYWORDS);
  }
}

/**
 * Checks that a word is in a list of known words.
 * @param isComplete true if no HAProxy version accepts any other word
 */
function ofWord(
  kind: string,
  word: string | undefined,
  known: readonly string[],
  isComplete = false,
): Remark[] {
  if (word === undefined)
    return [{ what: `a line with ${kind} has no value`, remedy: 'complete or remove the line' }];
  if (known.includes(word) || PLACEHOLDER.test(word)) return [];
  const meant = nearestName(word, known);
  if (meant === undefined && !isComplete && /^[a-z][\w.-]*$/.test(word))
    return [{ what: `the ${kind} ${word}, which holdfast does not know; haproxy -c checks it` }];
  return [
    {
      what: `HAProxy has no ${kind} ${word}`,
      remedy:
        meant === undefined && !isComplete
          ? 'correct or remove the line'
          : `write ${meant ?? known.slice(0, 2).join(' or ')}`,
    },
  ];
}

function ofValue(name: string, value: string | undefined, valid: RegExp, expected: string): Remark[] {
  if (value !== undefined && (valid.test(value) || PLACEHOLDER.test(value))) return [];
  return [
    {
      what: `${name} has ${value === undefined ? 'no value' : `the value ${value}`}`,
      remedy: `write ${expected}`,
    },
  ];
}

function ofServerOptions(words: readonly string[]): Remark[] {
  if (words.some((word) => PLACEHOLDER.test(word))) return [];
  for (let at = 0; at < words.length; at += 1) {
    const option = words[at] ?? '';
    const remarks = ofWord('server option', option.replace(/^no-/, ''), SERVER_OPTIONS);
    if (WITH_VALUE.has(option)) {
      at += 1;
      const [valid, expected] = /^(fast|down)?inter$/.test(option)
        ? [TIME, 'a time such as 2s']
        : option === 'verify'
          ? [/^(none|required)$/, 'none or required']
          : option === 'on-marked-down'
            ? [/^shutdown-sessions$/, 'shutdown-sessions']
            : /^(rise|fall)$/.test(option)
              ? [/^[1-9]/, 'a number above 0']
              : [/./, 'its value'];
      remarks.push(...ofValue(option, words[at], valid, expected));
    }
    // Checking stops at the first problem, because the word after an unknown option may be its value.
    if (remarks.length > 0) return remarks;
  }
  return [];
}

/** Checks for duplicate section names, references to missing backends, and HTTP frontends with TCP backends. */
function ofProxies(all: readonly Proxy[]): Refusal[] {
  const proxies = all.filter((proxy) => !isDisabled(proxy));
  const backends = new Map(all.filter(({ kind }) => kind !== 'frontend').map((proxy) => [proxy.name, proxy]));
  const modeOf = (proxy: Proxy): string => setting(proxy, 'mode')?.[1] ?? 'tcp';
  const seen = new Set<string>();
  return proxies
    .flatMap((proxy): Refusal[] => {
      const { kind, name, line } = proxy;
      const roles = kind === 'listen' ? ['frontend', 'backend'] : [kind];
      const isTaken = roles.some((role) => seen.has(`${role} ${name}`));
      for (const role of roles) seen.add(`${role} ${name}`);
      if (isTaken)
        return [{ line, what: `several sections are named ${name}`, remedy: 'give each its own name' }];
      return kind === 'backend'
        ? []
        : usesOf(proxy).flatMap(({ words: [, used = ''], line: at }): Refusal[] => {
            const backend = backends.get(used);
            if (PLACEHOLDER.test(used)) return [];
            if (!backend) {
              const meant = nearestName(used, [...backends.keys()].slice(0, 1_000));
              return [
                {
                  line: at,
                  what: `${name} uses the backend ${used}, which does not exist`,
                  remedy: meant ? `write ${meant}` : 'add that backend, or correct its name',
                },
              ];
            }
            if (modeOf(proxy) !== 'http' || modeOf(backend) !== 'tcp') return [];
            return [
              {
                line: at,
                what: `${name} has mode http, but its backend ${used} has mode tcp`,
                remedy: `set mode tcp in ${name}`,
              },
            ];
          });
    })
    .slice(0, MAX_REMARKS);
}

/** Returns the statements that select a backend. If default_backend is repeated, only the last line counts. */
function usesOf({ levels }: Proxy): readonly CfgStatement[] {
  const named = (keyword: string): CfgStatement[] =>
    levels.flat().filter(({ words }) => words[0] === keyword);
  return [...named('use_backend'), ...named('default_backend').slice(-1)];
}
