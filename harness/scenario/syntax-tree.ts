// Helpers that find names and object literals in a JavaScript syntax tree from acorn.
import type { AnyNode, Expression, ObjectExpression, ObjectPattern, Program } from 'acorn';

/** Yields the node and all its descendants. */
export function* walkSyntaxTree(node: AnyNode): Generator<AnyNode> {
  yield node;
  for (const child of Object.values(node).flat() as readonly unknown[]) {
    if (isSyntaxNode(child)) yield* walkSyntaxTree(child);
  }
}

function isSyntaxNode(value: unknown): value is AnyNode {
  return typeof value === 'object' && value !== null && 'type' in value && typeof value.type === 'string';
}

export interface ObjectLiteralProperty {
  readonly name: string;
  readonly key: AnyNode;
  readonly value: AnyNode;
}

/** Returns the properties of an object literal or pattern, except spreads and properties with computed keys. */
export function staticPropertiesOf({
  properties,
}: ObjectExpression | ObjectPattern): readonly ObjectLiteralProperty[] {
  return properties.flatMap((one) => {
    const name = one.type === 'Property' && !one.computed ? identifierOrKeyName(one.key) : undefined;
    return one.type === 'Property' && name !== undefined ? [{ name, key: one.key, value: one.value }] : [];
  });
}

/** Returns the name of an identifier, or the value of a string literal that serves as a key. */
export function identifierOrKeyName(node: AnyNode): string | undefined {
  return node.type === 'Identifier' ? node.name : stringLiteralValue(node);
}

export function stringLiteralValue(node: AnyNode | undefined): string | undefined {
  return node?.type === 'Literal' && typeof node.value === 'string' ? node.value : undefined;
}

/** Returns the object literal that the node is, or that the module-level constant with the node's name is initialised with. */
export function resolveObjectLiteral(
  program: Program,
  node: AnyNode | undefined,
): ObjectExpression | undefined {
  const value = node?.type === 'Identifier' ? moduleConstantInitializer(program, node.name) : node;
  return value?.type === 'ObjectExpression' ? value : undefined;
}

function moduleConstantInitializer(program: Program, name: string): Expression | null | undefined {
  return program.body
    .flatMap((one) => (one.type === 'VariableDeclaration' ? one.declarations : []))
    .find(({ id }) => id.type === 'Identifier' && id.name === name)?.init;
}

/**
 * Returns the variables that are used but declared nowhere in the module, and all declared names. Scopes are ignored, so a declaration
 * anywhere counts.
 */
export function findUndeclaredVariables(program: Program): {
  readonly used: readonly { readonly node: AnyNode; readonly name: string }[];
  readonly declared: readonly string[];
} {
  const nodes = [...walkSyntaxTree(program)];
  const declared = new Set(
    nodes
      .flatMap(bindingsDeclaredBy)
      .flatMap((node) => [...walkSyntaxTree(node)].flatMap(identifierNameAsList)),
  );
  const others = new Set(nodes.flatMap(nonVariableIdentifiersOf));
  const used = nodes.flatMap((node) =>
    node.type !== 'Identifier' || others.has(node) || declared.has(node.name) || node.name in globalThis
      ? []
      : [{ node, name: node.name }],
  );
  return { used, declared: [...declared] };
}

function identifierNameAsList(node: AnyNode): readonly string[] {
  return node.type === 'Identifier' ? [node.name] : [];
}

function bindingsDeclaredBy(node: AnyNode): readonly AnyNode[] {
  switch (node.type) {
    case 'VariableDeclarator':
      return [node.id];
    case 'FunctionDeclaration':
    case 'FunctionExpression':
    case 'ArrowFunctionExpression':
      return [...(node.id ? [node.id] : []), ...node.params];
    case 'ClassDeclaration':
    case 'ClassExpression':
      return node.id ? [node.id] : [];
    case 'CatchClause':
      return node.param ? [node.param] : [];
    case 'ImportSpecifier':
    case 'ImportDefaultSpecifier':
    case 'ImportNamespaceSpecifier':
      return [node.local];
    default:
      return [];
  }
}

/**
 * Returns the identifiers directly below a node that are not variable references, such as property names and labels. The operand of
 * `typeof` is included, because it may be undeclared.
 */
function nonVariableIdentifiersOf(node: AnyNode): readonly AnyNode[] {
  switch (node.type) {
    case 'MemberExpression':
      return node.computed ? [] : [node.property];
    case 'Property':
    case 'MethodDefinition':
    case 'PropertyDefinition':
      return node.computed ? [] : [node.key];
    case 'LabeledStatement':
    case 'BreakStatement':
    case 'ContinueStatement':
      return node.label ? [node.label] : [];
    case 'ImportSpecifier':
      return [node.imported];
    case 'ExportSpecifier':
      return [node.local, node.exported];
    case 'ExportAllDeclaration':
      return node.exported ? [node.exported] : [];
    case 'MetaProperty':
      return [node.meta, node.property];
    case 'UnaryExpression':
      return node.operator === 'typeof' ? [node.argument] : [];
    default:
      return [];
  }
}
