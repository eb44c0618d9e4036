// Evaluates the conditions of .if blocks in haproxy.cfg (HAProxy Configuration Manual, section 2.4).

export type HaproxyVariables = Map<string, string>;

export interface IfConditionResult {
  readonly holds: boolean;
  /** A variable or predicate that affects the result but cannot be determined from the file. */
  readonly unclear?: string;
}

const CONDITION_TOKEN_PATTERN = /&&|\|\||[!()]|[^\s!&|()]+(?:\([^()]*\))?/g;

/**
 * Assumes a current HAProxy release with all features. Variables that the file does not set count as unset, as they do for `haproxy -c` in
 * an empty environment.
 */
export function evaluateIfCondition(text: string, environment: HaproxyVariables): IfConditionResult {
  const tokens = text.match(CONDITION_TOKEN_PATTERN) ?? [];
  const unclear: string[] = [];
  const or = (): boolean => {
    let holds = and();
    while (tokens[0] === '||') {
      tokens.shift();
      holds = and() || holds;
    }
    return holds;
  };
  const and = (): boolean => {
    let holds = term();
    while (tokens[0] === '&&') {
      tokens.shift();
      holds = term() && holds;
    }
    return holds;
  };
  const term = (): boolean => {
    const token = tokens.shift() ?? '0';
    if (token === '!') return !term();
    if (token !== '(') return evaluatePredicate(token, environment, unclear);
    const holds = or();
    tokens.shift();
    return holds;
  };
  const holds = or();
  return { holds, ...(unclear[0] !== undefined && { unclear: unclear[0] }) };
}

function evaluatePredicate(token: string, environment: HaproxyVariables, unclear: string[]): boolean {
  const [, name = '', list = ''] = /^(\w+)\((.*)\)$/.exec(token) ?? [];
  const [one = '', other = ''] = list.split(',').map((argument) => argument.trim());
  switch (name) {
    case '':
      return Number(token) !== 0 && !Number.isNaN(Number(token));
    case 'defined':
      if (!environment.has(one)) unclear.push(one);
      return environment.has(one);
    case 'streq':
      return one === other;
    case 'strneq':
      return one !== other;
    case 'strstr':
      return one.includes(other);
    case 'feature':
    case 'enabled':
    case 'version_atleast':
      return true;
    case 'version_before':
      return false;
    default:
      unclear.push(token);
      return false;
  }
}
