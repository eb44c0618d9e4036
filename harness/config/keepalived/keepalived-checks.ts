// Reads the scripts, processes, files and interfaces that a vrrp_instance or vrrp_sync_group in keepalived.conf tracks.
import type { IgnoredCheck, NonScriptCheck, TrackedCheck, TrackScript } from '../../domain/vrrp.ts';
import {
  type ReportConfFinding,
  KeepalivedBlockSettings,
  requireFirstArgument,
} from './keepalived-settings.ts';
import type { KeepalivedConfNode } from './keepalived-syntax.ts';

export interface KeepalivedChecks {
  readonly trackScripts: readonly TrackScript[];
  readonly otherChecks: readonly NonScriptCheck[];
  readonly ignoredChecks: readonly IgnoredCheck[];
}

/** For each kind of check other than scripts, the blocks that define it and its default weight. Interfaces need no definition. */
const NON_SCRIPT_CHECK_KINDS: Readonly<
  Record<NonScriptCheck['kind'], { definedBy?: readonly string[]; weight: number }>
> = {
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
export function readTrackedChecks(
  tracking: KeepalivedBlockSettings,
  nodes: readonly KeepalivedConfNode[],
  at: number,
  remark: ReportConfFinding,
): KeepalivedChecks {
  const ignoredChecks: IgnoredCheck[] = [];
  /** Returns the definition of a tracked check, or adds the check to `ignoredChecks` if keepalived would ignore it. */
  const find = (
    { keyword: name, words: [option] }: KeepalivedConfNode,
    blocks: readonly string[],
  ): KeepalivedConfNode | undefined => {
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
  const trackScripts = withoutRepeatedChecks(tracking.in('track_script').nodes).flatMap(
    (node): TrackScript[] => {
      const definition = find(node, ['vrrp_script']);
      if (!definition) return [];
      const script = readVrrpScriptBlock(definition, remark);
      return [{ ...script, ...readWeight(node, script, remark) }];
    },
  );
  const otherChecks = Object.entries(NON_SCRIPT_CHECK_KINDS).flatMap(([kind, { definedBy, weight }]) =>
    withoutRepeatedChecks(tracking.in(`track_${kind}`).nodes).flatMap((node): NonScriptCheck[] => {
      const name = node.keyword;
      const definition = definedBy && find(node, definedBy);
      if (definedBy && !definition) return [];
      const own = definition
        ? readWeight(definition.children.find(isWeightSetting), { name, weight }, remark)
        : { weight };
      const process = kind === 'process' && definition && readTrackedProcess(definition);
      const weighted = readWeight(node, { name, ...own }, remark);
      return [{ kind: kind as NonScriptCheck['kind'], name, ...process, ...weighted }];
    }),
  );
  return { trackScripts, otherChecks, ignoredChecks };
}

function readTrackedProcess({ children }: KeepalivedConfNode): Pick<NonScriptCheck, 'process' | 'delayS'> {
  const [process] = children.findLast(({ keyword }) => keyword === 'process')?.words ?? [];
  // A delay of 0 is valid here, so nothing is reported.
  const settings = new KeepalivedBlockSettings(children, () => undefined);
  const delayS = settings.seconds('terminate_delay') ?? settings.seconds('delay');
  return { ...(process !== undefined && { process }), ...(delayS !== undefined && { delayS }) };
}

/** keepalived ignores repeated entries for the same check. */
function withoutRepeatedChecks(tracked: readonly KeepalivedConfNode[]): readonly KeepalivedConfNode[] {
  return tracked.filter(
    ({ keyword }, index) => tracked.findIndex((one) => one.keyword === keyword) === index,
  );
}

function isWeightSetting({ keyword }: KeepalivedConfNode): boolean {
  return keyword === 'weight';
}

function readVrrpScriptBlock(node: KeepalivedConfNode, remark: ReportConfFinding): TrackScript {
  const settings = new KeepalivedBlockSettings(node.children, remark);
  const intervalS = settings.seconds('interval') ?? 1;
  return {
    name: requireFirstArgument(node),
    command: settings.text('script') ?? '',
    intervalS,
    timeoutS: settings.seconds('timeout') ?? intervalS,
    ...readWeight(
      node.children.findLast(isWeightSetting),
      { name: requireFirstArgument(node), weight: 0 },
      remark,
    ),
    fall: settings.integer('fall', 1) ?? 1,
    rise: settings.integer('rise', 1) ?? 1,
  };
}

/**
 * Reads a weight such as "weight -20 reverse", either as a separate setting or after the name of a tracked check.
 * @param usual the values that apply if no weight is given
 */
function readWeight(
  node: KeepalivedConfNode | undefined,
  usual: TrackedCheck,
  remark: ReportConfFinding,
): Pick<TrackedCheck, 'weight' | 'reverse'> {
  const [first, ...rest] = node?.words ?? [];
  const words = node && isWeightSetting(node) ? node.words : first === 'weight' ? rest : undefined;
  const inherited = { weight: usual.weight, ...(usual.reverse && { reverse: true }) };
  if (!node || !words) return inherited;
  const setting = { ...node, keyword: 'weight', words };
  const weight = new KeepalivedBlockSettings([setting], remark).integer('weight', -254, 254);
  const reverse = words[1] === 'reverse' || (usual.reverse === true && words[1] !== 'noreverse');
  return { weight: weight ?? usual.weight, ...(reverse && { reverse }) };
}
