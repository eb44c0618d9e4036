// Decides what the gateway does with a request from a lab. Only a file of the machine's own package sources is fetched.
import { type StandInPackage, packageFileName, standInPackagesOf } from './package-stand-ins.ts';

export type Route =
  | { readonly kind: 'relay'; readonly url: string }
  | { readonly kind: 'image'; readonly name: string }
  /** A file that the control machine has. */
  | { readonly kind: 'file'; readonly path: string; readonly standIn?: string }
  | { readonly kind: 'text'; readonly text: string; readonly standIn?: string }
  | {
      readonly kind: 'release';
      readonly packages: readonly StandInPackage[];
      readonly suite: string | undefined;
    }
  | { readonly kind: 'index'; readonly packages: readonly StandInPackage[] }
  | { readonly kind: 'package'; readonly package: StandInPackage }
  /** apt also asks for files that a repository need not have. */
  | { readonly kind: 'absent' }
  | { readonly kind: 'refused' };

export interface GatewaySettings {
  /** The addresses of apt's sources, such as "http://example.org/debian". */
  readonly sources: readonly string[];
  readonly kubernetesVersion: string;
}

export const GATEWAY_FOLDER = '/usr/local/lib/holdfast';
/** The wrapper of ctr asks this name for images. */
const IMAGE_HOST = 'images.holdfast';
const POD_NETWORK_PATTERN = /calico|tigera|flannel|weave|cilium|kube-router|canal/i;
const EMPTY_MANIFEST = 'apiVersion: v1\nkind: Namespace\nmetadata:\n  name: kube-system\n';

export function routeOf(address: string, settings: GatewaySettings): Route {
  if (!URL.canParse(address)) return { kind: 'refused' };
  const url = new URL(address);
  if (url.hostname === IMAGE_HOST) return { kind: 'image', name: url.pathname.slice(1) };
  return (
    packageSourceRoute(url, settings) ??
    downloadRoute(url, settings) ??
    standInRepositoryRoute(url) ?? { kind: 'refused' }
  );
}

/** Any mirror of Debian leads to the source with the same last folder. A path of other characters or with a query is never relayed. */
function packageSourceRoute({ pathname, search }: URL, { sources }: GatewaySettings): Route | undefined {
  const [, folder, file] = /^\/([\w-]+)\/((?:dists|pool)\/(?:[\w.+~/-]|%2b|%7e|%3a)+)$/i.exec(pathname) ?? [];
  const source = sources.find((one) => one.endsWith(`/${folder}`));
  return source !== undefined && search === '' ? { kind: 'relay', url: `${source}/${file}` } : undefined;
}

function downloadRoute(
  { hostname, pathname, href }: URL,
  { kubernetesVersion }: GatewaySettings,
): Route | undefined {
  if (/(^|\.)dl\.k8s\.io$/.test(hostname) || pathname.startsWith('/kubernetes-release/')) {
    if (/\/(stable|latest)[\d.-]*\.txt$/.test(pathname)) return { kind: 'text', text: kubernetesVersion };
    const program = /\/bin\/linux\/\w+\/(kubectl|kubeadm|kubelet)$/.exec(pathname)?.[1];
    const standIn = `the lab's own program for ${href}`;
    return program === undefined ? undefined : { kind: 'file', path: `/usr/bin/${program}`, standIn };
  }
  if (!POD_NETWORK_PATTERN.test(href) || !/\.ya?ml$|\/k8s\/net$/.test(pathname)) return undefined;
  // Each manifest needs a name of its own, because `kubectl create` fails for an object that exists.
  const text = EMPTY_MANIFEST.replace(
    'kube-system',
    `stand-in-${pathname.replace(/.*\/|\.ya?ml$/g, '').replaceAll(/[^a-z\d]/g, '')}`,
  );
  return { kind: 'text', text, standIn: `an empty manifest for ${href}` };
}

function standInRepositoryRoute({ hostname, pathname }: URL): Route | undefined {
  const path = pathname.replaceAll(/%3a/gi, ':');
  const name = path.replace(/.*\//, '');
  const packages = standInPackagesOf(`${hostname}${path.slice(0, -name.length)}`);
  if (!packages) return undefined;
  if (name === 'InRelease') return { kind: 'release', packages, suite: /\/dists\/([^/]+)\//.exec(path)?.[1] };
  if (name === 'Packages') return { kind: 'index', packages };
  if (/^(Packages|Sources|Translation|Contents|Release(\.gpg)?$)/.test(name)) return { kind: 'absent' };
  if (/^gpg$|\.(key|asc|gpg)$/.test(name))
    return { kind: 'file', path: `${GATEWAY_FOLDER}/apt-key.${name.endsWith('.gpg') ? 'gpg' : 'asc'}` };
  const found = packages.find((one) => packageFileName(one) === name);
  return found && { kind: 'package', package: found };
}
