// SSH settings that OpenSSH rejects end a command before anything is contacted.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { startHoldfast } from '../../support/holdfast-command.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-ssh-'));
afterAll(() => rmSync(folder, { recursive: true }));

test.each([
  ['an ssh_config', 'hosts', ''],
  [
    'an inventory that names one',
    'prod.yaml',
    'ssh: { config: ./hosts }\nhosts: [{ name: cp-a }, { name: cp-b }]\n',
  ],
])(
  "attach prints OpenSSH's words about %s and exits with 3",
  { timeout: 60_000 },
  async (_what, file, inventory) => {
    writeFileSync(join(folder, 'hosts'), 'Host cp-a\n  HostNam 127.0.0.1\n');
    if (inventory !== '') writeFileSync(join(folder, file), inventory);
    const { exitCode, stderr } = await startHoldfast(folder, 'attach', join(folder, file)).ended;
    expect(stderr).toContain(`${folder}/hosts: line 2: Bad configuration option: hostnam`);
    expect(stderr.match(/Bad configuration option/g)).toHaveLength(1);
    expect(exitCode).toBe(3);
  },
);
