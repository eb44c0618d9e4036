// Names that topologies and suites had in earlier versions, and that users may still type.
const CURRENT_NAME_BY_FORMER_NAME: ReadonlyMap<string, string> = new Map([['seed', 'reference']]);

export function resolveFormerName(name: string): string {
  return CURRENT_NAME_BY_FORMER_NAME.get(name) ?? name;
}
