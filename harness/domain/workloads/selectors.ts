// Evaluates label selectors and node selectors as Kubernetes does.

export type Labels = Readonly<Record<string, string>>;

interface SelectorRequirement {
  readonly key: string;
  readonly operator: string;
  readonly values?: readonly string[];
}

export interface LabelSelector {
  readonly matchLabels?: Labels;
  readonly matchExpressions?: readonly SelectorRequirement[];
}

export interface NodeSelectorTerm {
  readonly matchExpressions?: readonly SelectorRequirement[];
  readonly matchFields?: readonly SelectorRequirement[];
}

/** The constraints that determine which nodes a pod or a volume accepts. */
export interface NodeConstraints {
  readonly nodeName?: string | undefined;
  readonly nodeSelector?: Labels | undefined;
  /** The terms of the required node affinity. At least one term has to match. */
  readonly nodeTerms?: readonly NodeSelectorTerm[] | undefined;
}

/** An empty selector matches everything. */
export function matchesSelector(selector: LabelSelector | undefined, labels: Labels): boolean {
  const { matchLabels = {}, matchExpressions = [] } = selector ?? {};
  for (const key in matchLabels) if (labels[key] !== matchLabels[key]) return false;
  return matchExpressions.every((one) => meetsRequirement(one, labels[one.key]));
}

export function acceptsNode(
  { nodeName, nodeSelector, nodeTerms }: NodeConstraints,
  { name, labels = {} }: { readonly name?: string; readonly labels?: Labels },
): boolean {
  if (!nodeName && !nodeSelector && !nodeTerms) return true;
  const fits = ({ matchExpressions = [], matchFields = [] }: NodeSelectorTerm): boolean =>
    matchExpressions.length + matchFields.length > 0 &&
    matchesSelector({ matchExpressions }, labels) &&
    matchFields.every((one) => meetsRequirement(one, name));
  return (
    (nodeName ?? name) === name &&
    matchesSelector({ matchLabels: nodeSelector ?? {} }, labels) &&
    (nodeTerms?.some(fits) ?? true)
  );
}

function meetsRequirement(
  { operator, values = [] }: SelectorRequirement,
  value: string | undefined,
): boolean {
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
