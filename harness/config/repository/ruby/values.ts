// Ruby's values and their usual methods. None of the methods has an effect outside the values.

/** A value that only running Ruby would reveal. Everything that is computed from it is unknown too. */
export const UNKNOWN = Symbol('unknown');

export type Callback = (...args: readonly Value[]) => Value;

export interface Invocation {
  readonly name: string;
  readonly args: readonly Value[];
  readonly block?: Callback | undefined;
  readonly line: number;
}

/** An object of the outside, such as Vagrant's `config`. It returns undefined for a method that it lacks. */
export type Foreign = (invocation: Invocation) => Value | undefined;

/** Ruby's symbols are strings, and its ranges are arrays. The only symbol is UNKNOWN. */
export type Value = string | number | boolean | null | symbol | Value[] | Map<Value, Value> | Foreign;

export const MAX_ITEMS = 10_000;
const MAX_TEXT_LENGTH = 2 ** 20;

export function isTruthy(value: Value): boolean {
  return value !== null && value !== false;
}

export function toText(value: Value): string | typeof UNKNOWN {
  if (value === null) return '';
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
    ? `${value}`
    : UNKNOWN;
}

export function joinTexts(values: readonly Value[], separator = ''): Value {
  const texts = values.map(toText);
  if (!texts.every((text) => typeof text === 'string')) return UNKNOWN;
  const length = texts.reduce((sum, text) => sum + text.length + separator.length, 0);
  return length > MAX_TEXT_LENGTH ? UNKNOWN : texts.join(separator);
}

export function fromData(data: unknown): Value {
  if (Array.isArray(data)) return data.map(fromData);
  if (typeof data !== 'object' || data === null) return (data ?? null) as Value;
  return new Map(Object.entries(data).map(([key, one]) => [key.replace(/^:/, ''), fromData(one)]));
}

type Methods = Readonly<Record<string, (() => Value | undefined) | undefined>>;

/** Returns undefined for a method that holdfast does not know. */
export function invoke(receiver: Value, invocation: Invocation): Value | undefined {
  if (typeof receiver === 'function') return receiver(invocation);
  if (receiver === UNKNOWN) return undefined;
  const { name, args } = invocation;
  if (args.includes(UNKNOWN) && !['<<', 'push', 'append', '[]='].includes(name)) return undefined;
  const methods: Methods = { ...commonMethods(receiver, args), ...ownMethods(receiver, invocation) };
  return Object.hasOwn(methods, name) ? methods[name]?.() : undefined;
}

function ownMethods(receiver: Value, invocation: Invocation): Methods {
  if (typeof receiver === 'number') return numberMethods(receiver, invocation);
  if (typeof receiver === 'string') return stringMethods(receiver, invocation);
  if (Array.isArray(receiver))
    return { ...loopMethods(receiver, invocation), ...arrayMethods(receiver, invocation) };
  return receiver instanceof Map ? hashMethods(receiver, invocation) : { to_i: () => 0 };
}

function named(names: string, method: () => Value | undefined): Methods {
  return Object.fromEntries(names.split(' ').map((name) => [name, method]));
}

function commonMethods(receiver: Value, [other]: readonly Value[]): Methods {
  const isPlain = typeof receiver !== 'object' || receiver === null;
  return {
    '!': () => !isTruthy(receiver),
    '==': () => (isPlain ? receiver === other : undefined),
    '!=': () => (isPlain ? receiver !== other : undefined),
    'nil?': () => receiver === null,
    freeze: () => receiver,
    ...named('to_s to_sym', () => toText(receiver)),
  };
}

function range(from: number, to: number): Value[] | undefined {
  return to - from < MAX_ITEMS
    ? Array.from({ length: Math.max(0, to - from + 1) }, (_, at) => from + at)
    : undefined;
}

function numberMethods(own: number, { args: [given], block }: Invocation): Methods {
  const loop = (items: Value[] | undefined): Value[] | undefined => {
    if (block) for (const item of items ?? []) block(item);
    return items;
  };
  if (typeof given !== 'number')
    return {
      '-@': () => -own,
      to_i: () => Math.trunc(own),
      times: () => loop(range(0, own - 1)),
      'zero?': () => own === 0,
    };
  return {
    '+': () => own + given,
    '-': () => own - given,
    '*': () => own * given,
    '/': () => Math.floor(own / given),
    '%': () => own - given * Math.floor(own / given),
    '<': () => own < given,
    '<=': () => own <= given,
    '>': () => own > given,
    '>=': () => own >= given,
    '..': () => range(own, given),
    '...': () => range(own, given - 1),
    upto: () => loop(range(own, given)),
    downto: () => loop(range(given, own)?.reverse()),
  };
}

