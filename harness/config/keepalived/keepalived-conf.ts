// Reads the VRRP instances of a keepalived.conf, with their checks and defaults, the way keepalived 2.2 does (keepalived.conf(5);
// vrrp_complete_instance in keepalived's vrrp.c).
import type { LintFinding } from '../../domain/finding.ts';
import { ADDRESS_OWNER_PRIORITY, type CheckScriptFile, type VrrpInstance } from '../../domain/vrrp.ts';
import { BYTE_ORDER_MARK, BYTE_ORDER_MARK_REMEDY } from '../user-file.ts';
import { readTrackedChecks } from './keepalived-checks.ts';
import { reportUnknownKeywords } from './keepalived-keywords.ts';
import type { IncludeReader } from './keepalived-lines.ts';
import {
  markPlaceholdersInLine,
  WHOLE_LINE_PLACEHOLDER_KEY,
  substitutePlaceholders,
} from './keepalived-placeholders.ts';
import {
  throwConfError,
  type ReportConfFinding,
  KeepalivedBlockSettings,
  requireFirstArgument,
} from './keepalived-settings.ts';
import { applySyncGroups } from './keepalived-sync-groups.ts';
import {
  type ParsedKeepalivedBlocks,
  type KeepalivedConfNode,
  parseKeepalivedBlocks,
} from './keepalived-syntax.ts';
import {
  readVirtualAddresses,
  readAuthentication,
  readUnicastPeers,
  readInitialVrrpState,
  reportMissingSettings,
} from './keepalived-values.ts';
import { hasCheckedVirtualServer, reportVirtualServerProblems } from './keepalived-virtual-servers.ts';

export interface KeepalivedConfSource {
  /** The host that the file belongs to. */
  readonly host: string;
  /** The host's IP address, which VRRP uses to break ties between equal priorities. */
  readonly address: string;
  /** File name for error messages. */
  readonly file: string;
  /** The ID against which "@ID" lines are matched. The default is the short host name. */
  readonly configId?: string;
  /** If set, placeholders stand for unknown values. Otherwise, as in a file on a host, they are errors. */
  readonly mayBeTemplate?: true;
  /** Reads included files. If it is absent, includes are not followed. */
  readonly readInclude?: IncludeReader;
  /** Reads the script file that a check's command runs. */
  readonly readScript?: (command: string) => CheckScriptFile | undefined;
}

export interface KeepalivedConf {
  readonly instances: readonly VrrpInstance[];
  /** The settings that keepalived would ignore and the includes that holdfast could not read, each with its file and line. */
  readonly findings: readonly LintFinding[];
  /** The "file:line" of each top-level block, by a key such as "vrrp_instance VI_1" or "vrrp_script chk". */
  readonly places: ReadonlyMap<string, string>;
}

/**
 * Returns every vrrp_instance of a keepalived.conf, with the checks that it tracks.
 * @throws UsageError "<file>:<line>: expected …, found …" if keepalived would not start with this file
 */
export function parseKeepalivedConf(text: string, source: KeepalivedConfSource): VrrpInstance[] {
  return [...readKeepalivedConf(text, source).instances];
}

/** @throws UsageError if keepalived would not start with this file */
export function readKeepalivedConf(text: string, source: KeepalivedConfSource): KeepalivedConf {
  const [shortName = ''] = source.host.split('.');
  const blocks = parseKeepalivedBlocks(
    text,
    source.file,
    { configId: shortName, ...source },
    source.mayBeTemplate && markPlaceholdersInLine,
  );
  const open = new Set<string>();
  const nodes = source.mayBeTemplate ? substitutePlaceholders(blocks.nodes, open) : blocks.nodes;
  for (const node of nodes) if (node.keyword === 'vrrp_script') requireFirstArgument(node);
  const [first] = nodes;
  if (first && !nodes.some(({ keyword }) => TOP_LEVEL_KEYWORD_PATTERN.test(keyword))) {
    throwConfError(first, `expected a setting of keepalived, such as vrrp_instance, found ${first.keyword}`);
  }
  const findings: LintFinding[] = [];
  const remark: ReportConfFinding = ({ file: at, line }, finding) => {
    findings.push({ ...finding, where: `${at}:${line}` });
  };
  if (text.startsWith(BYTE_ORDER_MARK)) findings.push(byteOrderMarkFinding(source.file, first));
  reportBraceAndIncludeProblems(blocks, remark);
  if (blocks.strayBraces.length === 0 && !open.has(WHOLE_LINE_PLACEHOLDER_KEY))
    reportUnknownKeywords(nodes, remark);
  reportMissingScriptUser(nodes, remark);
  reportVirtualServerProblems(nodes, remark);
  const isIncomplete = blocks.unread.length > 0 || open.has(WHOLE_LINE_PLACEHOLDER_KEY);
  const instances = uniqueBlocksOfKind(nodes, 'vrrp_instance', remark).map((node) =>
    readVrrpInstance(node, nodes, { ...source, isIncomplete, open }, remark),
  );
  const places = nodes.map(
    ({ keyword, words: [name = ''], file: at, line }) => [`${keyword} ${name}`, `${at}:${line}`] as const,
  );
  return {
    instances: applySyncGroups(
      instances,
      uniqueBlocksOfKind(nodes, 'vrrp_sync_group', remark),
      nodes,
      remark,
    ).map((one) => addScriptContents(open.size > 0 ? { ...one, placeholders: [...open] } : one, source)),
    findings,
    places: new Map(places.toReversed()),
  };
}

