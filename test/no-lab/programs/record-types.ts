// Writes a use of every member that a release offers to TypeScript, for released.test.ts:
// npx tsx test/no-lab/programs/record-types.ts <release>/dist/types/harness/index.d.ts > test/fixtures/released/<release>/members.ts
// Types have no names in the package, so each one is reached as users reach it: from an export, through members, arguments and results.
import { dirname, join, resolve } from 'node:path';
import ts from 'typescript';

/** given: holdfast makes the value, and users read it. taken: users write it. */
type Direction = 'given' | 'taken';

interface Place {
  /** Its type in today's package, as TypeScript. */
  readonly code: string;
  /** Its type in the release. */
  readonly type: ts.Type;
  readonly direction: Direction;
  /** For the names of new aliases. */
  readonly name: string;
}

/** scenario() has two signatures, of which `Parameters` would see only the last. */
const OVERLOADS = `type Overloads<F> = F extends { (...a: infer A): infer R; (...b: infer B): infer S } ? [(...b: B) => S, (...a: A) => R] : never;`;

const entry = resolve(process.argv[2] ?? '');
const probe = join(dirname(entry), 'overloads.d.ts');
const options = {
  module: ts.ModuleKind.NodeNext,
  target: ts.ScriptTarget.ES2023,
  strict: true,
  exactOptionalPropertyTypes: true,
  types: ['node'],
};
const host = ts.createCompilerHost(options);
host.readFile = (file) =>
  file === probe
    ? `export * from './index.js'; ${OVERLOADS} export declare const scenario: Overloads<typeof import('./index.js').scenario>; export {};`
    : ts.sys.readFile(file);
const program = ts.createProgram([probe], options, host);
const checker = program.getTypeChecker();
const lines: string[] = [];
const queue: Place[] = [];
const aliases = { given: new Map<ts.Type, string>(), taken: new Map<ts.Type, string>() };
const usesOfName = new Map<string, number>();

const has = (type: ts.Type, flags: ts.TypeFlags): boolean => (type.flags & flags) !== 0;
const partsOf = (type: ts.Type): readonly ts.Type[] => (type.isUnion() ? type.types : [type]);
const isObject = (type: ts.Type): boolean =>
  has(type, ts.TypeFlags.Object | ts.TypeFlags.Intersection | ts.TypeFlags.NonPrimitive);
const isLiteral = (type: ts.Type): boolean => has(type, ts.TypeFlags.Literal);
const isOptional = (member: ts.Symbol): boolean => (member.flags & ts.SymbolFlags.Optional) !== 0;
const textOf = (type: ts.Type): string =>
  checker.typeToString(type, undefined, ts.TypeFormatFlags.NoTruncation);
const union = (texts: readonly string[]): string => [...new Set(texts)].join(' | ') || 'never';
const keysOf = (members: readonly ts.Symbol[]): string =>
  union(members.map(({ name }) => JSON.stringify(name)));
const fits = (value: string, wanted: string): number => lines.push(`fits<${value}, ${wanted}>();`);

