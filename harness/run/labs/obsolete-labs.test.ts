// Which labs a new lab may remove.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, test, vi } from 'vitest';
import { loadTopology } from '../../config/read-topology.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import type { Provider } from '../../hosts/provider.ts';
import { stateDirectory } from '../../hosts/state-directory.ts';
import * as leases from '../testbeds/leases.ts';
import { makeRoomForLab } from './obsolete-labs.ts';

const BUILT_IN = loadTopology().topology;
const OWN = { ...BUILT_IN, userFiles: { folder: '/repo', hosts: {}, kubeadm: [] } };
const EDITED = { ...OWN, interface: 'ens5' };

interface Case {
  readonly old: DescribedTopology;
  readonly wanted: DescribedTopology;
  readonly provider?: string;
  readonly isOff?: true;
  readonly isFromUp?: true;
  readonly isBusy?: true;
}

beforeEach(() => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-obsolete-'));
  vi.stubEnv('HOLDFAST_STATE_DIR', folder);
  return () => {
    vi.restoreAllMocks();
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  };
});

test.each<[string, 'removed' | 'kept' | 'refused', Case]>([
  ['from before an edit', 'refused', { old: OWN, wanted: EDITED }],
  ['with your files that has stopped', 'removed', { old: OWN, wanted: EDITED, isOff: true }],
  [
    'of holdfast up that has stopped',
    'removed',
    { old: BUILT_IN, wanted: BUILT_IN, isOff: true, isFromUp: true },
  ],
  ['that has stopped, but is not ours', 'kept', { old: BUILT_IN, wanted: BUILT_IN, isOff: true }],
  ['whose addresses can shift', 'kept', { old: BUILT_IN, wanted: BUILT_IN, isFromUp: true }],
  ['in another network', 'kept', { old: OWN, wanted: { ...OWN, network: '10.99.0.0/16' }, isFromUp: true }],
  ['of another topology', 'kept', { old: { ...OWN, name: 'other' }, wanted: OWN, isOff: true }],
  [
    'of another folder',
    'kept',
    { old: { ...OWN, userFiles: { ...OWN.userFiles, folder: '/x' } }, wanted: OWN, isOff: true },
  ],
  ['that a command uses', 'kept', { old: OWN, wanted: OWN, isOff: true, isBusy: true }],
  ['of virtual machines', 'kept', { old: OWN, wanted: OWN, isOff: true, provider: 'vagrant' }],
])('a lab %s: %s', async (_, outcome, { old, wanted, provider: name = 'containers', ...is }) => {
  if (is.isFromUp) {
    mkdirSync(join(stateDirectory(), 'access/old'), { recursive: true });
    writeFileSync(join(stateDirectory(), 'access/old/kubeconfig'), '');
  }
  if (is.isBusy) vi.spyOn(leases, 'isTestbedBusy').mockResolvedValue(true);
  const power = { state: () => Promise.resolve(is.isOff ? 'off' : 'on') };
  const destroy = vi.fn();
  const provider = {
    name,
    list: () => Promise.resolve([{ provider: name, runId: 'old', instance: 0, topology: old }]),
    attach: () => Promise.resolve({ power: () => power }),
    destroy,
  } as unknown as Provider;
  const note = vi.fn();
  const made = makeRoomForLab(provider, wanted, {
    note,
    signal: new AbortController().signal,
    command: 'holdfast up',
  });
  if (outcome === 'refused')
    await expect(made).rejects.toHaveProperty(
      'hint',
      expect.stringMatching(/: holdfast down --cluster old && holdfast up$/),
    );
  else await made;
  expect(destroy.mock.calls).toEqual(outcome === 'removed' ? [['old', note]] : []);
  expect(note).toHaveBeenCalledTimes(outcome === 'removed' ? 1 : 0);
});
