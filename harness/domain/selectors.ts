// Evaluates label selectors and node selectors as Kubernetes does.

export type Labels = Readonly<Record<string, string>>;

interface Requirement {
  readonly key: string;
  readonly operator: string;
  readonly values?: readonly string[];
}

export interface Selector {
  readonly matchLabels?: Labels;
  readonly matchExpressions?: readonly Requirement[];
}

export interface NodeTerm {
  readonly matchExpressions?: readonly Requirement[];
  readonly matchFields?: readonly Requirement[];
}

/** The constraints that determine which nodes a pod or a volume accepts. */
export interface NodeChoice {
  readonly nodeName?: string | undefined;
  readonly nodeSelector?: Labels | undefined;
  /** The terms of the required node affinity. At least one term has to match. */
  readonly nodeTerms?: readonly NodeTerm[] | undefined;
}

/** An empty selector matches everything. */
export function matches(selector: Selector | undefined, labels: Labels): boolean {
  const { matchLabels = {}, matchExpressions = [] } = selector ?? {};
  for (const key in matchLabels) if (labels[key] !== matchLabels[key]) return false;
  return matchExpressions.every((one) => isMet(one, labels[one.key]));
}

export function accepts(
  { nodeName, nodeSelector, nodeTerms }: NodeChoice,
  { name, labels = {} }: { readonly name?: string; readonly labels?: Labels },
): boolean {
  if (!nodeName && !nodeSelector && !nodeTerms) return true;
  const fits = ({ matchExpressions = [], matchFields = [] }: NodeTerm): boolean =>
    matchExpressions.length + matchFields.length > 0 &&
    matches({ matchExpressions }, labels) &&
    matchFields.every((one) => isMet(one, name));
  return (
    (nodeName ?? name) === name &&
    matches({ matchLabels: nodeSelector ?? {} }, labels) &&
    (nodeTerms?.some(fits) ?? true)
  );
}

function isMet({ operator, values = [] }: Requirement, value: string | undefined): boolean {
  switch (operator) {
    case 'In':
      return value !== undefined && values.includes(value);
    case 'NotIn':
      return value === undefined || !values.includes(value);
    case 'Exists':
      return value !== undefined;
    case 'DoesNotExist':
      return value === undefined;
    case 'Gt':
      return Number(value) > Number(values[0]);
    case 'Lt':
      return Number(value) < Number(values[0]);
    default:
      return true;
  }
}
