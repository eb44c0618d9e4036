// Reads the scripts, processes, files and interfaces that a vrrp_instance or vrrp_sync_group in keepalived.conf tracks.
import type { IgnoredCheck, OtherCheck, TrackedCheck, TrackScript } from '../../domain/vrrp.ts';
import { type Remark, Settings, valueOf } from './keepalived-settings.ts';
import type { ConfNode } from './keepalived-syntax.ts';

export interface Checks {
  readonly trackScripts: readonly TrackScript[];
  readonly otherChecks: readonly OtherCheck[];
  readonly ignoredChecks: readonly IgnoredCheck[];
}

/** For each kind of check other than scripts, the blocks that define it and its default weight. Interfaces need no definition. */
const OTHERS: Readonly<Record<OtherCheck['kind'], { definedBy?: readonly string[]; weight: number }>> = {
  process: { definedBy: ['vrrp_track_process'], weight: 0 },
  file: { definedBy: ['vrrp_track_file', 'track_file'], weight: 1 },
  bfd: { definedBy: ['bfd_instance'], weight: 0 },
  interface: { weight: 0 },
};

/**
 * @param tracking the settings of the block that contains track_script, track_process and so on
 * @param nodes all top-level blocks of the file
 * @param at the block's index in `nodes`, because keepalived finds only checks that are defined earlier
 */
export function readChecks(
  tracking: Settings,
  nodes: readonly ConfNode[],
  at: number,
  remark: Remark,
): Checks {
  const ignoredChecks: IgnoredCheck[] = [];
  /** Returns the definition of a tracked check, or adds the check to `ignoredChecks` if keepalived would ignore it. */
  const find = (
    { keyword: name, words: [option] }: ConfNode,
    blocks: readonly string[],
  ): ConfNode | undefined => {
    const index = nodes.findIndex(
      ({ keyword, words, children }) =>
        blocks.includes(keyword) &&
        words[0] === name &&
        (keyword !== 'vrrp_script' || children.some((setting) => setting.keyword === 'script')),
    );
    const isValid = option === undefined || option === 'weight';
    if (index >= 0 && index < at && isValid) return nodes[index];
    ignoredChecks.push({ name, reason: index < 0 ? 'undefined' : index > at ? 'defined later' : 'option' });
    return undefined;
  };
  const trackScripts = once(tracking.in('track_script').nodes).flatMap((node): TrackScript[] => {
    const definition = find(node, ['vrrp_script']);
    if (!definition) return [];
    const script = readScript(definition, remark);
    return [{ ...script, ...readWeight(node, script, remark) }];
  });
  const otherChecks = Object.entries(OTHERS).flatMap(([kind, { definedBy, weight }]) =>
    once(tracking.in(`track_${kind}`).nodes).flatMap((node): OtherCheck[] => {
      const name = node.keyword;
      const definition = definedBy && find(node, definedBy);
      if (definedBy && !definition) return [];
      const own = definition
        ? readWeight(definition.children.find(isWeight), { name, weight }, remark)
        : { weight };
      return [{ kind: kind as OtherCheck['kind'], name, ...readWeight(node, { name, ...own }, remark) }];
    }),
  );
  return { trackScripts, otherChecks, ignoredChecks };
}

/** keepalived ignores repeated entries for the same check. */
function once(tracked: readonly ConfNode[]): readonly ConfNode[] {
  return tracked.filter(
    ({ keyword }, index) => tracked.findIndex((one) => one.keyword === keyword) === index,
  );
}

function isWeight({ keyword }: ConfNode): boolean {
  return keyword === 'weight';
}

function readScript(node: ConfNode, remark: Remark): TrackScript {
  const settings = new Settings(node.children, remark);
  const intervalS = settings.seconds('interval') ?? 1;
  return {
    name: valueOf(node),
    command: settings.text('script') ?? '',
    intervalS,
    timeoutS: settings.seconds('timeout') ?? intervalS,
    ...readWeight(node.children.findLast(isWeight), { name: valueOf(node), weight: 0 }, remark),
    fall: settings.integer('fall', 1) ?? 1,
    rise: settings.integer('rise', 1) ?? 1,
  };
}

/**
 * Reads a weight such as "weight -20 reverse", either as a separate setting or after the name of a tracked check.
 * @param usual the values that apply if no weight is given
 */
function readWeight(
  node: ConfNode | undefined,
  usual: TrackedCheck,
  remark: Remark,
): Pick<TrackedCheck, 'weight' | 'reverse'> {
  const [first, ...rest] = node?.words ?? [];
  const words = node && isWeight(node) ? node.words : first === 'weight' ? rest : undefined;
  const inherited = { weight: usual.weight, ...(usual.reverse && { reverse: true }) };
  if (!node || !words) return inherited;
  const setting = { ...node, keyword: 'weight', words };
  const weight = new Settings([setting], remark).integer('weight', -254, 254);
  const reverse = words[1] === 'reverse' || (usual.reverse === true && words[1] !== 'noreverse');
  return { weight: weight ?? usual.weight, ...(reverse && { reverse }) };
}