function addScriptContents(instance: VrrpInstance, { readScript }: KeepalivedConfSource): VrrpInstance {
  const trackScripts = instance.trackScripts.map((script) => ({
    ...script,
    ...readScript?.(script.command),
  }));
  return { ...instance, trackScripts };
}

/** Matches the keywords that keepalived accepts at the top level. */
const TOP_LEVEL_KEYWORD_PATTERN =
  /^(global_defs|vrrp_(instance|script|sync_group|track_\w+)|virtual_server(_group)?|static_(ipaddress|routes|rules)|track_(file|group)|bfd_instance|garp_group|net_namespace(_ipvs)?|instance|SSL|linkbeat_\w+|interface_up_down_delays|use_pid_dir|child_wait_time|namespace_with_ipsets)$/;

/** Returns the blocks of one kind. If several blocks have the same name, only the first is kept, as in keepalived. */
function uniqueBlocksOfKind(
  nodes: readonly KeepalivedConfNode[],
  kind: string,
  remark: ReportConfFinding,
): readonly KeepalivedConfNode[] {
  const names = new Set<string>();
  return nodes.filter((node) => {
    if (node.keyword !== kind) return false;
    const name = requireFirstArgument(node);
    if (names.has(name))
      new KeepalivedBlockSettings([], remark).ignored(node, 'an earlier block has the same name');
    const isNew = !names.has(name);
    names.add(name);
    return isNew;
  });
}

/** keepalived takes the mark for a part of the first word. That costs nothing if the first line is empty or a comment. */
function byteOrderMarkFinding(file: string, first: KeepalivedConfNode | undefined): LintFinding {
  const lost = first?.file === file && first.line === 1 ? first.keyword : undefined;
  return {
    id: 'setting-ignored',
    severity: lost === undefined ? 'note' : 'mistake',
    where: `${file}:1`,
    what: 'the file begins with a byte order mark',
    consequence:
      lost === undefined ? 'keepalived -t rejects the file' : `keepalived ignores the whole block ${lost}`,
    remedy: BYTE_ORDER_MARK_REMEDY,
  };
}

function reportBraceAndIncludeProblems(
  { strayBraces, unread }: ParsedKeepalivedBlocks,
  remark: ReportConfFinding,
): void {
  for (const place of strayBraces) {
    remark(place, {
      id: 'stray-brace',
      severity: 'mistake',
      what: 'a brace has no counterpart',
      consequence: 'keepalived may take the lines that follow for settings of another block',
      remedy: 'add or remove a brace',
    });
  }
  for (const { text, ...place } of unread) {
    remark(place, {
      id: 'not-read',
      severity: 'note',
      what: `the files that "include ${text}" names were not found`,
      consequence: 'their settings are missing from this report',
      remedy: 'copy the included files too, or run holdfast lint on the host',
    });
  }
}

/**
 * The user that runs check scripts must exist (keepalived.conf(5), "script_user"). Few distributions create the default user,
 * keepalived_script.
 */
function reportMissingScriptUser(nodes: readonly KeepalivedConfNode[], remark: ReportConfFinding): void {
  const globals = nodes
    .filter(({ keyword }) => keyword === 'global_defs')
    .flatMap(({ children }) => children);
  const security = globals.find(({ keyword }) => keyword === 'enable_script_security');
  const scripts = nodes.filter(({ keyword }) => keyword === 'vrrp_script');
  const needsUser = scripts.some(({ children }) => !children.some(({ keyword }) => keyword === 'user'));
  if (!security || !needsUser || globals.some(({ keyword }) => keyword === 'script_user')) return;
  remark(security, {
    id: 'no-script-user',
    severity: 'weakness',
    what: 'enable_script_security is set without a script_user',
    consequence: 'keepalived ignores all check scripts, unless the host has a user keepalived_script',
    remedy: 'add script_user root to global_defs, or the name of another user',
  });
}

