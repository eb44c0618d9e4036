// What reaches the hosts, and in which order. test/lab/hosts runs the same scripts on real ones.
import { expect, test } from 'vitest';
import { fakeLab } from '../../../test/support/hosts/fake-lab.ts';
import { loadTopology } from '../../config/read-topology.ts';
import { defineHostFault } from './on-host.ts';
import { undoScriptPath } from './undo-script.ts';

const { topology } = loadTopology();
const ID = 'trial-1';
const fault = defineHostFault({
  name: 'trial',
  summary: 'Leaves a file.',
  parameters: {},
  effect: () => ({}),
  evidence: () => Promise.resolve([]),
  scripts: ({ targets }) => targets.map((host) => ({ host, inject: 'touch /broken', undo: 'rm /broken' })),
});

function onTwoHosts() {
  const lab = fakeLab(topology);
  const hosts = lab.hosts.slice(0, 2).map((host) => host.when('sh', {}));
  const targets = hosts.map(({ name }) => name);
  return { hosts, call: { testbed: lab, topology, id: ID, targets, params: {}, limitMs: 25_000 } };
}

test("each host has the undo, and a timer with the fault's limit, before the fault", async () => {
  const { hosts, call } = onTwoHosts();
  await fault.inject(call);
  for (const { files, commands } of hosts) {
    expect(String(files.get(undoScriptPath(ID))?.content)).toContain('rm /broken');
    expect(commands.map(({ argv, stdin }) => `${argv.join(' ')}${stdin}`)).toEqual([
      expect.stringContaining('--on-active=25.0 '),
      expect.stringContaining('touch /broken'),
    ]);
  }
});

test('no host gets the fault if one cannot start its timer', async () => {
  const { hosts, call } = onTwoHosts();
  hosts[1]?.when('sh -eu -s', { exitCode: 1, stderr: 'no systemd' });
  await expect(fault.inject(call)).rejects.toThrow('no systemd');
  expect(JSON.stringify(hosts.map(({ commands }) => commands))).not.toContain('touch /broken');
});

test('healing runs the undo on every host, also if it fails on one', async () => {
  const { hosts, call } = onTwoHosts();
  hosts[0]?.when('sh -c', { exitCode: 1 });
  await expect(fault.heal(call)).rejects.toThrow(`cannot undo ${ID} on ${hosts[0]?.name}`);
  for (const { commands } of hosts)
    expect(commands.map(({ argv }) => argv.at(-1))).toEqual([
      expect.stringContaining(`sh ${undoScriptPath(ID)}`),
    ]);
});
