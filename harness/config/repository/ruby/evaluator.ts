// Follows the values through a Ruby file. It starts no program, and reaches nothing but the objects that it is given.
import { type Block, type Call, type Node, nodesIn } from './syntax.ts';
import { RubyError } from './tokens.ts';
import { type Callback, format, invoke, isTruthy, joinTexts, UNKNOWN, type Value } from './values.ts';

const MAX_STEPS = 500_000;
const MAX_DEPTH = 400;
const CHANGING_METHOD_PATTERN =
  /^(<<|push|append|concat|unshift|insert|shift|pop|delete\w*|store|update|\w+!|\[\]=)$/;

interface Scope {
  readonly variables: Map<string, Value>;
  readonly outer?: Scope;
}

/** `return`, `next` or `break` on its way to the method or block that it ends. */
class Jump extends Error {
  readonly value: Value;

  constructor(kind: string, value: Value) {
    super(kind);
    this.value = value;
  }
}

export class Evaluator {
  /** Constants and global variables. */
  readonly #globals: Map<string, Value>;
  readonly #methods = new Map<string, Extract<Node, { type: 'def' }>>();
  readonly #onSkipped: (name: string, line: number) => void;
  #steps = 0;
  #depth = 0;
  #line = 1;

  /** @param onSkipped receives each call and jump that may or may not happen, or whose effect is unknown */
  constructor(globals: Readonly<Record<string, Value>>, onSkipped: (name: string, line: number) => void) {
    this.#globals = new Map(Object.entries(globals));
    this.#onSkipped = onSkipped;
  }

