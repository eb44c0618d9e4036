// The kubeconfig as kubectl reads it: several files, contexts, and paths relative to each file.
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { KubeConfig } from '@kubernetes/client-node';
import { readUserFile } from '../../config/user-file.ts';
import { parseYaml } from '../../config/yaml-documents.ts';
import { asError, UsageError } from '../../util/errors.ts';
import { proxyFor } from '../../util/proxy.ts';
import { unknownName } from '../../util/suggest.ts';
import type { ExecPlugin } from './exec-plugin.ts';
import type { KubeconfigChoice } from './kubeconfig-choice.ts';

/** The API as the kubeconfig describes it, without credentials. */
export interface ApiServer {
  /** Name of the context. */
  readonly context: string;
  /** Of the context. */
  readonly namespace: string;
  /** May have a path, and has no slash at its end. */
  readonly url: string;
  /** Checked in the certificate instead of the host in the URL. */
  readonly serverName: string | undefined;
  /** Default: public certificate authorities. */
  readonly caPem: string | undefined;
  /** Any certificate is accepted. */
  readonly isInsecure: boolean;
  /** http, https or socks5 URL. */
  readonly proxy: string | undefined;
}

/** The part of a file that client-node does not read as kubectl does. */
interface Content {
  readonly clusters?: readonly { readonly name?: string; readonly cluster?: ClusterContent | null }[] | null;
  readonly users?: readonly { readonly name?: string; readonly user?: UserContent | null }[] | null;
}

interface ClusterContent {
  extensions?: readonly { readonly name: string; readonly extension: unknown }[] | null;
}

/** Further headers, which holdfast keeps with a user. */
export interface Impersonation {
  readonly impersonation?: Readonly<Record<string, string[]>>;
}

interface UserContent {
  'as-uid'?: string;
  'as-groups'?: string[] | null;
  'as-user-extra'?: Record<string, string[]> | null;
  token?: string;
  tokenFile?: string;
  'auth-provider'?: { name: string; config: Record<string, string>; file?: string };
  exec?: ExecPlugin;
}

/**
 * Of several entries with one name, and of several current contexts, the first one counts. Missing files are skipped. Without any, a pod
 * uses its service account.
 * @param root of the file system, for tests
 * @throws UsageError that names the file, or the available contexts
 */
export function readKubeconfig({ kubeconfig, context }: KubeconfigChoice, root = ''): KubeConfig {
  const files = kubeconfig === undefined ? defaultFiles() : [kubeconfig];
  const found = files.filter((file) => existsSync(file));
  const config =
    found.length > 0 ? merged(found.map(readFile)) : kubeconfig === undefined && serviceAccount(root);
  if (!config) {
    throw new UsageError(`no kubeconfig found: ${files.join(', ')} does not exist`, {
      hint: 'set KUBECONFIG, or name a file with --kubeconfig',
    });
  }
  if (context !== undefined) config.setCurrentContext(context);
  requireContext(config, found.join(', ') || 'service account');
  return config;
}

function defaultFiles(): readonly string[] {
  const named = (process.env.KUBECONFIG ?? '').split(delimiter).filter((file) => file !== '');
  return named.length > 0 ? named : [join(homedir(), '.kube', 'config')];
}

function merged(configs: readonly KubeConfig[]): KubeConfig {
  const all = new KubeConfig();
  for (const one of configs) {
    for (const cluster of one.clusters) if (!all.getCluster(cluster.name)) all.addCluster(cluster);
    for (const user of one.users) if (!all.getUser(user.name)) all.addUser(user);
    for (const other of one.contexts) if (!all.getContextObject(other.name)) all.addContext(other);
    if (!all.currentContext) all.setCurrentContext(one.currentContext);
  }
  return all;
}

/** undefined outside of a pod. */
function serviceAccount(root: string): KubeConfig | undefined {
  const { KUBERNETES_SERVICE_HOST: host } = process.env;
  if (!host || !existsSync(`${root}/var/run/secrets/kubernetes.io/serviceaccount/token`)) return undefined;
  const config = new KubeConfig();
  config.loadFromCluster(root);
  const name = 'in-cluster';
  config.contexts = config.contexts.map((context) => ({ ...context, name }));
  config.setCurrentContext(name);
  return config;
}

