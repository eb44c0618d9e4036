/** Returns the affinity that restricts a DaemonSet to these nodes. Each node needs its own term, because a term can name only one node. */
export function affinityForNodes(nodes: readonly string[]): object {
  const nodeSelectorTerms = nodes.map((name) => ({
    matchFields: [{ key: 'metadata.name', operator: 'In', values: [name] }],
  }));
  return { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } };
}
