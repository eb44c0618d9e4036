// Names that topologies have in stored runs and lab records.
const CURRENT_NAME_BY_FORMER_NAME: ReadonlyMap<string, string> = new Map([['seed', 'reference']]);

export function resolveFormerName(name: string): string {
  return CURRENT_NAME_BY_FORMER_NAME.get(name) ?? name;
}
