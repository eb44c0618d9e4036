// Lets `lint` check a keepalived.conf template in which some values are still placeholders.
import { controlLineIn, isUnknown, unknownValue } from '../placeholders.ts';
import type { ConfNode } from './keepalived-syntax.ts';

/**
 * Matches template placeholders. It also matches quoted commands so that they can be skipped, because their variables belong to the shell.
 */
const PLACEHOLDER =
  /\$?\{\{.*?\}\}|\$\{(?:[^{}]|\{[^{}]*\})*\}|\$\([^()]*\)|\{\w[\w .-]*\}|<[^<>]+>|"[^"]*"/g;
/** Matches markers that are typically replaced with sed, such as K8S_VIP, __priority__, %VIP%, [VIP] and 10.x.x.x. */
const FOR_SED =
  /^(?!(MASTER|BACKUP|SLAVE|PASS|AH)$)([A-Z][A-Z\d_-]{2,}|[\d.]*[xX][\dxX.]*|[_%@[]+[A-Za-z][\w-]*[_%@\]]+)(\/\d+)?$/;

/** Substitutes for placeholders, chosen so that no lint rule reports them. A checked setting without a substitute is dropped. */
const HARMLESS: Readonly<Record<string, string | undefined>> = {
  ...{ priority: '100', virtual_router_id: '1', weight: '-253', state: 'BACKUP' },
  ...{ garp_master_refresh: '10', vrrp_garp_master_refresh: '10' },
};
const LEFT_OUT =
  /^(advert_int|interval|timeout|fall|rise|preempt_delay|(vrrp_)?version|auth_type|\w+cast_src_ip)$/;
const OPENS_LIST = /^(track_|virtual_ipaddress|unicast_peer|authentication|notification_email)/;
export const WHOLE_LINES = 'whole lines';
const LISTS = ['virtual_ipaddress', 'unicast_peer'];

/** Rewrites each placeholder in a line as a single word without braces, so that the block parser accepts it. */
export function markedLine(text: string): string {
  if (controlLineIn(text) !== undefined) return text;
  return text.replaceAll(PLACEHOLDER, (one) =>
    one.startsWith('"') || (/^\{\w/.test(one) && OPENS_LIST.test(text))
      ? one
      : unknownValue(/\w[\w.-]*/.exec(one)?.[0] ?? ''),
  );
}

/** @param open receives the keywords whose values are placeholders */
export function withoutPlaceholders(
  nodes: readonly ConfNode[],
  open: Set<string>,
  block = '',
): readonly ConfNode[] {
  return nodes.flatMap((node): ConfNode[] => {
    const [keyword, value = ''] = LISTS.includes(block)
      ? [block, node.keyword]
      : [node.keyword, node.words[0]];
    if (
      isUnknown(keyword) &&
      !/^(track_interface|notification_email|virtual_\w+address|global_defs)/.test(block)
    )
      open.add(WHOLE_LINES);
    const harmless = HARMLESS[keyword];
    const isJudged = harmless !== undefined || LEFT_OUT.test(keyword) || keyword === block;
    const isOpen = isJudged
      ? isUnknown(value) || FOR_SED.test(value)
      : keyword === 'auth_pass' && (isUnknown(value) || (value.includes('_') && FOR_SED.test(value)));
    if (!isOpen) return [{ ...node, children: withoutPlaceholders(node.children, open, keyword) }];
    open.add(keyword);
    return harmless === undefined ? [] : [{ ...node, words: [harmless] }];
  });
}
