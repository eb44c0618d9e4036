// Finds the nodes behind the addresses that volumes and Services name.
import type { NodeFacts } from '../../domain/inspection.ts';

export class NodesByAddress {
  readonly #nodes: ReadonlyMap<string, string>;

  constructor(nodes: readonly Pick<NodeFacts, 'name' | 'addresses'>[]) {
    this.#nodes = new Map(
      nodes.flatMap(({ name, addresses }) => [name, ...addresses].map((one) => [one, name] as const)),
    );
  }

  /** @param addresses IP addresses or host names. The result is undefined if there are none, or if one of them belongs to no node. */
  nodesOfAll(addresses: readonly string[]): readonly string[] | undefined {
    const nodes = addresses.map((address) => this.#nodes.get(address));
    return nodes.length > 0 && nodes.every((node) => node !== undefined) ? [...new Set(nodes)] : undefined;
  }
}