  /**
   * Returns the variables and constants of the top level.
   * @throws RubyError if the file takes too many steps
   */
  run(node: Node): ReadonlyMap<string, Value> {
    const variables = new Map<string, Value>();
    catching(['return', 'next', 'break'], () => this.#evaluate(node, { variables }));
    return new Map([...this.#globals, ...variables]);
  }

  #evaluate(node: Node, scope: Scope): Value {
    if ('line' in node) this.#line = node.line;
    if (++this.#steps > MAX_STEPS || this.#depth > MAX_DEPTH)
      throw new RubyError(this.#line, 'too many steps');
    this.#depth += 1;
    try {
      return this.#valueOf(node, scope);
    } finally {
      this.#depth -= 1;
    }
  }

  #valueOf(node: Node, scope: Scope): Value {
    const all = (items: readonly Node[]): Value[] => items.map((item) => this.#evaluate(item, scope));
    switch (node.type) {
      case 'value':
        return node.value;
      case 'sequence':
        return all(node.items).at(-1) ?? null;
      case 'text':
        return joinTexts(all(node.items));
      case 'list':
        return all(node.items);
      case 'hash':
        return new Map(
          all(node.items).flatMap((key, at, items) => (at % 2 ? [] : [[key, items[at + 1] ?? null]])),
        );
      case 'assign':
        return this.#assign(node.target, this.#evaluate(node.value, scope), scope);
      case 'if': {
        const condition = this.#evaluate(node.condition, scope);
        if (condition === UNKNOWN) return this.#skip([node.then, node.otherwise], scope);
        return this.#evaluate(isTruthy(condition) ? node.then : node.otherwise, scope);
      }
      case '&&':
      case '||': {
        const left = this.#evaluate(node.left, scope);
        if (left === UNKNOWN) return this.#skip([node.right], scope);
        return isTruthy(left) === (node.type === '||') ? left : this.#evaluate(node.right, scope);
      }
      case 'def':
        this.#methods.set(node.name, node);
        return null;
      case 'jump':
        throw new Jump(node.kind, this.#evaluate(node.value, scope));
      case 'opaque':
        return this.#skip(node.items, scope, true);
      case 'call':
        return catching(node.block ? ['break'] : [], () => this.#call(node, scope));
    }
  }

  #call(node: Call, scope: Scope): Value {
    const { name, line, block } = node;
    const receiver = node.receiver && this.#evaluate(node.receiver, scope);
    const args = node.args.map((arg) => this.#evaluate(arg, scope));
    if (!node.receiver && block && ['proc', 'lambda'].includes(name)) {
      const callback = this.#callback(block, scope);
      return (call) =>
        call.name === 'call' ? catching(['return'], () => callback(...call.args)) : undefined;
    }
    // Unlike a library, a file of the project may set anything.
    if (name === 'require' && !(typeof args[0] === 'string' && /^\w[\w/-]*$/.test(args[0])))
      this.#onSkipped('load', line);
    const result =
      receiver === undefined
        ? this.#callPlain(name, args, scope)
        : invoke(receiver, { name, args, line, block: block && this.#callback(block, scope) });
    if (result !== undefined) return result;
    if (CHANGING_METHOD_PATTERN.test(name)) this.#forget(node, scope);
    this.#onSkipped(name, line);
    if (args.some((arg) => typeof arg === 'function')) this.#onSkipped('eval', line);
    return this.#skip(block ? [block.body] : [], scope, true);
  }

  #callPlain(name: string, args: readonly Value[], scope: Scope): Value | undefined {
    const variables = this.#variablesWith(name, scope);
    if (variables.has(name)) return variables.get(name);
    const method = this.#methods.get(name);
    if (!method) {
      const [first = null, ...rest] = args;
      if (/^[$@]/.test(name)) return null;
      if (name === 'Integer') return invoke(first, { name: 'to_i', args: [], line: 0 });
      return ['format', 'sprintf'].includes(name) && typeof first === 'string'
        ? format(first, rest)
        : undefined;
    }
    const own: Scope = { variables: new Map() };
    for (const [at, parameter] of method.parameters.entries()) {
      const target = parameter.type === 'assign' ? parameter.target : parameter;
      if (target.type !== 'call' || target.receiver) return this.#skip([method.body], own, true);
      if (at < args.length) own.variables.set(target.name, args[at] ?? null);
      else this.#evaluate(parameter, own);
    }
    return catching(['return'], () => this.#evaluate(method.body, own));
  }

  #callback({ parameters, body, sharesVariables }: Block, outer: Scope): Callback {
    return (...given) => {
      const scope = sharesVariables ? outer : { variables: new Map<string, Value>(), outer };
      const bind = (names: Block['parameters'][number] | Block['parameters'], value: Value): void => {
        if (typeof names === 'string') scope.variables.set(names, value);
        else
          for (const [at, name] of names.entries())
            bind(name, Array.isArray(value) ? (value[at] ?? null) : UNKNOWN);
      };
      bind(parameters, parameters.length > 1 && given.length === 1 ? (given[0] ?? null) : [...given]);
      return catching(['next'], () => this.#evaluate(body, scope));
    };
  }

  /** Returns the variables among which this name is, or would be created. */
  #variablesWith(name: string, scope: Scope): Map<string, Value> {
    if (/^([$@A-Z]|__)/.test(name)) return this.#globals;
    for (let one: Scope | undefined = scope; one; one = one.outer)
      if (one.variables.has(name)) return one.variables;
    return scope.variables;
  }

  #assign(target: Call, value: Value, scope: Scope): Value {
    const { receiver, name, line } = target;
    if (!receiver) this.#variablesWith(name, scope).set(name, value);
    else {
      const args = [...target.args.map((arg) => this.#evaluate(arg, scope)), value];
      const result = invoke(this.#evaluate(receiver, scope), { name: `${name}=`, args, line });
      if (result === undefined) this.#forget(target, scope);
    }
    return value;
  }

  /** Makes the variable unknown that a call or an assignment may have changed. */
  #forget({ receiver, name }: Call, scope: Scope): void {
    if (receiver) {
      if (receiver.type === 'call') this.#forget(receiver, scope);
      return;
    }
    const variables = this.#variablesWith(name, scope);
    if (typeof variables.get(name) !== 'function') variables.set(name, UNKNOWN);
  }

  /**
   * Passes over code that may or may not run.
   * @param isLoop whether `next` and `break` end only this code
   */
  #skip(code: readonly Node[], scope: Scope, isLoop = false): typeof UNKNOWN {
    const nodes = new Set(code.flatMap(nodesIn));
    for (const node of nodes) {
      if (node.type === 'assign') this.#forget(node.target, scope);
      if (node.type === 'jump' && !isLoop) {
        if (node.kind === 'return')
          throw new Jump(node.kind, this.#skip([this.#methodAround(node)], scope, true));
        this.#onSkipped('eval', node.line);
      }
      if (node.type !== 'call') continue;
      if (CHANGING_METHOD_PATTERN.test(node.name)) this.#forget(node, scope);
      this.#onSkipped(node.name, node.line);
      const method = node.receiver ? undefined : this.#methods.get(node.name);
      for (const inner of method ? nodesIn(method.body) : []) if (inner.type === 'call') nodes.add(inner);
    }
    return UNKNOWN;
  }

  #methodAround(node: Node): Node {
    return [...this.#methods.values()].find(({ body }) => nodesIn(body).includes(node))?.body ?? node;
  }
}

function catching(kinds: readonly string[], evaluate: () => Value): Value {
  try {
    return evaluate();
  } catch (thrown) {
    if (thrown instanceof Jump && kinds.includes(thrown.message)) return thrown.value;
    throw thrown;
  }
}
