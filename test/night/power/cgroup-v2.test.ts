// Containers have the control groups of this machine, which may be of version 1. A kernel of its own shows that faults work with version 2.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { STACKED } from '../../fixtures/runs/found-topology.ts';
import { BOOT, commandsOf, makeMachine, onDisk } from './fault.ts';
import { runUntilPowerCut } from './machine.ts';

const GROUPS = '/sys/fs/cgroup';
const PREPARE = `mount -t sysfs sysfs /sys
mount -t cgroup2 cgroup2 ${GROUPS}
mkdir -p /etc/systemd/system`;

/** What systemd does with the units in which faults use up a resource. */
const PROGRAMS = {
  'systemd-run': `case $2 in --unit=holdfast-hog-*) ;; *) exit ;; esac
mkdir ${GROUPS}/hog
echo $$ > ${GROUPS}/hog/cgroup.procs
sh -c "$(printf %s "$5" | sed 's/[$][$]/$/g')" > /dev/null 2>&1 &`,
  systemctl: `case "$1 $2" in 'stop holdfast-hog-'*) echo 1 > ${GROUPS}/hog/cgroup.kill; sleep 1 ;; is-failed*) exit 1 ;; esac`,
};

/** @returns what `measure` printed before the fault, while it was in force, and after its undo */
async function measuredAround(prepare: string, injection: string, measure: string): Promise<number[]> {
  const folder = await makeMachine();
  for (const [name, script] of Object.entries(PROGRAMS))
    writeFileSync(join(folder, name), `#!/bin/sh\n${script}\n`);
  const script = `${PREPARE}
${prepare}
${measure}
{ ${injection}
} > /run/log 2>&1 || { cat /run/log; exit 1; }
${measure}
${BOOT}
${measure}`;
  return (await runUntilPowerCut(folder, onDisk(script))).split('\n').map(Number);
}

const POD = `${GROUPS}/kubepods/pod1/etcd`;
/** With a word that is no flag, it would count as a proxy. */
const START_ETCD = `mkdir -p /var/lib/etcd ${POD}
cp /bin/sleep /run/etcd
/run/etcd -- 1000 &
echo $! > ${POD}/cgroup.procs`;

test('disk-slow limits the writes of etcd in a static pod, until it is undone', async () => {
  const writes = `echo $$ > ${POD}/cgroup.procs; dd if=/dev/zero of=/var/lib/etcd/log bs=4k count=40 oflag=direct status=none`;
  const milliseconds = `from=$(date +%s%3N); sh -ec '${writes}'; echo $(($(date +%s%3N) - from))`;
  const injection = await commandsOf('disk-slow', { writesPerS: 10 }, STACKED);
  const [before, during, after] = await measuredAround(START_ETCD, injection, milliseconds);
  // 40 writes at ten a second.
  expect([before, during, after].map((ms = NaN) => ms > 2_500)).toEqual([false, true, false]);
});

test('disk-slow follows a restarted pod to its new cgroup', async () => {
  const restart = `mkdir ${POD}2; cat ${POD}/cgroup.procs > ${POD}2/cgroup.procs; sleep 3`;
  const injection = await commandsOf('disk-slow', { writesPerS: 10 }, STACKED);
  const limits = `grep -s wiops=10 ${POD}2/io.max | wc -l`;
  expect(await measuredAround(START_ETCD, `${injection}\n${restart}`, limits)).toEqual([0, 1, 0]);
});

test('disk-slow says what to do if the kernel refuses its limit', async () => {
  const injection = await commandsOf('disk-slow', { writesPerS: 1 }, STACKED);
  await expect(measuredAround(START_ETCD, injection, 'echo 0')).rejects.toThrow(
    'set writesPerS to 2 or more',
  );
});

test('memory-pressure leaves a machine little memory, until it is undone', async () => {
  const mebibytes = `awk '/^MemAvailable:/ { print int($2 / 1024) }' /proc/meminfo`;
  const injection = await commandsOf('memory-pressure', { kills: 'nobody', leftMiB: 48, hogMiB: 256 });
  const [before, during, after] = await measuredAround('', injection, mebibytes);
  expect([before, during, after].map((free = NaN) => free < 96)).toEqual([false, true, false]);
});
