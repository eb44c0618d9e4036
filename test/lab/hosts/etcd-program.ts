// The etcd of the hosts' image, for tests that run it on loopback.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import Docker from 'dockerode';
import { testImages } from './test-images.ts';

/** @returns its path */
export async function copyEtcd(folder: string): Promise<string> {
  const container = await new Docker().createContainer({ Image: (await testImages()).host });
  try {
    execFileSync('docker', ['cp', `${container.id}:/usr/bin/etcd`, folder]);
  } finally {
    await container.remove({ v: true });
  }
  return join(folder, 'etcd');
}
