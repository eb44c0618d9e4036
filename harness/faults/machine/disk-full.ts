// This fault fills a disk. Every write that needs a new block fails, and programs that cannot handle the error exit.
import type { Host } from '../../hosts/host.ts';
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, firstUnavailableReason, impairedEffect, checkEachTarget } from '../fault.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { independentSteps } from '../undo/undo-script.ts';
import { IN_CONTAINER, restartFailedUnitsScript } from './resources.ts';

const FILLED_MOUNT_POINT = '/var';
/** The major device number of loop devices in Linux. */
const LOOP_DEVICE_MAJOR = '7';
/** The filler is in /var/lib/holdfast. That folder already exists, because the undo script is written below it before the injection. */
const fillerFile = (id: string): string => `${FILLED_MOUNT_POINT}/lib/holdfast/filler-${id}`;

export const diskFull = defineHostFault({
  name: 'disk-full',
  summary: 'Fills the /var file system completely, including the blocks reserved for root.',
  effect: ({ targets }) => impairedEffect(targets, '/var is full'),
  unavailable: firstUnavailableReason(({ testbed }, target) => whyDiskMustNotBeFilled(testbed.host(target))),
  scripts: ({ targets, id }) =>
    targets.map((host) => ({
      host,
      // fallocate reserves blocks without writing them. Whenever an allocation no longer fits, the script halves the size.
      inject: `step=$(( $(stat -f -c '%f * %S' ${FILLED_MOUNT_POINT}) ))
offset=0
while [ $step -ge 4096 ]; do
  if fallocate -o $offset -l $step ${fillerFile(id)} 2> /dev/null; then offset=$(( offset + step )); else step=$(( step / 2 )); fi
done`,
      undo: independentSteps(`rm -f ${fillerFile(id)}`, restartFailedUnitsScript(id)),
    })),
  evidence: checkEachTarget(checkNoFreeSpace, checkWriteFails),
});

/** Returns a refusal if /var is on a file system that other hosts share, because those hosts would run out of space too. */
async function whyDiskMustNotBeFilled(host: Host): Promise<string | undefined> {
  const script = `${IN_CONTAINER} && awk '$5 == "${FILLED_MOUNT_POINT}" { device = $3 } END { print device }' /proc/self/mountinfo || echo own`;
  const { stdout } = await host.run(['sh', '-c', script], { timeoutMs: 10_000 });
  const device = stdout.trim();
  if (device === 'own' || device.startsWith(`${LOOP_DEVICE_MAJOR}:`)) return undefined;
  return `${FILLED_MOUNT_POINT} of ${host.name} is on the machine's own disk, which would be full for all other hosts too`;
}

async function checkNoFreeSpace({ testbed }: FaultCall, target: string): Promise<Evidence> {
  const argv = ['df', '-k', '--output=size,avail', FILLED_MOUNT_POINT];
  const { stdout } = await testbed.host(target).run(argv, { timeoutMs: 10_000 });
  const [sizeKiB = NaN, freeKiB = NaN] = (stdout.trim().split('\n')[1] ?? '').trim().split(/\s+/).map(Number);
  return {
    witness: `df on ${target}`,
    holds: freeKiB <= 64,
    detail: `${freeKiB} of ${sizeKiB} KiB are free on ${FILLED_MOUNT_POINT}`,
  };
}

async function checkWriteFails({ testbed, id }: FaultCall, target: string): Promise<Evidence> {
  const file = `${FILLED_MOUNT_POINT}/tmp/holdfast-${id}`;
  const script = `dd if=/dev/zero of=${file} bs=64k count=16 conv=fsync; code=$?; rm -f ${file}; exit $code`;
  const { exitCode, stderr } = await testbed.host(target).run(['sh', '-c', script], {
    acceptExitCodes: [0, 1],
    timeoutMs: 20_000,
  });
  return {
    witness: `a write on ${target}`,
    holds: exitCode !== 0 && stderr.includes('No space left'),
    detail: exitCode === 0 ? 'succeeded' : (stderr.split('\n')[0] ?? ''),
  };
}
