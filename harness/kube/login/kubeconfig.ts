// Reads a kubeconfig as kubectl does: it merges several files, selects a context, and resolves paths relative to each file.
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { KubeConfig } from '@kubernetes/client-node';
import { readUserFile } from '../../config/user-file.ts';
import { parseYaml } from '../../config/yaml-documents.ts';
import { asError, UsageError } from '../../util/errors.ts';
import { proxyUrlFor } from '../../util/proxy.ts';
import { unknownNameError } from '../../util/suggest.ts';
import type { ExecPlugin } from './exec-plugin.ts';
import type { KubeconfigChoice } from './kubeconfig-choice.ts';

/** The API server as the kubeconfig describes it, without credentials. */
export interface KubeconfigServer {
  /** The name of the kubeconfig context. */
  readonly context: string;
  /** The default namespace of the context. */
  readonly namespace: string;
  /** The server's URL, without a trailing slash. It may include a path prefix. */
  readonly url: string;
  /** The name to verify in the server's certificate instead of the URL's host. */
  readonly serverName: string | undefined;
  /** The trusted CA. If it is undefined, the public certificate authorities are trusted. */
  readonly caPem: string | undefined;
  /** True if the server's certificate is not verified (insecure-skip-tls-verify). */
  readonly isInsecure: boolean;
  /** The URL of an http, https or socks5 proxy. */
  readonly proxy: string | undefined;
}

/** The fields of a kubeconfig that client-node handles differently from kubectl. */
interface RawKubeconfig {
  readonly clusters?:
    readonly { readonly name?: string; readonly cluster?: RawKubeconfigCluster | null }[] | null;
  readonly users?: readonly { readonly name?: string; readonly user?: RawKubeconfigUser | null }[] | null;
}

interface RawKubeconfigCluster {
  extensions?: readonly { readonly name: string; readonly extension: unknown }[] | null;
}

/** The impersonation headers, which holdfast adds to client-node's user object. */
export interface Impersonation {
  readonly impersonation?: Readonly<Record<string, string[]>>;
}

interface RawKubeconfigUser {
  'as-uid'?: string;
  'as-groups'?: string[] | null;
  'as-user-extra'?: Record<string, string[]> | null;
  token?: string;
  tokenFile?: string;
  'auth-provider'?: { name: string; config: Record<string, string>; file?: string };
  exec?: ExecPlugin;
}

/**
 * If several files define the same name or a current context, the first file wins. Missing files are skipped. If there is no file at all, a
 * pod uses its service account.
 * @param root a different file system root, for tests
 * @throws UsageError that names the file or lists the available contexts
 */
export function readKubeconfig({ kubeconfig, context }: KubeconfigChoice, root = ''): KubeConfig {
  const files = kubeconfig === undefined ? defaultKubeconfigPaths() : [kubeconfig];
  const found = files.filter((file) => existsSync(file));
  const config =
    found.length > 0
      ? mergeKubeconfigs(found.map(readKubeconfigFile))
      : kubeconfig === undefined && inClusterKubeconfig(root);
  if (!config) {
    throw new UsageError(`no kubeconfig found: ${files.join(', ')} does not exist`, {
      ...(context !== undefined && { unknownName: context }),
      hint: 'set KUBECONFIG, or name a file with --kubeconfig',
    });
  }
  if (context !== undefined) config.setCurrentContext(context);
  requireContext(config, found.join(', ') || 'service account');
  return config;
}

function defaultKubeconfigPaths(): readonly string[] {
  const named = (process.env.KUBECONFIG ?? '').split(delimiter).filter((file) => file !== '');
  return named.length > 0 ? named : [join(homedir(), '.kube', 'config')];
}

function mergeKubeconfigs(configs: readonly KubeConfig[]): KubeConfig {
  const all = new KubeConfig();
  for (const one of configs) {
    for (const cluster of one.clusters) if (!all.getCluster(cluster.name)) all.addCluster(cluster);
    for (const user of one.users) if (!all.getUser(user.name)) all.addUser(user);
    for (const other of one.contexts) if (!all.getContextObject(other.name)) all.addContext(other);
    if (!all.currentContext) all.setCurrentContext(one.currentContext);
  }
  return all;
}

