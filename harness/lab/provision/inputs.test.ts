import { randomUUID } from 'node:crypto';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { loadTopology } from '../../config/read-topology.ts';
import { digestsOfPassed, isBuiltFrom, recordPassed } from './inputs.ts';

const LAB = `hosts: [{ name: a, address: 10.1.0.11 }]
provision: [{ run: 'true', with: [TOKEN, password] }]
`;
const root = join(tmpdir(), `holdfast-inputs-${randomUUID()}`);
const write = (name: string, text: string): void => writeFileSync(join(root, 'repository', name), text);

function load() {
  const { topology } = loadTopology(join(root, 'repository/lab.yaml'), 'lab');
  if (!topology.provision) throw new Error('no provision');
  return { topology, plan: topology.provision };
}

beforeEach(() => {
  mkdirSync(join(root, 'repository'), { recursive: true });
  vi.stubEnv('HOLDFAST_STATE_DIR', join(root, 'state')).stubEnv('TOKEN', 'one');
  write('lab.yaml', LAB);
  write('password', 'one');
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(root, { recursive: true });
});

test.each([
  ['a file', () => write('password', 'two')],
  ['a variable', () => vi.stubEnv('TOKEN', 'two')],
])(
  'another value of %s under with needs another lab, but changes nothing that a journal has',
  async (_, change) => {
    const { topology, plan } = load();
    const passed = digestsOfPassed(plan);
    await recordPassed('lab', passed);
    expect(isBuiltFrom({ runId: 'lab', topology }, plan)).toBe(true);
    change();
    expect(load().topology).toEqual(topology);
    expect(digestsOfPassed(plan)).not.toEqual(passed);
    expect(isBuiltFrom({ runId: 'lab', topology }, load().plan)).toBe(false);
  },
);

test('lint finds a lab without its variables, but no lab that lacks their record', async () => {
  const { topology, plan } = load();
  await recordPassed('lab', digestsOfPassed(plan));
  vi.stubEnv('TOKEN', undefined);
  expect(['lab', 'other'].map((runId) => isBuiltFrom({ runId, topology }, plan))).toEqual([true, false]);
});
