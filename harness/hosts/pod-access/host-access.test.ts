import { expect, test } from 'vitest';
import type { SshSettings } from '../../domain/description.ts';
import { requireNoPodAccessConflict } from './host-access.ts';

interface Attached {
  readonly name: string;
  readonly hosts: readonly { readonly name: string; readonly address: string; readonly ssh: SshSettings }[];
}

function attached(name: string, hosts: readonly string[], fromPod = true): Attached {
  const sshTo = (host: string): SshSettings => ({
    user: 'root',
    ...(fromPod && { knownHosts: `/access/${name}/${host}.known_hosts`, fromPod }),
  });
  return {
    name,
    hosts: hosts.map((host) => ({ name: host, address: `address of ${host}`, ssh: sshTo(host) })),
  };
}

test('no host that was attached through pods is forgotten, or taken from another cluster', () => {
  const prod = attached('prod', ['cp-a', 'cp-b']);
  const attempt = (next: Attached) => (): void =>
    requireNoPodAccessConflict([attached('test', ['t-a']), prod], next);
  attempt(prod)();
  attempt(attached('prod', ['cp-a', 'cp-b', 'cp-c']))();
  attempt(attached('other', ['cp-b'], false))();
  expect(attempt(attached('prod', ['cp-a']))).toThrow('cp-b: already attached through pods, as prod');
  expect(attempt(attached('prod', ['cp-a', 'cp-b'], false))).toThrow('cp-a, cp-b: already attached');
  expect(attempt(attached('other', ['cp-b']))).toThrow('cp-b: already attached through pods, as prod');
});
