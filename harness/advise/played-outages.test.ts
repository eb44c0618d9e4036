// Previews of scenarios with several faults, on three control-plane nodes with an etcd member each.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { loadTopology } from '../config/read-topology.ts';
import { requireScenariosCanRun } from '../run/possible-scenarios.ts';
import { summarizeScenarioPreview } from '../run/preview-text.ts';
import { previewScenario } from '../run/scenario-preview.ts';
import { assumedRolesFromTopology } from '../scenario/assumed-roles.ts';
import { designOf, predictWorstApiOutage } from './predict.ts';

const folder = mkdtempSync(join(tmpdir(), 'played-'));
afterAll(() => rmSync(folder, { recursive: true }));

function written(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

const hosts = ['a', 'b', 'c', 'w'].map((name, index) => ({
  name,
  address: `10.10.102.${91 + index}`,
  roles: name === 'w' ? ['node'] : ['master', 'etcd'],
}));
const { topology } = loadTopology(written('site.yaml', JSON.stringify({ hosts })));
const design = designOf(topology);
const COMMON = { policy: {}, who: assumedRolesFromTopology(topology), seed: 1 };
const LAB = { ...COMMON, clusterRecord: { provider: 'containers', topology }, instances: design.instances };
const ATTACHED = { ...COMMON, clusterRecord: { provider: 'inventory', topology } };

const on = (fault: string, target: string, params = {}): object => ({ fault, target, params });
const off = (target: string): object => on('power-off', target);
const stop = (process: string, target: string): object => on('stop-process', target, { process });
const inTurn = (...faults: object[]): string =>
  written(
    'test.scenario.yaml',
    JSON.stringify({
      hypothesis: 'It holds.',
      losesQuorum: true,
      faults: faults.map((one) => ({ for: '2m', ...one })),
    }),
  );
const atOnce = (first: object, ...others: object[]): string =>
  inTurn({ ...first, meanwhile: others.map((one) => ({ after: '30s', ...one })) });
const worst = async (file: string): Promise<string | undefined> =>
  (await predictWorstApiOutage(design, [file]))?.outage;
const CRASH = stop('kube-apiserver', 'vip-holder');

test.each([
  ['a', 'b'],
  ['vip-holder', 'vip-holder'],
  ['etcd-leader', 'etcd-leader'],
  ['etcd-leader', 'a'],
  ['random', 'random'],
])('the loss of %s and %s costs the quorum only if they overlap', async (first, second) => {
  expect(await worst(atOnce(off(first), off(second)))).toBe('until healed');
  expect(await worst(inTurn(off(first), off(second)))).toBe('4.00 s');
});

test('a member that was just switched on does not count for the quorum yet', async () => {
  expect(await worst(atOnce(off('w'), { ...off('b'), for: '10s' }, { ...off('c'), after: '40s' }))).toBe(
    'may fail',
  );
});

test('two failovers add up if the second begins during the first', async () => {
  const after = async (time: string): Promise<number> =>
    parseFloat((await worst(atOnce(CRASH, { ...CRASH, after: time }))) ?? '');
  expect((await after('6s')) - (await after('30s'))).toBeCloseTo(6, 0);
});

test.each([
  [off('vip-holder'), CRASH, /on a; stop-process .* on b$/],
  [off('vip-holder'), off('standby'), /on a; power-off on c$/],
  [off('scheduler-leader'), off('scheduler-leader'), /on a; power-off on b$/],
  [off('vip-holder'), { ...CRASH, after: '1s' }, /on b, may be refused: .*found none$/],
  [on('isolate-host', 'vip-holder'), CRASH, /exactly one VIP holder, found [ab], [ab]$/],
  [on('delay', 'b'), on('isolate-host', 'b'), /REFUSED: delay already uses the queueing discipline of b$/],
  [on('delay', 'b'), on('isolate-host', 'b', { direction: 'in' }), /\) on b$/],
  [on('delay', 'b'), on('isolate-host', 'c'), /\) on c$/],
  [off('b'), on('delay', 'b'), /REFUSED: another fault keeps b off or frozen$/],
  [off('b'), on('cut-link', 'a', { to: 'b' }), /REFUSED: another fault keeps b off or frozen$/],
  [stop('kubelet', 'w'), stop('kubelet', 'w'), /REFUSED: stop-process already keeps kubelet down on w$/],
])('%j, and meanwhile %j', async (first, second, summary) => {
  expect(summarizeScenarioPreview(await previewScenario(atOnce(first, second), LAB))).toMatch(summary);
  expect(summarizeScenarioPreview(await previewScenario(inTurn(first, first), LAB))).not.toMatch(
    /refused|exactly/i,
  );
});

test('the VIP returns between two faults only with preemption', async () => {
  const file = inTurn(off('vip-holder'), CRASH);
  const instances = design.instances.map((one) => ({ ...one, preempt: false }));
  expect(summarizeScenarioPreview(await previewScenario(file, LAB))).toMatch(/on a; .* on a$/);
  expect(summarizeScenarioPreview(await previewScenario(file, { ...LAB, instances }))).toMatch(
    /on a; .* on b$/,
  );
});

test('a run asks for the flags of later faults before the first fault', async () => {
  const start = (name: string): Promise<void> => requireScenariosCanRun([name], ATTACHED);
  await expect(start(atOnce(CRASH, CRASH))).rejects.toThrow('--allow-hosts 2');
  await expect(start('every-master-takes-over')).rejects.toThrow('--allow-hosts 2');
  await expect(start(atOnce(CRASH, CRASH, stop('kubelet', 'w')))).rejects.toThrow('--allow-hosts 3');
  const leader = stop('etcd', 'etcd-leader');
  await expect(start(atOnce(leader, leader))).rejects.toThrow('--allow-quorum-loss');
  await start(inTurn({ ...stop('etcd', 'b'), meanwhile: [stop('kubelet', 'b')] }, stop('etcd', 'c')));
});

test('a scenario in TypeScript gets a figure only if its order is known', async () => {
  const file = (name: string, keys: string): string =>
    written(
      `${name}.scenario.ts`,
      `export default { hypothesis: 'It holds.', faults: { crash: ${JSON.stringify(CRASH)} }, ${keys} async body() {} };`,
    );
  const unordered = file('unordered', '');
  expect(await worst(unordered)).toBe('may fail');
  expect(await previewScenario(unordered, ATTACHED)).toMatchObject({
    unplayed: expect.stringContaining('order') as string,
    faults: [{ preview: { refused: [] }, mayBeRefused: [{ flag: '--allow-hosts 2' }] }],
  });
  expect(await worst(file('ordered', "order: [{ inject: 'crash' }],"))).toBe('7.88 s');
});
