// Names that topologies and suites had in earlier versions, and that users may still type.
const FORMER: Readonly<Record<string, string>> = { seed: 'reference' };

export function currentName(name: string): string {
  return FORMER[name] ?? name;
}