function membersOf(type: ts.Type): readonly ts.Symbol[] {
  return checker.getPropertiesOfType(type).filter(({ name, valueDeclaration }) => {
    const flags = valueDeclaration ? ts.getCombinedModifierFlags(valueDeclaration) : 0;
    return !/^(#|__[#@])/.test(name) && (flags & ts.ModifierFlags.NonPublicAccessibilityModifier) === 0;
  });
}

/** The name of a class or interface of JavaScript or Node.js. */
function builtIn(type: ts.Type): string | undefined {
  const symbol = type.getSymbol();
  if (!symbol || (symbol.flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface)) === 0) return undefined;
  const files = (symbol.declarations ?? []).map((one) => one.getSourceFile().fileName);
  return files.some((file) => /\/(typescript\/lib|@types\/node)\//.test(file)) ? symbol.name : undefined;
}

/** "AbortSignal" or "import('stream').Readable" */
function globalName(type: ts.Type): string {
  const [declaration] = type.getSymbol()?.declarations ?? [];
  const { name } =
    ts.findAncestor(
      declaration,
      (node): node is ts.ModuleDeclaration =>
        ts.isModuleDeclaration(node) && (ts.isStringLiteral(node.name) || node.name.text === 'global'),
    ) ?? {};
  return name && ts.isStringLiteral(name) ? `import('${name.text}').${textOf(type)}` : textOf(type);
}

function alias(name: string, code: string): string {
  const uses = (usesOfName.get(name) ?? 0) + 1;
  usesOfName.set(name, uses);
  const unique = `${name.replace(/\W/g, '_')}_${uses}`;
  lines.push('', `type ${unique} = ${code};`);
  return unique;
}

/** A value that holdfast gives may get more literals, such as a new verdict, but may not lose one or become optional. */
function visit(place: Place): void {
  const { code, direction } = place;
  const type = checker.getBaseConstraintOfType(place.type) ?? place.type;
  if (
    has(
      type,
      ts.TypeFlags.Any |
        ts.TypeFlags.Unknown |
        ts.TypeFlags.Never |
        ts.TypeFlags.Void |
        ts.TypeFlags.TypeParameter,
    )
  ) {
    if (direction === 'taken' && has(type, ts.TypeFlags.Unknown)) fits('unknown', code);
    else lines.push(`exists<${code}>();`);
    return;
  }
  const objects = partsOf(type).filter(isObject);
  const plain = partsOf(type).filter((one) => !isObject(one));
  if (direction === 'given') {
    const wide = plain.map((one) => textOf(checker.getBaseTypeOfLiteralType(one)));
    // The members of a single object are checked below, which fails if it has become optional.
    if (plain.length > 0 || objects.length > 1)
      fits(code, union([...wide, ...(objects.length > 0 ? ['object'] : [])]));
    if (plain.some(isLiteral)) fits(union(plain.filter(isLiteral).map(textOf)), code);
  } else if (plain.length > 0) {
    fits(union(plain.map(textOf)), code);
  }
  // What users write may have become optional.
  const all = plain.length > 0 || direction === 'taken' ? `Extract<${code}, object>` : code;
  for (const one of objects) {
    visitObject({ ...place, type: one, code: objects.length > 1 ? variant(all, one) : all });
  }
  if (objects.length > 1 && direction === 'given') {
    const common = membersOf(checker.getNonNullableType(type)).filter(() => !objects.some(builtIn));
    if (common.length > 0 && plain.every((one) => has(one, ts.TypeFlags.Undefined | ts.TypeFlags.Null)))
      fits(keysOf(common), `keyof ${all}`);
  }
}

/** Selects one object of a union, by its literals and its required keys. */
function variant(code: string, type: ts.Type): string {
  if (checker.isArrayLikeType(type)) return `Variant<${code}, readonly unknown[]>`;
  if (type.getCallSignatures().length > 0) return `Variant<${code}, Function>`;
  if (builtIn(type) === 'Promise') return `Variant<${code}, Promise<unknown>>`;
  if (builtIn(type)) return `Variant<${code}, ${globalName(type)}>`;
  const members = membersOf(type)
    .filter((one) => !isOptional(one))
    .map((one) => {
      const value = checker.getTypeOfSymbol(one);
      return `${JSON.stringify(one.name)}: ${isLiteral(value) ? textOf(value) : 'unknown'}`;
    });
  return `Variant<${code}, { ${members.join('; ')} }>`;
}

function visitObject(place: Place): void {
  const { code, type, direction } = place;
  const known = builtIn(type);
  if (checker.isTupleType(type) || known !== undefined) return visitBuiltIn(place, known);
  if (has(type, ts.TypeFlags.NonPrimitive)) return void (direction === 'taken' && fits('object', code));
  const members = membersOf(type);
  const given = aliases.given.get(type);
  // Users pass on what they were given. They do not write a cluster or a stage themselves, so these may get more members.
  if (direction === 'taken' && given !== undefined) fits(given, code);
  const hasMethods = members.some((one) => checker.getTypeOfSymbol(one).getCallSignatures().length > 0);
  if (direction === 'taken' && given !== undefined && hasMethods) return;
  const seen = aliases[direction].get(type);
  if (seen !== undefined && members.length > 0) {
    fits(`${seen}_keys`, `keyof ${code}`);
    if (direction === 'given') fits(code, `Pick<${seen}, ${seen}_keys>`);
    // An instance of a class has private members, so no selection of its keys can stand for it.
    else fits(type.isClass() ? seen : `Pick<${seen}, ${seen}_keys>`, code);
    return;
  }
  if (members.length === 0) return visitCalls(place);
  const own = (type.aliasSymbol ?? type.getSymbol())?.name ?? '';
  const name = alias(
    /^[A-Z]/.test(own) && !/^(Readonly|Omit|Pick|Partial|Record)$/.test(own) ? own : place.name,
    code,
  );
  aliases[direction].set(type, name);
  lines.push(`type ${name}_keys = ${keysOf(members)};`);
  if (direction === 'taken') fits(`RequiredKeys<${name}>`, keysOf(members.filter((one) => !isOptional(one))));
  for (const member of members) {
    const key = JSON.stringify(member.name);
    const at = direction === 'given' ? `${name}[${key}]` : `Member<${name}, ${key}>`;
    queue.push({ code: at, type: checker.getTypeOfSymbol(member), direction, name: member.name });
  }
  visitCalls({ ...place, code: name });
}

function visitBuiltIn(place: Place, name: string | undefined): void {
  const { code, type, direction } = place;
  const within = checker.getTypeArguments(type as ts.TypeReference);
  const shapes: Readonly<Record<string, readonly [string, ...string[]]>> = {
    Array: ['unknown[]', `${code}[number]`],
    ReadonlyArray: ['readonly unknown[]', `${code}[number]`],
    Promise: ['Promise<unknown>', `Awaited<${code}>`],
    ReadonlySet: ['ReadonlySet<unknown>', `Item<${code}>`],
    ReadonlyMap: ['ReadonlyMap<unknown, unknown>', `Item<${code}>[0]`, `Item<${code}>[1]`],
  };
  const { fixedLength = 0 } = (type as ts.TupleTypeReference).target ?? {};
  const tuple = within.map((_, index) => `${code}[${index < fixedLength ? index : 'number'}]`);
  const [shape, ...parts] =
    name === undefined ? ['readonly unknown[]', ...tuple] : (shapes[name] ?? [globalName(type)]);
  if (direction === 'given') fits(code, shape);
  else if (name !== undefined) fits(shape.replaceAll('unknown', 'never'), code);
  parts.forEach((part, index) => {
    const inner = within[index];
    if (inner) queue.push({ ...place, code: part, type: inner });
  });
}

/** Index signatures, arguments and results. */
function visitCalls(place: Place): void {
  const { code, type, direction } = place;
  for (const info of checker.getIndexInfosOfType(type))
    queue.push({ ...place, code: `${code}[${textOf(info.keyType)}]`, type: info.type });
  const [signature, ...overloads] = type.getCallSignatures();
  if (overloads.length > 0) throw new Error(`${code}: overloads are not supported`);
  if (!signature) return;
  const opposite = direction === 'given' ? 'taken' : 'given';
  const declared = signature.parameters.map((one) => one.valueDeclaration as ts.ParameterDeclaration);
  const isRest = declared.some((one) => one.dotDotDotToken);
  const types = isRest
    ? signature.parameters.flatMap((one, index) => {
        const own = checker.getTypeOfSymbol(one);
        return declared[index]?.dotDotDotToken ? checker.getTypeArguments(own as ts.TypeReference) : [own];
      })
    : signature.parameters.map((one) => checker.getTypeOfSymbol(one));
  if (direction === 'given') {
    const isRequired = (one: ts.Type, index: number): boolean =>
      isRest
        ? !partsOf(one).some((part) => has(part, ts.TypeFlags.Undefined))
        : !checker.isOptionalParameter(declared[index] as ts.ParameterDeclaration);
    const required = types.filter(isRequired);
    fits(code, `(${required.map((_, index) => `a${index}: never`).join(', ')}) => unknown`);
  }
  types.forEach((one, index) =>
    queue.push({ code: `Parameters<${code}>[${index}]`, type: one, direction: opposite, name: place.name }),
  );
  queue.push({ ...place, code: `ReturnType<${code}>`, type: signature.getReturnType() });
}

const source = program.getSourceFile(probe);
const library = source && checker.getSymbolAtLocation(source);
if (!library || !program.getSourceFile(entry))
  throw new Error(`${entry}: expected the index.d.ts of a release`);
const exported = checker.getExportsOfModule(library).map((one) => ({
  name: one.name,
  symbol: one.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(one) : one,
}));
const isValue = ({ symbol }: (typeof exported)[number]): boolean =>
  (symbol.flags & ts.SymbolFlags.Value) !== 0;
const drain = (): void => {
  for (let place = queue.shift(); place; place = queue.shift()) visit(place);
};
// First scenario(), because other functions take the cluster that it gives.
for (const { name, symbol } of exported
  .filter(isValue)
  .sort((a, b) => Number(b.name === 'scenario') - Number(a.name === 'scenario'))) {
  const code = name === 'scenario' ? 'Overloads<typeof holdfast.scenario>' : `(typeof holdfast.${name})`;
  queue.push({ code, type: checker.getTypeOfSymbol(symbol), direction: 'given', name });
  drain();
}
for (const { name, symbol } of exported.filter((one) => !isValue(one))) {
  const type = checker.getDeclaredTypeOfSymbol(symbol);
  const direction = aliases.taken.has(type) ? 'taken' : 'given';
  queue.push({ code: `holdfast.${name}`, type, direction, name });
  drain();
}

console.log(`// Written by test/no-lab/programs/record-types.ts. Never edit it: if a line fails, bring the member back.
import type * as holdfast from 'holdfast';

declare function fits<Value extends Wanted, Wanted>(): void;
declare function exists<Value>(): void;
type Variant<Union, Shape> = [Extract<Union, Shape>] extends [never] ? 'this variant is gone' : Extract<Union, Shape>;
type RequiredKeys<T> = keyof { [Key in keyof T as {} extends Pick<T, Key> ? never : Key]: true };
${OVERLOADS}
type Member<T, Key> = T extends unknown ? (Key extends keyof T ? T[Key] : never) : never;
type Item<T> = T extends Iterable<infer One> ? One : never;
${lines.join('\n')}`);
