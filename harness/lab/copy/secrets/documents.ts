// Inspects YAML documents of Kubernetes: static pods, kubeadm's documents, and the files that flags name.
import { isMap, isScalar, isSeq, parseAllDocuments } from 'yaml';
import { SHELL, standardArguments } from './commands.ts';
import type { Inspection, Syntax } from './inspection.ts';
import { isSecretName, REFERENCE_PATTERN, reference, type Word } from './words.ts';

/** The values of these fields are names, or constants of Kubernetes. */
const NAMING_FIELD_PATTERN =
  /^(?:api(?:Version|Groups)|kind|names?|namespaces?|\w+Names?|image|port|\w+Policy|(?:mount|host|sub|field)Path|\w*[tT]ype|\w*[mM]ode|add|drop|operator|effect|scheme|host|hostnames|component|tier|app|k8s-app|workingDir|level|verbs|group|resources?|users|userGroups|nonResourceURLs|omitStages|certSANs|\w+CertSANs|\w+Domain|controlPlaneEndpoint|\w+Version|encryptionAlgorithm|tlsCipherSuites|allowedUnsafeSysctls|resourceLock|resourceNamespace|format|kubeconfig|\w+(?:File|Dir)|enforce|audit|warn|\w+-version|runtimeClasses)$/;
/** The same for the flags of Kubernetes and etcd, and for the flags and variables of kube-vip. */
const NAMING_SETTING_PATTERN =
  /^(?:[a-z-]+-(?:plugins|mode|names?|headers?|prefix|suites|types|version|issuer|audiences|file|path|dir|format|state|domain|lock|namespace)|feature-gates|runtime-config|controllers|name|config|metrics|cipher-suites|interface|(?:vip|cp|svc|lb)_(?:interface|leasename|namespace|nodename|fwdmethod|servicesinterface)|(?:vip_)?address|dns_mode|dhcp_mode|leaseName|namespace|GODEBUG)$/;
