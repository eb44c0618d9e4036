// Recognizing the known errors in the outputs shown in the design document.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { NO_MANIFESTS } from '../../../../test/support/no-manifests.ts';
import { loadTopology } from '../../../config/read-topology.ts';
import { planV145Install, repairsForOutput, parseJoinToken } from './plan.ts';
import { INSTALL_STEPS } from './rows.ts';

const plan = planV145Install({ topology: loadTopology('reference').topology, manifests: NO_MANIFESTS });

function outputOf(name: string): string {
  return readFileSync(new URL(`../../../../test/fixtures/seed/outputs/${name}.txt`, import.meta.url), 'utf8');
}

function idsFor(during: string, output: string): readonly string[] {
  return repairsForOutput(plan, during, output).map(({ row }) => row.id);
}

test('each error is recognized in the document’s output', () => {
  expect(idsFor('init', outputOf('kubeadm-init-not-empty'))).toEqual([
    'repair-kubernetes-not-empty',
    'repair-etcd-not-empty',
  ]);
  expect(idsFor('init', outputOf('kubeadm-init-port-in-use'))).toEqual(['repair-port-in-use']);
  expect(idsFor('join', outputOf('kubeadm-join-no-route'))).toEqual(['repair-no-route']);
});

test('a single line is enough, because output is read line by line', () => {
  const lines = outputOf('kubeadm-join-no-route').split('\n');
  expect(lines.filter((line) => idsFor('join', line).length > 0)).toHaveLength(2);
});

test('successful output and errors of other commands are ignored', () => {
  expect(idsFor('init', outputOf('kubeadm-init'))).toEqual([]);
  expect(idsFor('join', outputOf('kubeadm-init-not-empty'))).toEqual([]);
  expect(idsFor('init', 'Port 2380 is in use')).toEqual([]);
});

test('every error has a repair, and every repair an error', () => {
  const ids = INSTALL_STEPS.map(({ id }) => id);
  for (const { fate, error } of INSTALL_STEPS) {
    expect(error !== undefined).toBe(fate === 'repair');
    if (error) expect(ids).toContain(error.during);
  }
});

test('the token is read from the printed join command', () => {
  expect(parseJoinToken(outputOf('kubeadm-init'))).toBe('6c7750.6c759069627a3c78');
  expect(parseJoinToken(outputOf('kubeadm-init-not-empty'))).toBeUndefined();
});
