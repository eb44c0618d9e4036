// Checks a user's TypeScript scenario before it is loaded, as strictly as a YAML scenario, because most users run it without a compiler.
// Only literal names are checked; `tsc` finds more mistakes.
import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import type { AnyNode, CallExpression, ObjectExpression, Program } from 'acorn';
import type { TransformFailure } from 'esbuild';
import { faultNamed, FAULTS } from '../faults/index.ts';
import { checksOf } from '../judge/checks/index.ts';
import { parseLimit } from '../judge/limits.ts';
import { type HoldfastError, UsageError } from '../util/errors.ts';
import { nearestName } from '../util/suggest.ts';
import { count } from '../util/text.ts';
import type { ScenarioDefinition, Stage } from './definition.ts';
import type { Injection } from './injections.ts';
import { entriesOf, type Entry, nameOf, objectOf, textOf, undeclaredIn, within } from './syntax-tree.ts';

type NamesOf<T> = Readonly<Record<keyof T, true>>;

/** The valid keys of a scenario. `besides` comes from holdfast 0.1, as does the stage's `vipHolder` below. */
const KEYS = {
  ...{
    hypothesis: true,
    faults: true,
    faultless: true,
    checks: true,
    limits: true,
    probes: true,
    needs: true,
  },
  ...{
    losesQuorum: true,
    losesApi: true,
    sameHost: true,
    order: true,
    otherChanges: true,
    lastingChanges: true,
    steps: true,
    setting: true,
    bodyTimeoutMs: true,
    plannedMs: true,
    body: true,
  },
  besides: true,
} satisfies NamesOf<ScenarioDefinition & { besides: unknown }>;
const STAGE = {
  ...{ cluster: true, signal: true, inject: true, hosts: true, random: true, observe: true, vipLeaves: true },
  ...{ steadyAgain: true, demand: true, logapi: true, durationMs: true, sinceAdvertMs: true, note: true },
  ...{ vipHolder: true, perform: true, kubernetesReacts: true },
} satisfies NamesOf<Stage & { vipHolder: unknown }>;
const INJECTION = { id: true, targets: true, leadMs: true, heal: true } satisfies NamesOf<Injection>;
const FAULT = { fault: true, target: true, oneOf: true, params: true };

interface Problem {
  readonly node: AnyNode;
  readonly text: string;
}

/** @throws UsageError that lists every problem with its file, line and column */
export async function checkTypeScriptScenario(path: string): Promise<void> {
  const { code, map } = await javaScriptOf(path);
  const { parse } = await import('acorn');
  const program = parse(code, { ecmaVersion: 'latest', sourceType: 'module', locations: true });
  const problems = problemsIn(program);
  if (problems.length === 0) return;
  const sources = new SourceMap(JSON.parse(map) as ConstructorParameters<typeof SourceMap>[0]);
  throw invalid(
    path,
    problems
      .toSorted((a, b) => a.node.start - b.node.start)
      .map(({ node, text }) => {
        const { line = 1, column = 0 } = node.loc?.start ?? {};
        const entry = sources.findEntry(line - 1, column);
        return 'originalLine' in entry
          ? { line: entry.originalLine + 1, column: entry.originalColumn, text }
          : { line, column, text };
      }),
  );
}

async function javaScriptOf(path: string): Promise<{ readonly code: string; readonly map: string }> {
  const { transform } = await import('esbuild');
  const options = { loader: 'ts', sourcemap: 'external', target: 'node20', logLevel: 'silent' } as const;
  return transform(readFileSync(path, 'utf8'), options).catch((thrown: unknown) => {
    const { errors = [] } = thrown as Partial<TransformFailure>;
    if (errors.length === 0) throw thrown;
    throw invalid(
      path,
      errors.map(({ text, location }) => ({
        line: location?.line ?? 1,
        column: location?.column ?? 0,
        text,
      })),
    );
  });
}

function invalid(
  path: string,
  problems: readonly { readonly line: number; readonly column: number; readonly text: string }[],
): UsageError {
  const lines = problems.map(({ line, column, text }) => `${path}:${line}:${column + 1}: ${text}`);
  return new UsageError(`invalid scenario ${path}, ${count(lines.length, 'problem')}:\n${lines.join('\n')}`, {
    hint: 'see docs/scenarios.md, or create an example with holdfast init',
  });
}

function problemsIn(program: Program): readonly Problem[] {
  const { used, declared } = undeclaredIn(program);
  const unknown = used.map(({ node, name }) => ({ node, text: misspelt('name', name, declared) }));
  const call = [...within(program)].find(isDefinition);
  const definition = objectOf(program, call?.arguments[0]);
  if (!definition) return unknown;
  const entries = entriesOf(definition);
  const valueOf = (name: string): AnyNode | undefined => entries.find((one) => one.name === name)?.value;
  const faults = objectOf(program, valueOf('faults'));
  const keys = unknownKeys('key', entries, KEYS);
  // A scenario without `faults` has the format of holdfast 0.1, unless it spreads another scenario that may declare them.
  const isFormer = valueOf('faults') === undefined && keys.length === 0 && namesIn(definition) !== undefined;
  return [
    ...unknown,
    ...keys,
    ...(faults ? entriesOf(faults) : []).flatMap(({ value }) => problemsOfFault(program, value)),
    ...textsIn(valueOf('checks')).flatMap((one) => refused(one, (name) => checksOf([name]))),
    ...textsIn(valueOf('limits')).flatMap((one) => refused(one, parseLimit)),
    ...problemsOfBody(valueOf('body'), isFormer ? FAULTS.map(({ name }) => name) : namesIn(faults)),
  ];
}

