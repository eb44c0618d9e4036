// Finds the lines of an haproxy.cfg that HAProxy would reject. An unknown word may come from a newer HAProxy, so it is listed as not
// checked, unless it looks like a typo.
import type { BalancerFile, RejectedConfigLine } from '../../domain/balancer.ts';
import { nearestName } from '../../util/suggest.ts';
import { isProxyDisabled, type HaproxyProxySection, findProxySetting } from './haproxy-cfg.ts';
import {
  BALANCE_ALGORITHMS,
  REMOVED_KEYWORDS,
  PROXY_KEYWORDS,
  PROXY_MODES,
  PROXY_OPTIONS,
  SERVER_OPTIONS,
  TIMEOUT_NAMES,
} from './haproxy-keywords.ts';
import { SERVER_OPTIONS_WITH_VALUE } from './haproxy-servers.ts';
import type { CfgStatement, ParsedHaproxySections } from './haproxy-syntax.ts';

/** A problem with one line. A problem without a remedy is reported as "not checked" instead of as an error. */
type CfgLineProblem = Omit<RejectedConfigLine, 'line' | 'remedy'> & { readonly remedy?: string };

const PLACEHOLDER_PATTERN = /[{}$«<%]/;
const DURATION_PATTERN = /^\d+(us|ms|s|m|h|d)?$/;
const VALIDATED_SECTIONS = ['global', 'defaults', 'frontend', 'backend', 'listen'];
const KNOWN_ARGUMENT_WORDS = new Set([
  ...PROXY_MODES,
  ...TIMEOUT_NAMES,
  ...PROXY_OPTIONS,
  ...BALANCE_ALGORITHMS,
  ...SERVER_OPTIONS,
]);
/** The number of problems is capped, because one mistake, such as a misspelt section, can make every later line wrong. */
const MAX_REPORTED_PROBLEMS = 50;

/** @param isTemplate whether the file has template conditions or loops, which may add or remove sections */
export function validateHaproxyCfg(
  { sections, gaps }: ParsedHaproxySections,
  proxies: readonly HaproxyProxySection[],
  isTemplate: boolean,
): Pick<BalancerFile, 'refusals' | 'unjudged'> {
  const remarks: (CfgLineProblem & { readonly line: number })[] = [];
  for (const { words, line, statements } of sections) {
    remarks.push(...checkSectionHeader(words).map((one) => ({ ...one, line })));
    for (const statement of statements) {
      if (remarks.length >= MAX_REPORTED_PROBLEMS) break;
      remarks.push(
        ...checkStatement(words, statement.words).map((one) => ({ ...one, line: statement.line })),
      );
    }
  }
  if (!isTemplate && gaps.length === 0) remarks.push(...checkProxyReferences(proxies));
  const unique = remarks.filter((one, at) => remarks.findIndex(({ what }) => what === one.what) === at);
  return {
    refusals: unique.flatMap(({ remedy, ...rest }) => (remedy === undefined ? [] : { ...rest, remedy })),
    unjudged: isTemplate ? [] : unique.filter(({ remedy }) => remedy === undefined),
  };
}