const NAME_PATTERN = /^[\w.:/*,=+-]*(?:@sha256:[\da-f]{64})?$/;
const QUANTITY_PATTERN = /^(?:-?\d+(?:\.\d+)?(?:[KMGT]i?B?|[km%])?|(?:\d+(?:\.\d+)?(?:[hms]|[mun]s))+)$/;
/** A number is harmless in these settings only. Elsewhere it may be a PIN. */
const NUMERIC_SETTING_PATTERN =
  /(?:bytes|count|size|timeout|interval|period|duration|deadline|port|seconds|inflight|qps|burst|chance|retention|ttl|range|max\w*|limit|cpu|memory|storage|as|syncs|threshold|frequency|age|id|pods|user|group|priority|mode|verbosity|percent|adj|bit|ms)$/i;

function isSetting(name: string, value: string, inspection: Inspection): boolean {
  if (NAMING_SETTING_PATTERN.test(name) && /^(?:[\w./*,=+-]*|https:\/\/[a-z\d.-]+)$/.test(value)) return true;
  const isNumeric = NUMERIC_SETTING_PATTERN.test(name) || name.startsWith('max');
  const items = name === 'initial-cluster' ? value.replaceAll(/[\w.-]+=/g, '') : value;
  return items
    .split(',')
    .every(
      (item) =>
        inspection.isPlain(item) ||
        (isNumeric && item.split('-').every((one) => QUANTITY_PATTERN.test(one))) ||
        /^(?:\d+[hms])+$/.test(item),
    );
}

/** Returns whether a word is a flag with a harmless value. */
export function isSettingFlag(word: string, inspection: Inspection): boolean {
  const [, name, value = ''] = /^--([a-z][a-zA-Z\d-]*)(?:=(.*))?$/s.exec(word) ?? [];
  return (
    name !== undefined && (!isSecretName(name) || !word.includes('=')) && isSetting(name, value, inspection)
  );
}

export const DOCUMENTS: Syntax = {
  inspect: (text, inspection) => {
    for (const { contents } of parseAllDocuments(text, { version: '1.1', uniqueKeys: false }))
      inspectNode(contents, [], inspection);
  },
  quote: (value) => {
    const text = value.replaceAll(REFERENCE_PATTERN, '$($1)');
    return /^masked\d+$/.test(text) ? text : JSON.stringify(text);
  },
};

function wordOf(node: unknown): Word | undefined {
  if (!isScalar(node) || !node.range || node.value === null) return undefined;
  const [start, end] = node.range;
  const value = (node.source ?? '').replaceAll(/\$\(([A-Z_]\w*)\)/g, (_, name: string) => reference(name));
  // The range of a block scalar includes its last line break.
  return { value, start, end: node.type?.startsWith('BLOCK') ? end - 1 : end };
}

/** @param path the keys that lead to the node, with the innermost first */
function inspectNode(node: unknown, path: readonly string[], inspection: Inspection): void {
  const [key = '', parent = ''] = path;
  const word = wordOf(node);
  if (isMap(node)) {
    const args = [node.get('command'), node.get('args')].flatMap((list) => (isSeq(list) ? list.items : []));
    inspectArguments(
      args.flatMap((item) => wordOf(item) ?? []),
      inspection,
    );
    for (const { key: own, value } of node.items) {
      const [name, text] = [String(own), wordOf(value)];
      if (name === 'value' && text && node.has('name'))
        inspectSetting(String(node.get('name')), text, inspection);
      else if (!(/^(?:command|args)$/.test(name) && isSeq(value) && value.items.every(isScalar)))
        inspectNode(value, [name, ...path], inspection);
    }
  } else if (isSeq(node)) for (const item of node.items) inspectNode(item, path, inspection);
  else if (word) {
    const isNaming =
      (NAMING_FIELD_PATTERN.test(key) && parent !== 'annotations') ||
      (key === 'path' && parent !== 'httpGet') ||
      (key === 'key' && /^(?:tolerations|\w*[tT]aints|match\w+|\w+KeyRef|items)$/.test(parent));
    if (isNaming) inspection.argument(word, (value) => NAME_PATTERN.test(value));
    else inspectSetting(key, word, inspection);
  }
}

function inspectSetting(name: string, word: Word, inspection: Inspection): void {
  if (/^bgp_?peers$/i.test(name)) inspectPeers(word, '', inspection);
  else inspection.assignment(name, word, '', (value) => isSetting(name, value, inspection));
}

function inspectArguments(words: readonly Word[], inspection: Inspection): void {
  const isStandard = standardArguments(inspection);
  for (const [index, word] of words.entries()) {
    const previous = words[index - 1]?.value ?? '';
    const [prefix, name] = /^--([a-z][a-zA-Z\d-]*)=/.exec(word.value) ?? [];
    const [, flag] = /^--([a-z][a-zA-Z\d-]*)$/.exec(previous) ?? [];
    if (/^-[a-z]*c$/.test(previous) && /sh$/.test(words[index - 2]?.value ?? ''))
      inspection.nested(word, SHELL);
    else if (flag !== undefined && (isSecretName(flag) || !word.value.startsWith('-')))
      inspectSetting(flag, word, inspection);
    else if (name !== undefined && /^bgp_?peers$/i.test(name)) inspectPeers(word, prefix ?? '', inspection);
    else if (isSettingFlag(word.value, inspection)) continue;
    else
      inspection.argument(
        word,
        (value) => isStandard(value) || (index === 0 && /^\/?(?:kube-[a-z-]+|(?:ba)?sh|curl)$/.test(value)),
      );
  }
}

/** kube-vip lists its peers as address:AS:password:multihop. A password may contain the separators. */
function inspectPeers(word: Word, prefix: string, inspection: Inspection): void {
  const { placeholders } = inspection;
  const peers = word.value.slice(prefix.length).split(/,(?=(?:\[[\da-f:]+\]|[\d.]{7,15}):\d)/);
  const masked = peers.map((peer) => {
    const [, before, password = '', after = ''] =
      /^((?:\[[\da-f:]+\]|[\d.]{7,15}):\d+(?::|$))(.*?)(:true|:false)?$/s.exec(peer) ?? [];
    return before === undefined ? placeholders.mask(peer) : `${before}${placeholders.mask(password)}${after}`;
  });
  inspection.replace(word, `${prefix}${masked.join()}`);
}
