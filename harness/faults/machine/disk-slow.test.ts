// The witness of disk-slow that times its own writes, with a stand-in for dd.
import { expect, test } from 'vitest';
import { TOPOLOGY } from '../../../test/fixtures/runs/good-run-plan.ts';
import { fakeLab } from '../../../test/support/hosts/fake-lab.ts';
import { workbench } from '../../../test/support/hosts/stubbed-programs.ts';
import type { Evidence } from '../../record/events.ts';
import { diskSlow } from './disk-slow.ts';

const MEMBER = '10-10-103-96.node';

/** Returns the script that the witness sends, and its evidence if the host prints `stdout`. */
async function witness(stdout: string): Promise<{ script: string; evidence?: Evidence }> {
  const testbed = fakeLab(TOPOLOGY);
  const host = testbed.host(MEMBER).when('', { stdout });
  const call = { testbed, topology: TOPOLOGY, targets: [MEMBER], id: 'fault-1', limitMs: 60_000 };
  const [evidence] = await diskSlow.evidence({ ...call, params: { writesPerS: 1 } });
  return { script: host.commands[0]?.argv[2] ?? '', evidence };
}

test.each([
  { writes: 'are fast', dd: '', holds: false, detail: 'one write takes', isDone: true },
  { writes: 'are slow', dd: 'sleep 2', holds: true, detail: 'one write takes', isDone: true },
  {
    writes: 'wait in a long queue',
    dd: 'sleep 10',
    holds: true,
    detail: '4 writes take more than 4 s',
    isDone: false,
  },
])('the writes $writes', { timeout: 30_000 }, async ({ dd, holds, detail, isDone }) => {
  const { program, shell } = workbench();
  program('dd', dd);
  program('rm', '');
  const { script } = await witness('');
  // The test must not join a cgroup. A host runs the script without -e.
  const { stdout, asked } = shell(`set +e\n${script.replace(/^echo \$\$ > .*$/m, '')}`);
  expect(asked.some((line) => line.startsWith('rm '))).toBe(isDone);
  const { evidence } = await witness(stdout);
  expect(evidence?.holds).toBe(holds);
  expect(evidence?.detail).toContain(detail);
});

test('a host that prints nothing proves nothing', async () => {
  expect((await witness('')).evidence?.holds).toBe(false);
});