function checkSectionHeader([kind = '', name, address = '']: readonly string[]): CfgLineProblem[] {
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

function checkStatement(
  [kind = '', name = '']: readonly string[],
  words: readonly string[],
): CfgLineProblem[] {
  const [keyword = ''] = words;
  if (PLACEHOLDER_PATTERN.test(keyword) || !VALIDATED_SECTIONS.includes(kind)) return [];
  if (keyword === 'nbproc' || REMOVED_KEYWORDS.includes(keyword))
    return [
      {
        what: `the file has ${keyword}`,
        remedy: 'before an upgrade, make that line a comment',
        kind: 'outdated',
      },
    ];
  const section = PROXY_KEYWORDS.includes(keyword) ? undefined : nearestName(keyword, VALIDATED_SECTIONS);
  if (section !== undefined) return [{ what: `${keyword} is no section`, remedy: `write ${section}` }];
  if (kind === 'global') {
    const isProxyKeyword = [
      'mode',
      'timeout',
      'option',
      'bind',
      'server',
      'balance',
      'default_backend',
    ].includes(keyword);
    return isProxyKeyword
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
    : checkArguments(words);
}

/** Returns true if the line begins with a value that is valid only after a keyword. */
function lacksKeyword([first = '', second = '']: readonly string[]): boolean {
  if (PROXY_KEYWORDS.includes(first)) return false;
  return (
    KNOWN_ARGUMENT_WORDS.has(first) ||
    (/^[\d.]+:\d+$/.test(second) && nearestName(first, PROXY_KEYWORDS) === undefined)
  );
}

function checkArguments(words: readonly string[]): CfgLineProblem[] {
  const [keyword = '', first, second] = words;
  switch (keyword) {
    case 'option':
      return checkKnownWord('option', first, PROXY_OPTIONS);
    case 'mode':
      return checkKnownWord('mode', first, PROXY_MODES, true);
    case 'balance':
      return first === undefined
        ? []
        : checkKnownWord('algorithm', first.replace(/\(.*/, ''), BALANCE_ALGORITHMS);
    case 'timeout':
      return [
        ...checkKnownWord('timeout', first, TIMEOUT_NAMES),
        ...checkValueFormat(`timeout ${first ?? ''}`, second, DURATION_PATTERN, 'a time such as 5s'),
      ];
    case 'retries':
    case 'maxconn':
      return checkValueFormat(keyword, first, /./, 'a number');
    case 'bind':
      return checkValueFormat(
        'bind',
        first,
        /:\d+(-\d+)?(,|$)|^\/|@/,
        'an address and a port, such as :8443',
      );
    case 'server':
      return second === undefined
        ? [
            {
              what: `the server ${first ?? ''} has no address`,
              remedy: 'write its name, then its address and port',
            },
          ]
        : [
            ...checkValueFormat(
              `the server ${first ?? ''}`,
              second,
              /^(?!.*:(\d{6,}|[7-9]\d{4}|6[6-9]\d{3}|\d*[a-z]\w*)$)|::|\]$/i,
              'a port from 1 to 65535',
            ),
            ...checkServerOptions(words.slice(3)),
          ];
    case 'default-server':
      return checkServerOptions(words.slice(1));
    default:
      return checkKnownWord('keyword', keyword, PROXY_KEYWORDS);
  }
}

/**
 * Checks that a word is in a list of known words.
 * @param isComplete true if no HAProxy version accepts any other word
 */
function checkKnownWord(
  kind: string,
  word: string | undefined,
  known: readonly string[],
  isComplete = false,
): CfgLineProblem[] {
  if (word === undefined)
    return [{ what: `a line with ${kind} has no value`, remedy: 'complete or remove the line' }];
  if (known.includes(word) || PLACEHOLDER_PATTERN.test(word)) return [];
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

function checkValueFormat(
  name: string,
  value: string | undefined,
  valid: RegExp,
  expected: string,
): CfgLineProblem[] {
  if (value !== undefined && (valid.test(value) || PLACEHOLDER_PATTERN.test(value))) return [];
  return [
    {
      what: `${name} has ${value === undefined ? 'no value' : `the value ${value}`}`,
      remedy: `write ${expected}`,
    },
  ];
}

function checkServerOptions(words: readonly string[]): CfgLineProblem[] {
  if (words.some((word) => PLACEHOLDER_PATTERN.test(word))) return [];
  for (let at = 0; at < words.length; at += 1) {
    const option = words[at] ?? '';
    const remarks = checkKnownWord('server option', option.replace(/^no-/, ''), SERVER_OPTIONS);
    if (SERVER_OPTIONS_WITH_VALUE.has(option)) {
      at += 1;
      const [valid, expected] = /^(fast|down)?inter$/.test(option)
        ? [DURATION_PATTERN, 'a time such as 2s']
        : option === 'verify'
          ? [/^(none|required)$/, 'none or required']
          : option === 'on-marked-down'
            ? [/^shutdown-sessions$/, 'shutdown-sessions']
            : /^(rise|fall)$/.test(option)
              ? [/^[1-9]/, 'a number above 0']
              : [/./, 'its value'];
      remarks.push(...checkValueFormat(option, words[at], valid, expected));
    }
    // Checking stops at the first problem, because the word after an unknown option may be its value.
    if (remarks.length > 0) return remarks;
  }
  return [];
}

/** Checks for duplicate section names, references to missing backends, and HTTP frontends with TCP backends. */
function checkProxyReferences(all: readonly HaproxyProxySection[]): RejectedConfigLine[] {
  const proxies = all.filter((proxy) => !isProxyDisabled(proxy));
  const backends = new Map(all.filter(({ kind }) => kind !== 'frontend').map((proxy) => [proxy.name, proxy]));
  const modeOf = (proxy: HaproxyProxySection): string => findProxySetting(proxy, 'mode')?.[1] ?? 'tcp';
  const seen = new Set<string>();
  return proxies
    .flatMap((proxy): RejectedConfigLine[] => {
      const { kind, name, line } = proxy;
      const roles = kind === 'listen' ? ['frontend', 'backend'] : [kind];
      const isTaken = roles.some((role) => seen.has(`${role} ${name}`));
      for (const role of roles) seen.add(`${role} ${name}`);
      if (isTaken)
        return [{ line, what: `several sections are named ${name}`, remedy: 'give each its own name' }];
      return kind === 'backend'
        ? []
        : backendSelectionStatements(proxy).flatMap(
            ({ words: [, used = ''], line: at }): RejectedConfigLine[] => {
              const backend = backends.get(used);
              if (PLACEHOLDER_PATTERN.test(used)) return [];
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
            },
          );
    })
    .slice(0, MAX_REPORTED_PROBLEMS);
}

/** Returns the statements that select a backend. If default_backend is repeated, only the last line counts. */
function backendSelectionStatements({ levels }: HaproxyProxySection): readonly CfgStatement[] {
  const named = (keyword: string): CfgStatement[] =>
    levels.flat().filter(({ words }) => words[0] === keyword);
  return [...named('use_backend'), ...named('default_backend').slice(-1)];
}
