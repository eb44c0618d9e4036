// Lets `lint` check a keepalived.conf template in which some values are still placeholders.
import { findTemplateControlLine, isPlaceholderValue, placeholderMarker } from '../placeholders.ts';
import type { KeepalivedConfNode } from './keepalived-syntax.ts';

/**
 * Matches template placeholders. It also matches quoted commands so that they can be skipped, because their variables belong to the shell.
 */
const PLACEHOLDER_PATTERN =
  /\$?\{\{.*?\}\}|\$\{(?:[^{}]|\{[^{}]*\})*\}|\$\([^()]*\)|\{\w[\w .-]*\}|<[^<>]+>|"[^"]*"/g;
/** Matches markers that are typically replaced with sed, such as K8S_VIP, __priority__, %VIP%, [VIP] and 10.x.x.x. */
const SED_MARKER_PATTERN =
  /^(?!(MASTER|BACKUP|SLAVE|PASS|AH)$)([A-Z][A-Z\d_-]{2,}|[\d.]*[xX][\dxX.]*|[_%@[]+[A-Za-z][\w-]*[_%@\]]+)(\/\d+)?$/;

/** Substitutes for placeholders, chosen so that no lint rule reports them. A checked setting without a substitute is dropped. */
const NEUTRAL_SUBSTITUTE_VALUES: Readonly<Record<string, string | undefined>> = {
  ...{ priority: '100', virtual_router_id: '1', weight: '-253', state: 'BACKUP' },
  ...{ garp_master_refresh: '10', vrrp_garp_master_refresh: '10' },
};
const DROPPED_IF_PLACEHOLDER =
  /^(advert_int|interval|timeout|fall|rise|preempt_delay|(vrrp_)?version|auth_type|\w+cast_src_ip)$/;
const LIST_BLOCK_PATTERN = /^(track_|virtual_ipaddress|unicast_peer|authentication|notification_email)/;
export const WHOLE_LINE_PLACEHOLDER_KEY = 'whole lines';
const ADDRESS_LIST_BLOCKS = ['virtual_ipaddress', 'unicast_peer'];

/** Rewrites each placeholder in a line as a single word without braces, so that the block parser accepts it. */
export function markPlaceholdersInLine(text: string): string {
  if (findTemplateControlLine(text) !== undefined) return text;
  return text.replaceAll(PLACEHOLDER_PATTERN, (one) =>
    one.startsWith('"') || (/^\{\w/.test(one) && LIST_BLOCK_PATTERN.test(text))
      ? one
      : placeholderMarker(/\w[\w.-]*/.exec(one)?.[0] ?? ''),
  );
}

/** @param open receives the keywords whose values are placeholders */
export function substitutePlaceholders(
  nodes: readonly KeepalivedConfNode[],
  open: Set<string>,
  block = '',
): readonly KeepalivedConfNode[] {
  return nodes.flatMap((node): KeepalivedConfNode[] => {
    const [keyword, value = ''] = ADDRESS_LIST_BLOCKS.includes(block)
      ? [block, node.keyword]
      : [node.keyword, node.words[0]];
    if (
      isPlaceholderValue(keyword) &&
      !/^(track_interface|notification_email|virtual_\w+address|global_defs)/.test(block)
    )
      open.add(WHOLE_LINE_PLACEHOLDER_KEY);
    const harmless = Object.hasOwn(NEUTRAL_SUBSTITUTE_VALUES, keyword)
      ? NEUTRAL_SUBSTITUTE_VALUES[keyword]
      : undefined;
    const isJudged = harmless !== undefined || DROPPED_IF_PLACEHOLDER.test(keyword) || keyword === block;
    const hasPlaceholder = isJudged
      ? isPlaceholderValue(value) || SED_MARKER_PATTERN.test(value)
      : keyword === 'auth_pass' &&
        (isPlaceholderValue(value) || (value.includes('_') && SED_MARKER_PATTERN.test(value)));
    if (!hasPlaceholder) return [{ ...node, children: substitutePlaceholders(node.children, open, keyword) }];
    open.add(keyword);
    return harmless === undefined ? [] : [{ ...node, words: [harmless] }];
  });
}
