import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { keepProgramsScript } from './replace-member.ts';

/** Runs the script on a host without etcd's programs, whose member's container has these. */
function keptOf(inContainer: readonly string[]) {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-etcd-'));
  const [tools = '', programs = '', kept = ''] = ['tools', 'root/usr/local/bin', 'kept'].map((name) =>
    join(folder.path, name),
  );
  for (const path of [tools, programs]) mkdirSync(path, { recursive: true });
  for (const name of ['mkdir', 'cp', 'sync']) symlinkSync(`/bin/${name}`, join(tools, name));
  for (const name of inContainer) writeFileSync(join(programs, name), '#!/bin/sh\n', { mode: 0o755 });
  const script = keepProgramsScript(kept, '1').replaceAll('/proc/1', folder.path);
  const { status, stderr } = spawnSync('/bin/sh', ['-ec', script], {
    env: { PATH: tools },
    encoding: 'utf8',
  });
  return { status, stderr, kept: readdirSync(kept) };
}

test('a host without etcd and etcdctl gets those of the container', () => {
  expect(keptOf(['etcd', 'etcdctl'])).toMatchObject({ status: 0, kept: ['etcd', 'etcdctl'] });
});

test('the fault does not begin without a program that its undo needs', () => {
  expect(keptOf(['etcd'])).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('no etcdctl') as string,
  });
});
