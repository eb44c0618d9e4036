// Reads the hostnames and apiserver certificates that identify hosts in leases and TLS handshakes.
import { X509Certificate } from 'node:crypto';
import type { Description } from '../../domain/description.ts';
import type { Host } from '../../hosts/host.ts';

/** Maps each hostname (`uname -n`) to the host's name in the topology. Unreachable hosts are left out. */
export async function readHostnames(hosts: readonly Host[]): Promise<Readonly<Record<string, string>>> {
  const entries = hosts.map(async (host) => {
    try {
      const { stdout } = await host.run(['uname', '-n'], { timeoutMs: 5_000 });
      return [[stdout.trim(), host.name] as const];
    } catch {
      return [];
    }
  });
  return Object.fromEntries((await Promise.all(entries)).flat());
}

/**
 * Maps the fingerprint of each apiserver's certificate to its host. Returns undefined unless every host has a readable certificate of its own.
 * @param defaultPath the certificate's path on hosts for which the topology has none
 */
export async function readApiserverFingerprints(
  masters: readonly Host[],
  { hosts: plans }: Description,
  defaultPath: string,
): Promise<Readonly<Record<string, string>> | undefined> {
  const entries = masters.map(async (host) => {
    const path = plans.find(({ name }) => name === host.name)?.apiserverCertificate;
    const text = await host.download(path ?? defaultPath).catch(() => undefined);
    if (!text) return [];
    const certificate = new X509Certificate(text);
    return [[certificate.fingerprint256.replaceAll(':', '').toLowerCase(), host.name] as const];
  });
  const hosts = new Map((await Promise.all(entries)).flat());
  return hosts.size === masters.length ? Object.fromEntries(hosts) : undefined;
}
