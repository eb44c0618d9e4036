// The limit on disk writes, on copies of the files of both versions of control groups.
import { mkdirSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { workbench } from '../../../test/support/hosts/stubbed-programs.ts';
import { throttleDiskScript, unthrottleDiskScript } from './disk-limit.ts';

const POD = 'kubepods.slice/pod1/etcd';
const PID = 7;
const DEVICE = '8:0';

test.each([
  {
    version: 2,
    membership: `0::/${POD}`,
    group: POD,
    file: 'io.max',
    before: `${DEVICE} rbps=max wbps=max riops=max wiops=500\n`,
    limited: `${DEVICE} wiops=10\n`,
    after: `${DEVICE} wiops=500\n`,
  },
  {
    version: 1,
    membership: `5:memory:/other\n4:blkio:/${POD}`,
    group: `blkio/${POD}`,
    file: 'blkio.throttle.write_iops_device',
    before: '',
    limited: `${DEVICE} 10\n`,
    after: `${DEVICE} 0\n`,
  },
])('a static pod is limited in its own group, with version $version', (groups) => {
  const { folder, program, shell } = workbench();
  program('systemd-run', '');
  program('systemctl', '');
  const [root, proc, undo] = ['cgroup', 'proc', 'undo'].map((name) => join(folder, name)) as [
    string,
    string,
    string,
  ];
  const group = join(root, groups.group);
  for (const path of [group, join(proc, String(PID)), undo]) mkdirSync(path, { recursive: true });
  const parents = [root, join(root, 'kubepods.slice'), join(root, 'kubepods.slice/pod1')];
  if (groups.version === 2) {
    writeFileSync(join(root, 'cgroup.controllers'), 'cpu io memory\n');
    for (const parent of parents) writeFileSync(join(parent, 'cgroup.subtree_control'), 'cpu memory\n');
  }
  writeFileSync(join(proc, String(PID), 'cgroup'), `${groups.membership}\n`);
  writeFileSync(join(group, groups.file), groups.before);
  const here = (script: string): string =>
    script
      .replaceAll('/sys/fs/cgroup', root)
      .replaceAll('/proc/', `${proc}/`)
      .replaceAll('/var/lib/holdfast/undo', undo);
  const read = (): string => readFileSync(join(group, groups.file), 'utf8');

  const limit = { id: 'fault-1', pids: `echo ${PID}`, device: DEVICE, writesPerS: 10 };
  expect(shell(here(throttleDiskScript(limit))).status).toBe(0);
  expect(read()).toBe(groups.limited);
  // A further round of the loop must not write the limit again, which would let a burst of writes through.
  utimesSync(join(group, groups.file), 0, 0);
  expect(shell(`sh ${undo}/fault-1.limit`).status).toBe(0);
  expect(statSync(join(group, groups.file)).mtimeMs).toBe(0);
  // Twice, because an undo may be repeated.
  for (let round = 0; round < 2; round += 1) {
    expect(shell(here(unthrottleDiskScript('fault-1'))).status).toBe(0);
    expect(read()).toBe(groups.after);
  }
});
