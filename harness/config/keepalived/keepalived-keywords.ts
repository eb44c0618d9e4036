// Reports keywords that keepalived does not accept in their block. keepalived logs them and continues, but `keepalived -t` fails
// (keepalived.conf(5)).
import { nearestName } from '../../util/suggest.ts';
import { type ReportConfFinding, KeepalivedBlockSettings } from './keepalived-settings.ts';
import type { KeepalivedConfNode } from './keepalived-syntax.ts';

/**
 * The valid keywords of each block; the empty name stands for the top level. global_defs has many more keywords, so its content is not
 * checked.
 */
const KEYWORD_LISTS_BY_BLOCK = {
  '':
    'global_defs vrrp_instance vrrp_script vrrp_sync_group vrrp_track_process vrrp_track_file virtual_server ' +
    'virtual_server_group static_ipaddress static_routes static_rules track_file track_group bfd_instance garp_group ' +
    'net_namespace net_namespace_ipvs instance SSL linkbeat_interfaces linkbeat_use_polling interface_up_down_delays ' +
    'use_pid_dir child_wait_time namespace_with_ipsets',
  vrrp_instance:
    'accept advert_int authentication check_unicast_src debug dont_track_primary down_timer_adverts garp_extra_if ' +
    'garp_lower_prio_delay garp_lower_prio_repeat garp_master_delay garp_master_refresh garp_master_refresh_repeat ' +
    'garp_master_repeat higher_prio_send_advert interface kernel_rx_buf_size linkbeat_use_polling ' +
    'lower_prio_no_advert mcast_dst_ip mcast_src_ip native_ipv6 no_accept no_virtual_ipaddress nopreempt notify ' +
    'notify_backup notify_deleted notify_fault notify_master notify_master_rx_lower_pri notify_priority_changes ' +
    'notify_stop old_unicast_checksum preempt preempt_delay priority promote_secondaries skip_check_adv_addr ' +
    'smtp_alert state strict_mode timer_expired_backup track_bfd track_file track_interface track_process ' +
    'track_script track_src_ip unicast_fault_no_peer unicast_peer unicast_src_ip unicast_ttl use_ipvlan use_vmac ' +
    'use_vmac_addr v3_checksum_as_v2 version virtual_ipaddress virtual_ipaddress_excluded virtual_router_id ' +
    'virtual_routes virtual_rules vmac_xmit_base vrf',
  vrrp_script: 'fall init_fail interval rise script timeout user weight',
  authentication: 'auth_type auth_pass',
  global_defs:
    'enable_script_security router_id script_user vrrp_garp_master_refresh vrrp_strict vrrp_version',
};
export const KEYWORDS_BY_BLOCK = new Map(
  Object.entries(KEYWORD_LISTS_BY_BLOCK).map(([block, text]) => [block, text.split(' ')]),
);
/** Matches template placeholders, including upper-case markers for sed such as MORE_SETTINGS. */
const PLACEHOLDER_PATTERN = /[$«<%]|\{\{|^[A-Z\d]*_[A-Z\d_]*$/;
/** The number of problems is capped, because one missing brace makes every later line wrong. */
const MAX_REPORTED_KEYWORDS = 20;

export function reportUnknownKeywords(nodes: readonly KeepalivedConfNode[], remark: ReportConfFinding): void {
  const findUnknown = (
    block: string,
    among: readonly KeepalivedConfNode[],
  ): (readonly [string, KeepalivedConfNode])[] =>
    among.flatMap((node) => {
      if (!KEYWORDS_BY_BLOCK.get(block)?.includes(node.keyword)) return [[block, node] as const];
      return KEYWORDS_BY_BLOCK.has(node.keyword) && node.keyword !== 'global_defs'
        ? findUnknown(node.keyword, node.children)
        : [];
    });
  const ignored = findUnknown('', nodes).map(([block, node]) => {
    const reason = explainUnknownKeyword(block, node);
    // An unknown word in an authentication block may be the password, so it is masked.
    const isSecret = block === 'authentication' && !/^\w*_(type|pass)$/.test(node.keyword);
    return { node: isSecret ? { ...node, keyword: '…' } : node, ...reason };
  });
  for (const { node, because, severity } of ignored.slice(0, MAX_REPORTED_KEYWORDS)) {
    // The arguments are left out of the report, because they may contain a password.
    new KeepalivedBlockSettings([], remark).ignored({ ...node, words: [] }, because, severity);
  }
}

interface UnknownKeywordReason {
  readonly because: string;
  readonly severity: 'mistake' | 'note';
}

function explainUnknownKeyword(
  block: string,
  { keyword, children }: KeepalivedConfNode,
): UnknownKeywordReason {
  const meant = nearestName(keyword, KEYWORDS_BY_BLOCK.get(block) ?? []);
  const [home] = [...KEYWORDS_BY_BLOCK].find(([, keywords]) => keywords.includes(keyword)) ?? [];
  if (home !== undefined)
    return {
      because: `it belongs ${home === '' ? 'outside of all blocks' : `in ${home}`}`,
      severity: 'mistake',
    };
  if (meant !== undefined)
    return { because: `it has no such keyword; did you mean ${meant}?`, severity: 'mistake' };
  const isValue = block === 'authentication' || !/^[a-z][a-z\d_]*$/.test(keyword);
  const isInstance = children.some((one) => one.keyword === 'virtual_router_id');
  if ((isValue || isInstance) && !PLACEHOLDER_PATTERN.test(keyword))
    return { because: 'the line does not begin with a keyword', severity: 'mistake' };
  return {
    because: 'keepalived 2.2 has no such keyword here; keepalived -t checks it for your version',
    severity: 'note',
  };
}
