/** The affinity of a DaemonSet that runs only on these nodes. A term can name only one node. */
export function onlyOn(nodes: readonly string[]): object {
  const nodeSelectorTerms = nodes.map((name) => ({
    matchFields: [{ key: 'metadata.name', operator: 'In', values: [name] }],
  }));
  return { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } };
}
