// Checks a user's TypeScript scenario before it is loaded, as strictly as a YAML scenario, because most users run it without a compiler.
// Only literal names are checked; `tsc` finds more mistakes.
import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import type { AnyNode, CallExpression, ObjectExpression, Program } from 'acorn';
import type { TransformFailure } from 'esbuild';
import { faultByName, FAULTS } from '../faults/index.ts';
import { resolveChecks } from '../judge/verdict/checks/index.ts';
import { parseLimit } from '../judge/promise/limits.ts';
import { type HoldfastError, UsageError } from '../util/errors.ts';
import { nearestName } from '../util/suggest.ts';
import { pluralize } from '../util/text.ts';
import type { ScenarioDefinition, Stage } from './definition.ts';
import type { Injection } from './injections.ts';
import {
  staticPropertiesOf,
  type ObjectLiteralProperty,
  identifierOrKeyName,
  resolveObjectLiteral,
  stringLiteralValue,
  findUndeclaredVariables,
  walkSyntaxTree,
} from './syntax-tree.ts';

type KeySetOf<T> = Readonly<Record<keyof T, true>>;

/** The valid keys of a scenario. */
const SCENARIO_KEYS = {
  ...{
    hypothesis: true,
    faults: true,
    faultless: true,
    checks: true,
    commandChecks: true,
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
  drill: true,
} satisfies KeySetOf<ScenarioDefinition>;
const STAGE_MEMBERS = {
  ...{
    cluster: true,
    signal: true,
    inject: true,
    injectAfter: true,
    hosts: true,
    random: true,
    observe: true,
    vipLeaves: true,
  },
  ...{ steadyAgain: true, demand: true, logapi: true, durationMs: true, sinceAdvertMs: true, note: true },
  ...{ perform: true, kubernetesReacts: true, isQuorumLost: true },
} satisfies KeySetOf<Stage>;
const INJECTION_MEMBERS = {
  id: true,
  targets: true,
  leadMs: true,
  completionMs: true,
  heal: true,
} satisfies KeySetOf<Injection>;
const DECLARED_FAULT_KEYS = { fault: true, target: true, oneOf: true, params: true };

interface ScenarioCodeProblem {
  readonly node: AnyNode;
  readonly text: string;
}

/** @throws UsageError that lists every problem with its file, line and column */
export async function checkTypeScriptScenario(path: string): Promise<void> {
  const { code, map } = await transpileScenario(path);
  const { parse } = await import('acorn');
  const program = parse(code, { ecmaVersion: 'latest', sourceType: 'module', locations: true });
  const problems = findScenarioProblems(program);
  if (problems.length === 0) return;
  const sources = new SourceMap(JSON.parse(map) as ConstructorParameters<typeof SourceMap>[0]);
  throw invalidScenarioError(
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

async function transpileScenario(path: string): Promise<{ readonly code: string; readonly map: string }> {
  const { transform } = await import('esbuild');
  const options = { loader: 'ts', sourcemap: 'external', target: 'node26', logLevel: 'silent' } as const;
  return transform(readFileSync(path, 'utf8'), options).catch((thrown: unknown) => {
    const { errors = [] } = thrown as Partial<TransformFailure>;
    if (errors.length === 0) throw thrown;
    throw invalidScenarioError(
      path,
      errors.map(({ text, location }) => ({
        line: location?.line ?? 1,
        column: location?.column ?? 0,
        text,
      })),
    );
  });
}

function invalidScenarioError(
  path: string,
  problems: readonly { readonly line: number; readonly column: number; readonly text: string }[],
): UsageError {
  const lines = problems.map(({ line, column, text }) => `${path}:${line}:${column + 1}: ${text}`);
  return new UsageError(
    `invalid scenario ${path}, ${pluralize(lines.length, 'problem')}:\n${lines.join('\n')}`,
    {
      hint: 'see docs/scenarios.md, or create an example with holdfast init',
    },
  );
}

function findScenarioProblems(program: Program): readonly ScenarioCodeProblem[] {
  const { used, declared } = findUndeclaredVariables(program);
  const unknown = used.map(({ node, name }) => ({ node, text: unknownNameMessage('name', name, declared) }));
  const call = [...walkSyntaxTree(program)].find(isScenarioCall);
  const definition = resolveObjectLiteral(program, call?.arguments[0]);
  if (!definition) return unknown;
  const entries = staticPropertiesOf(definition);
  const valueOf = (name: string): AnyNode | undefined => entries.find((one) => one.name === name)?.value;
  const faults = resolveObjectLiteral(program, valueOf('faults'));
  const keys = unknownKeyProblems('key', entries, SCENARIO_KEYS);
  return [
    ...unknown,
    ...keys,
    ...(faults ? staticPropertiesOf(faults) : []).flatMap(({ value }) =>
      declaredFaultProblems(program, value),
    ),
    ...arrayLiteralElements(valueOf('checks')).flatMap((one) =>
      stringLiteralProblems(one, (name) => resolveChecks([name])),
    ),
    ...arrayLiteralElements(valueOf('limits')).flatMap((one) => stringLiteralProblems(one, parseLimit)),
    ...scenarioBodyProblems(valueOf('body'), literalKeysOf(faults)),
  ];
}

/** Returns the keys of an object literal, or undefined if it has a spread or a computed key. */
function literalKeysOf(faults: ObjectExpression | undefined): readonly string[] | undefined {
  const names = faults && staticPropertiesOf(faults).map(({ name }) => name);
  return names?.length === faults?.properties.length ? names : undefined;
}

function isScenarioCall(node: AnyNode): node is CallExpression {
  return (
    node.type === 'CallExpression' && node.callee.type === 'Identifier' && node.callee.name === 'scenario'
  );
}

/** Returns a text such as `unknown key "fautls"; did you mean faults?`. */
function unknownNameMessage(kind: string, name: string, known: readonly string[]): string {
  const meant = nearestName(name, known);
  return `unknown ${kind} "${name}"${meant === undefined ? '' : `; did you mean ${meant}?`}`;
}

function unknownKeyProblems(
  kind: string,
  entries: readonly ObjectLiteralProperty[],
  known: object,
): readonly ScenarioCodeProblem[] {
  return entries.flatMap(({ name, key }) =>
    Object.hasOwn(known, name)
      ? []
      : [{ node: key, text: unknownNameMessage(kind, name, Object.keys(known)) }],
  );
}

function arrayLiteralElements(node: AnyNode | undefined): readonly AnyNode[] {
  return node?.type === 'ArrayExpression' ? node.elements.filter((one) => one !== null) : [];
}

/** If the node is a string literal, runs `check` on its value, and converts an error to a problem at that node. */
function stringLiteralProblems(
  node: AnyNode,
  check: (text: string) => unknown,
): readonly ScenarioCodeProblem[] {
  const text = stringLiteralValue(node);
  if (text === undefined) return [];
  try {
    check(text);
    return [];
  } catch (thrown) {
    const { message, shortMessage = message, hint } = thrown as HoldfastError;
    return [{ node, text: hint === undefined ? message : `${shortMessage}; ${hint}` }];
  }
}

function declaredFaultProblems(program: Program, value: AnyNode): readonly ScenarioCodeProblem[] {
  const definition = resolveObjectLiteral(program, value);
  const entries = definition ? staticPropertiesOf(definition) : [];
  const fault = entries.find(({ name }) => name === 'fault')?.value;
  const params = resolveObjectLiteral(program, entries.find(({ name }) => name === 'params')?.value);
  const keys = unknownKeyProblems('key', entries, DECLARED_FAULT_KEYS);
  const known = FAULTS.find(({ name }) => name === stringLiteralValue(fault));
  if (!known) return [...keys, ...(fault ? stringLiteralProblems(fault, faultByName) : [])];
  const given = params ? staticPropertiesOf(params) : [];
  return [...keys, ...unknownKeyProblems(`parameter of ${known.name}`, given, known.parameters ?? {})];
}

/** @param faults the names of the faults that the body may inject, or undefined if they are not known */
function scenarioBodyProblems(
  body: AnyNode | undefined,
  faults: readonly string[] | undefined,
): readonly ScenarioCodeProblem[] {
  if (body?.type !== 'FunctionExpression' && body?.type !== 'ArrowFunctionExpression') return [];
  const [stage] = body.params;
  const nodes = [...walkSyntaxTree(body.body)];
  const taken = stage?.type === 'ObjectPattern' ? staticPropertiesOf(stage) : [];
  const whole = stage?.type === 'Identifier' ? stage.name : undefined;
  const inject = taken.find(({ name }) => name === 'inject')?.value;
  const isInject = (node: AnyNode): boolean =>
    node.type === 'MemberExpression'
      ? whole !== undefined &&
        identifierOrKeyName(node.object) === whole &&
        identifierOrKeyName(node.property) === 'inject'
      : inject !== undefined && identifierOrKeyName(node) === identifierOrKeyName(inject);
  const calls = nodes
    .filter((node) => node.type === 'CallExpression')
    .filter(({ callee }) => isInject(callee));
  const injections = nodes.flatMap((node) =>
    node.type === 'VariableDeclarator' && calls.some((call) => call === awaitedExpression(node.init))
      ? [identifierOrKeyName(node.id)]
      : [],
  );
  return [
    ...unknownKeyProblems('method', taken, STAGE_MEMBERS),
    ...unknownMemberProblems(nodes, [whole], STAGE_MEMBERS),
    ...unknownMemberProblems(nodes, injections, INJECTION_MEMBERS),
    ...calls.flatMap(({ arguments: [first] }) => {
      const name = stringLiteralValue(first);
      if (!first || !faults || name === undefined || faults.includes(name)) return [];
      return [{ node: first, text: unknownNameMessage('fault of this scenario', name, faults) }];
    }),
  ];
}

function awaitedExpression(node: AnyNode | null | undefined): AnyNode | undefined {
  return node?.type === 'AwaitExpression' ? node.argument : undefined;
}

/** Returns a problem for each access to a member of these variables that is not a key of `known`. */
function unknownMemberProblems(
  nodes: readonly AnyNode[],
  variables: readonly (string | undefined)[],
  known: object,
): readonly ScenarioCodeProblem[] {
  return nodes.flatMap((node) => {
    if (node.type !== 'MemberExpression' || node.computed || node.object.type !== 'Identifier') return [];
    if (!variables.includes(node.object.name)) return [];
    return unknownKeyProblems(
      'method',
      [{ name: identifierOrKeyName(node.property) ?? '', key: node.property, value: node }],
      known,
    );
  });
}
