// SSH hosts for tests. All connections are closed after the test.
import { afterEach } from 'vitest';
import { SshConnections } from '../../../harness/hosts/ssh/connections.ts';
import { SshHost } from '../../../harness/hosts/ssh/ssh.ts';
import type { SshTarget } from '../../../harness/hosts/ssh/target.ts';

export function sshHost(target: SshTarget, jump?: SshConnections): SshHost {
  return new SshHost({ address: '127.0.0.1', connections: new SshConnections(target, jump) });
}

/** Must be called in a suite. */
export function openedHosts(): (target: SshTarget, jump?: SshConnections) => SshHost {
  const opened: SshHost[] = [];
  afterEach(() => opened.splice(0).forEach((host) => host.close()));
  return (target, jump) => {
    const host = sshHost(target, jump);
    opened.push(host);
    return host;
  };
}