export function format(pattern: string, args: readonly Value[]): Value {
  const rest = [...args];
  return joinTexts(
    pattern.split(/(%0?\d{0,2}[a-z%])/).map((part, index) => {
      if (index % 2 === 0 || part === '%%')
        return index % 2 === 0 && part.includes('%') ? UNKNOWN : part.replace('%%', '%');
      const text = /[dis]$/.test(part) ? toText(rest.shift() ?? UNKNOWN) : UNKNOWN;
      return text === UNKNOWN ? text : text.padStart(Number(part.slice(1, -1)), part[1] === '0' ? '0' : ' ');
    }),
  );
}

function stringMethods(own: string, { args: [first = null, second = ' '] }: Invocation): Methods {
  const common: Methods = {
    '%': () => format(own, [first].flat()),
    to_i: () => parseInt(own, 10) || 0,
    downcase: () => own.toLowerCase(),
    upcase: () => own.toUpperCase(),
    strip: () => own.trim(),
    'empty?': () => own === '',
    rjust: () =>
      typeof first === 'number' && first < MAX_ITEMS && typeof second === 'string'
        ? own.padStart(first, second)
        : undefined,
  };
  if (typeof first !== 'string') return common;
  return {
    ...common,
    '+': () => joinTexts([own, first]),
    split: () => own.split(first),
    'include?': () => own.includes(first),
    'start_with?': () => own.startsWith(first),
    'end_with?': () => own.endsWith(first),
    gsub: () => (typeof second === 'string' ? joinTexts(own.split(first), second) : undefined),
  };
}

function loopMethods(items: Value[], { block }: Invocation): Methods {
  const indexed = (): Value[] => items.map((item, index) => [item, index]);
  if (!block) return { ...named('each map to_a', () => items), ...named('each_with_index', indexed) };
  const results = (): Value[] => items.map((item) => block(item));
  const select = (wanted: boolean): Value[] | typeof UNKNOWN => {
    const answers = results();
    return answers.includes(UNKNOWN)
      ? UNKNOWN
      : items.filter((_, at) => isTruthy(answers[at] ?? null) === wanted);
  };
  return {
    ...named('each each_pair', () => (results(), items)),
    each_with_index: () => (items.forEach((item, index) => block(item, index)), items),
    ...named('map collect', results),
    ...named('select filter', () => select(true)),
    reject: () => select(false),
  };
}

function arrayMethods(own: Value[], { args, block }: Invocation): Methods {
  const [first = null] = args;
  const includes = (items: readonly Value[]): Value =>
    items.includes(first) || (items.includes(UNKNOWN) && UNKNOWN);
  if (block) return {};
  return {
    '[]': () => (typeof first === 'number' && args.length === 1 ? (own.at(first) ?? null) : undefined),
    '+': () => (Array.isArray(first) && own.length < MAX_ITEMS ? [...own, ...first] : undefined),
    ...named('<< push append', () => (own.push(...args), own)),
    'include?': () => includes(own),
    when: () => includes(own.flat()),
    join: () => (typeof first === 'string' || first === null ? joinTexts(own, first ?? '') : undefined),
    ...(args.length === 0 && {
      ...named('length size count', () => own.length),
      first: () => own[0] ?? null,
      last: () => own.at(-1) ?? null,
      reverse: () => own.toReversed(),
      'empty?': () => own.length === 0,
    }),
  };
}

function hashMethods(own: Map<Value, Value>, invocation: Invocation): Methods {
  const [key = null, second = null] = invocation.args;
  const missing = (fallback: Value): Value => (own.has(UNKNOWN) ? UNKNOWN : fallback);
  const { select, filter, reject, ...loops } = loopMethods([...own], invocation);
  const asHash = (pairs: Value | undefined): Value | undefined =>
    Array.isArray(pairs) ? new Map(pairs as [Value, Value][]) : pairs;
  return {
    ...loops,
    ...named('select filter', () => asHash((select ?? filter)?.())),
    reject: () => asHash(reject?.()),
    each_key: () => loopMethods([...own.keys()], invocation)['each']?.(),
    each_value: () => loopMethods([...own.values()], invocation)['each']?.(),
    '[]': () => own.get(key) ?? missing(null),
    fetch: () => own.get(key) ?? (invocation.block ? invocation.block() : missing(second)),
    '[]=': () => own.set(key, second),
    ...named('key? has_key? include?', () => own.has(key) || missing(false)),
    ...named('length size', () => own.size),
    keys: () => [...own.keys()],
    values: () => [...own.values()],
    merge: () => (key instanceof Map ? new Map([...own, ...key]) : undefined),
  };
}