/** Returns undefined if holdfast does not run in a pod. */
function inClusterKubeconfig(root: string): KubeConfig | undefined {
  const { KUBERNETES_SERVICE_HOST: host } = process.env;
  if (!host || !existsSync(`${root}/var/run/secrets/kubernetes.io/serviceaccount/token`)) return undefined;
  const config = new KubeConfig();
  config.loadFromCluster(root);
  const name = 'in-cluster';
  config.contexts = config.contexts.map((context) => ({ ...context, name }));
  config.setCurrentContext(name);
  return config;
}

function readKubeconfigFile(file: string): KubeConfig {
  try {
    const config = parseKubeconfig(readUserFile(file), file);
    config.makePathsAbsolute(dirname(resolve(file)));
    return config;
  } catch (thrown) {
    throw new UsageError(`cannot read the kubeconfig ${file}: ${asError(thrown).message}`, { cause: thrown });
  }
}

/** Parses the text of a kubeconfig, without reading the files that it refers to. */
export function parseKubeconfig(text: string, file: string): KubeConfig {
  const { documents, mistakes } = parseYaml(text, true);
  if (mistakes.length > 0) throw new UsageError(`${file}:${mistakes[0] ?? ''}`);
  const content = (documents[0]?.value ?? {}) as RawKubeconfig;
  for (const { user } of content.users ?? []) if (user) adaptUserForClientNode(user, file);
  const config = new KubeConfig();
  // Invalid entries are dropped and not reported, because kubectl validates only the entries that it uses.
  config.loadFromString(JSON.stringify(content), { onInvalidEntry: 'filter' });
  for (const { name = '', user } of content.users ?? [])
    Object.assign(config.getUser(name) ?? {}, user && impersonationHeaders(user));
  for (const { name = '', cluster } of content.clusters ?? []) {
    const forPlugin = cluster?.extensions?.find(
      (one) => one.name === 'client.authentication.k8s.io/exec',
    )?.extension;
    Object.assign(config.getCluster(name) ?? {}, { forPlugin });
  }
  return config;
}

function impersonationHeaders({
  'as-uid': uid,
  'as-groups': groups,
  'as-user-extra': extra,
}: RawKubeconfigUser): Impersonation {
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

/** Rewrites the fields that client-node does not support: `tokenFile`, and plugin paths that are relative to the kubeconfig. */
function adaptUserForClientNode(user: RawKubeconfigUser, file: string): void {
  const folder = dirname(resolve(file));
  const { tokenFile, exec, 'auth-provider': provider } = user;
  // The file's path is recorded so that a renewed token can be written back to it.
  if (provider) provider.file = file;
  if (tokenFile !== undefined) {
    user['auth-provider'] = { name: 'tokenFile', config: { tokenFile: resolve(folder, tokenFile) } };
    delete user.token;
  }
  // A command without a slash is left unchanged, because it is looked up in PATH.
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
  if (!context) throw unknownNameError('context', chosen, names);
  const { cluster, user } = context;
  const missing = config.getCluster(cluster)
    ? user && !config.getUser(user) && `user ${user}`
    : `cluster ${cluster}`;
  if (missing)
    throw new UsageError(
      `${files}: context ${chosen} refers to ${missing}, which does not exist or is incomplete`,
    );
}

/** @throws UsageError if the server is not an https URL, or if the CA file cannot be read */
export function serverOfCurrentContext(config: KubeConfig): KubeconfigServer {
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
    caPem: caData ? Buffer.from(caData, 'base64').toString() : caFile && readCaFile(context, caFile),
    isInsecure: skipTLSVerify,
    proxy: proxyUrl || proxyUrlFor(url, process.env),
  };
}

function readCaFile(context: string, file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (thrown) {
    throw new UsageError(`context ${context}: ${asError(thrown).message}`, { cause: thrown });
  }
}
