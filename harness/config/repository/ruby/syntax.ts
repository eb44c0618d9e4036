// The syntax tree of the Ruby that Vagrantfiles usually have.

export interface Block {
  /** The names of the parameters. A list takes an array apart, as in |(name, host), index|. */
  readonly parameters: readonly (string | readonly string[])[];
  readonly body: Node;
  /** The body of `for` has no variables of its own. */
  readonly sharesVariables?: true;
}

/** Variables, operators and indexes are calls too. */
export interface Call {
  readonly type: 'call';
  readonly receiver?: Node;
  readonly name: string;
  readonly args: readonly Node[];
  readonly block?: Block;
  readonly line: number;
}

export type Node =
  | Call
  | { readonly type: 'value'; readonly value: string | number | boolean | null }
  | { readonly type: 'sequence' | 'text' | 'list'; readonly items: readonly Node[] }
  /** Keys and values alternate. */
  | { readonly type: 'hash'; readonly items: readonly Node[] }
  | { readonly type: 'assign'; readonly target: Call; readonly value: Node }
  | { readonly type: 'if'; readonly condition: Node; readonly then: Node; readonly otherwise: Node }
  | { readonly type: '&&' | '||'; readonly left: Node; readonly right: Node }
  | { readonly type: 'def'; readonly name: string; readonly parameters: readonly Node[]; readonly body: Node }
  | { readonly type: 'jump'; readonly kind: string; readonly value: Node; readonly line: number }
  /** Code that holdfast reads but does not follow, such as a `while` loop. */
  | { readonly type: 'opaque'; readonly items: readonly Node[] };

export const NIL: Node = { type: 'value', value: null };

/** Returns the node and all nodes below it. */
export function nodesIn(node: Node): readonly Node[] {
  return [node, ...childrenOf(node).flatMap(nodesIn)];
}

function childrenOf(node: Node): readonly Node[] {
  if ('items' in node) return node.items;
  if ('left' in node) return [node.left, node.right];
  if (node.type === 'call') return [node.receiver ?? NIL, ...node.args, node.block?.body ?? NIL];
  if (node.type === 'assign') return [node.target, node.value];
  if (node.type === 'if') return [node.condition, node.then, node.otherwise];
  if (node.type === 'def') return [node.body];
  return node.type === 'jump' ? [node.value] : [];
}