function readVrrpInstance(
  node: KeepalivedConfNode,
  nodes: readonly KeepalivedConfNode[],
  {
    host,
    address,
    isIncomplete,
    open,
  }: KeepalivedConfSource & { readonly isIncomplete: boolean; readonly open: ReadonlySet<string> },
  remark: ReportConfFinding,
): VrrpInstance {
  const own = new KeepalivedBlockSettings(node.children, remark);
  const globals = new KeepalivedBlockSettings(nodes, remark).in('global_defs');
  if (!isIncomplete) reportMissingSettings(node, own, open);
  const at = nodes.indexOf(node);
  const { otherChecks, ignoredChecks, trackScripts } = readTrackedChecks(own, nodes, at, remark);
  const virtualAddresses = readVirtualAddresses(own.in('virtual_ipaddress'));
  const isIpv6 = virtualAddresses[0]?.includes(':') ?? false;
  const globalVersion = globals.integer('vrrp_version', 2, 3) ?? 2;
  const version = own.integer('version', 2, 3) ?? (isIpv6 ? 3 : globalVersion);
  const advertS = own.seconds('advert_int') ?? 1;
  const state = readInitialVrrpState(own);
  const priority =
    own.integer('priority', 1, 255) ?? (state === 'MASTER' && !own.has('priority') ? 255 : 100);
  const instance: VrrpInstance = {
    host,
    address,
    name: requireFirstArgument(node),
    state: state ?? (priority === ADDRESS_OWNER_PRIORITY ? 'MASTER' : 'BACKUP'),
    virtualRouterId:
      own.integer('virtual_router_id', 1, 255) ??
      (isIncomplete ? 0 : throwConfError(node, 'expected a virtual_router_id, found none')),
    priority,
    // VRRP version 2 supports only whole seconds.
    advertIntervalS: version === 2 ? Math.max(1, Math.round(advertS)) : advertS,
    preempt: own.prefers('preempt', 'nopreempt') ?? true,
    garpMasterRefreshS:
      own.integer('garp_master_refresh', 0) ?? globals.integer('vrrp_garp_master_refresh', 0) ?? 0,
    trackScripts,
    virtualAddresses,
    version: version === 2 ? 2 : 3,
    ...(otherChecks.length > 0 && { otherChecks }),
    ...(ignoredChecks.length > 0 && { ignoredChecks }),
    ...(hasCheckedVirtualServer(virtualAddresses, nodes) && { balances: true }),
    ...(isIncomplete && { incomplete: true }),
  };
  return { ...instance, ...readInstanceOptions(instance, own, globals) };
}

/** Reads the optional fields of an instance. */
function readInstanceOptions(
  instance: VrrpInstance,
  own: KeepalivedBlockSettings,
  globals: KeepalivedBlockSettings,
): Partial<VrrpInstance> {
  const { priority, version, preempt, state } = instance;
  const isStrict = own.flag('strict_mode') ?? globals.flag('vrrp_strict') ?? false;
  const accepts = own.prefers('accept', 'no_accept') ?? !isStrict;
  const strictness = own.has('strict_mode') ? 'strict_mode' : 'vrrp_strict';
  // In strict mode, VRRP version 2 does not allow a router to accept packets for the VIP.
  const dropsPackets =
    isStrict && (version === 2 || !accepts) ? strictness : accepts ? undefined : 'no_accept';
  const delayS = own.seconds('preempt_delay') ?? 0;
  const hasDelay = delayS > 0 && preempt && !isStrict && state === 'BACKUP';
  const authentication =
    version === 2 && !isStrict ? readAuthentication(own.in('authentication')) : undefined;
  const unicastPeers = readUnicastPeers(own.in('unicast_peer'));
  const device = own.word('interface');
  const source = own.word('unicast_src_ip') ?? own.word('mcast_src_ip');
  return {
    ...(device !== undefined && { interface: device }),
    ...(source !== undefined && { sourceAddress: source }),
    ...(dropsPackets && priority !== ADDRESS_OWNER_PRIORITY && { dropsPackets }),
    ...(hasDelay && { preemptDelayS: delayS }),
    ...(authentication !== undefined && { authentication }),
    ...(unicastPeers.length > 0 && { unicastPeers }),
  };
}