/** Returns the keys of an object literal, or undefined if it has a spread or a computed key. */
function namesIn(faults: ObjectExpression | undefined): readonly string[] | undefined {
  const names = faults && entriesOf(faults).map(({ name }) => name);
  return names?.length === faults?.properties.length ? names : undefined;
}

function isDefinition(node: AnyNode): node is CallExpression {
  return (
    node.type === 'CallExpression' && node.callee.type === 'Identifier' && node.callee.name === 'scenario'
  );
}

/** Returns a text such as `unknown key "fautls"; did you mean faults?`. */
function misspelt(kind: string, name: string, known: readonly string[]): string {
  const meant = nearestName(name, known);
  return `unknown ${kind} "${name}"${meant === undefined ? '' : `; did you mean ${meant}?`}`;
}

function unknownKeys(kind: string, entries: readonly Entry[], known: object): readonly Problem[] {
  return entries.flatMap(({ name, key }) =>
    Object.hasOwn(known, name) ? [] : [{ node: key, text: misspelt(kind, name, Object.keys(known)) }],
  );
}

function textsIn(node: AnyNode | undefined): readonly AnyNode[] {
  return node?.type === 'ArrayExpression' ? node.elements.filter((one) => one !== null) : [];
}

/** If the node is a string literal, runs `check` on its value, and converts an error to a problem at that node. */
function refused(node: AnyNode, check: (text: string) => unknown): readonly Problem[] {
  const text = textOf(node);
  if (text === undefined) return [];
  try {
    check(text);
    return [];
  } catch (thrown) {
    const { message, hint } = thrown as HoldfastError;
    return [
      { node, text: hint === undefined ? message : `${message.replace(/; available: .*/s, '')}; ${hint}` },
    ];
  }
}

function problemsOfFault(program: Program, value: AnyNode): readonly Problem[] {
  const definition = objectOf(program, value);
  const entries = definition ? entriesOf(definition) : [];
  const fault = entries.find(({ name }) => name === 'fault')?.value;
  const params = objectOf(program, entries.find(({ name }) => name === 'params')?.value);
  const keys = unknownKeys('key', entries, FAULT);
  const known = FAULTS.find(({ name }) => name === textOf(fault));
  if (!known) return [...keys, ...(fault ? refused(fault, faultNamed) : [])];
  const given = params ? entriesOf(params) : [];
  return [...keys, ...unknownKeys(`parameter of ${known.name}`, given, known.parameters ?? {})];
}

/** @param faults the names of the faults that the body may inject, or undefined if they are not known */
function problemsOfBody(
  body: AnyNode | undefined,
  faults: readonly string[] | undefined,
): readonly Problem[] {
  if (body?.type !== 'FunctionExpression' && body?.type !== 'ArrowFunctionExpression') return [];
  const [stage] = body.params;
  const nodes = [...within(body.body)];
  const taken = stage?.type === 'ObjectPattern' ? entriesOf(stage) : [];
  const whole = stage?.type === 'Identifier' ? stage.name : undefined;
  const inject = taken.find(({ name }) => name === 'inject')?.value;
  const isInject = (node: AnyNode): boolean =>
    node.type === 'MemberExpression'
      ? whole !== undefined && nameOf(node.object) === whole && nameOf(node.property) === 'inject'
      : inject !== undefined && nameOf(node) === nameOf(inject);
  const calls = nodes
    .filter((node) => node.type === 'CallExpression')
    .filter(({ callee }) => isInject(callee));
  const injections = nodes.flatMap((node) =>
    node.type === 'VariableDeclarator' && calls.some((call) => call === awaited(node.init))
      ? [nameOf(node.id)]
      : [],
  );
  return [
    ...unknownKeys('method', taken, STAGE),
    ...unknownMembers(nodes, [whole], STAGE),
    ...unknownMembers(nodes, injections, INJECTION),
    ...calls.flatMap(({ arguments: [first] }) => {
      const name = textOf(first);
      if (!first || !faults || name === undefined || faults.includes(name)) return [];
      return [{ node: first, text: misspelt('fault of this scenario', name, faults) }];
    }),
  ];
}

function awaited(node: AnyNode | null | undefined): AnyNode | undefined {
  return node?.type === 'AwaitExpression' ? node.argument : undefined;
}

/** Returns a problem for each access to a member of these variables that is not a key of `known`. */
function unknownMembers(
  nodes: readonly AnyNode[],
  variables: readonly (string | undefined)[],
  known: object,
): readonly Problem[] {
  return nodes.flatMap((node) => {
    if (node.type !== 'MemberExpression' || node.computed || node.object.type !== 'Identifier') return [];
    if (!variables.includes(node.object.name)) return [];
    return unknownKeys(
      'method',
      [{ name: nameOf(node.property) ?? '', key: node.property, value: node }],
      known,
    );
  });
}