function readFile(file: string): KubeConfig {
  try {
    const config = parseKubeconfig(readUserFile(file), file);
    config.makePathsAbsolute(dirname(resolve(file)));
    return config;
  } catch (thrown) {
    throw new UsageError(`cannot read the kubeconfig ${file}: ${asError(thrown).message}`, { cause: thrown });
  }
}

/** The files that it names are not read. */
export function parseKubeconfig(text: string, file: string): KubeConfig {
  const { documents, mistakes } = parseYaml(text, true);
  if (mistakes.length > 0) throw new UsageError(`${file}:${mistakes[0] ?? ''}`);
  const content = (documents[0]?.value ?? {}) as Content;
  for (const { user } of content.users ?? []) if (user) adapt(user, file);
  const config = new KubeConfig();
  // kubectl checks only the entries that it uses.
  config.loadFromString(JSON.stringify(content), { onInvalidEntry: 'filter' });
  for (const { name = '', user } of content.users ?? [])
    Object.assign(config.getUser(name) ?? {}, user && impersonationOf(user));
  for (const { name = '', cluster } of content.clusters ?? []) {
    const forPlugin = cluster?.extensions?.find(
      (one) => one.name === 'client.authentication.k8s.io/exec',
    )?.extension;
    Object.assign(config.getCluster(name) ?? {}, { forPlugin });
  }
  return config;
}

function impersonationOf({
  'as-uid': uid,
  'as-groups': groups,
  'as-user-extra': extra,
}: UserContent): Impersonation {
  const extras = Object.entries(extra ?? {}).map(
    ([key, values]) => [`Impersonate-Extra-${encodeURIComponent(key)}`, values] as const,
  );
  return {
    impersonation: {
      ...(uid && { 'Impersonate-Uid': [uid] }),
      ...(groups && { 'Impersonate-Group': groups }),
      ...Object.fromEntries(extras),
    },
  };
}

/** Converts what client-node does not know: tokenFile, and plugins beside the kubeconfig. */
function adapt(user: UserContent, file: string): void {
  const folder = dirname(resolve(file));
  const { tokenFile, exec, 'auth-provider': provider } = user;
  // The token is needed again when it is renewed.
  if (provider) provider.file = file;
  if (tokenFile !== undefined) {
    user['auth-provider'] = { name: 'tokenFile', config: { tokenFile: resolve(folder, tokenFile) } };
    delete user.token;
  }
  // A name without a folder is looked up in PATH.
  if (exec?.command.includes('/')) exec.command = resolve(folder, exec.command);
}

function requireContext(config: KubeConfig, files: string): void {
  const names = config.contexts.map(({ name }) => name);
  const chosen = config.currentContext;
  if (!chosen) {
    throw new UsageError(`${files}: no current context`, {
      hint: `name one with --context: ${names.join(', ') || 'there is none'}`,
    });
  }
  const context = config.getContextObject(chosen);
  if (!context) throw unknownName('context', chosen, names);
  const { cluster, user } = context;
  const missing = config.getCluster(cluster)
    ? user && !config.getUser(user) && `user ${user}`
    : `cluster ${cluster}`;
  if (missing)
    throw new UsageError(
      `${files}: context ${chosen} refers to ${missing}, which does not exist or is incomplete`,
    );
}

/** @throws UsageError */
export function apiServerOf(config: KubeConfig): ApiServer {
  const { currentContext: context } = config;
  const cluster = config.getCurrentCluster();
  const server = cluster?.server ?? '';
  const url = URL.canParse(server) ? new URL(server) : undefined;
  if (!cluster || url?.protocol !== 'https:') {
    throw new UsageError(`context ${context}: the server must be an https URL, not ${server}`);
  }
  const { caData, caFile, skipTLSVerify, tlsServerName, proxyUrl } = cluster;
  return {
    context,
    namespace: config.getContextObject(context)?.namespace || 'default',
    url: server.replace(/\/+$/, ''),
    serverName: tlsServerName || undefined,
    caPem: caData ? Buffer.from(caData, 'base64').toString() : caFile && readCertificates(context, caFile),
    isInsecure: skipTLSVerify,
    proxy: proxyUrl || proxyFor(url, process.env),
  };
}

function readCertificates(context: string, file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (thrown) {
    throw new UsageError(`context ${context}: ${asError(thrown).message}`, { cause: thrown });
  }
}
