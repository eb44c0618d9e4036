import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { BALANCED, STACKED } from '../../test/fixtures/runs/found-topology.ts';
import { loadTopology } from '../config/read-topology.ts';
import type { DescribedTopology } from '../domain/topology/topology.ts';
import { assumedRolesFromTopology } from '../scenario/assumed-roles.ts';
import type { DeclaredFaults } from '../scenario/declared-faults.ts';
import type { ScenarioDefinition } from '../scenario/definition.ts';
import { readYamlScenario } from '../scenario/yaml-scenario.ts';
import { requireScenariosCanRun, selectPossibleScenarios } from './possible-scenarios.ts';
import { renderScenarioPreview, summarizeScenarioPreview } from './preview-text.ts';
import { previewScenarioDefinition, type ScenarioPreview } from './scenario-preview.ts';

const { topology: reference } = loadTopology();

function previewOf(
  given: Partial<ScenarioDefinition>,
  topology = reference,
  durationMs?: number,
): Promise<ScenarioPreview> {
  const body = (): Promise<void> => Promise.reject(new Error('a preview does not run the body'));
  const definition = { hypothesis: 'It holds.', faults: {}, checks: [], body, ...given };
  const clusterRecord = { provider: 'containers', topology };
  return previewScenarioDefinition('any', definition, {
    clusterRecord,
    policy: {},
    who: assumedRolesFromTopology(topology),
    seed: 1,
    durationMs,
  });
}

it.each<[string, Partial<ScenarioDefinition>, number | undefined, boolean]>([
  ['without a fault', {}, 60_000, true],
  ['without a fault, and without --for', {}, undefined, false],
  ['with a fault', { faults: { one: { fault: 'freeze', target: 'master2' } } }, 60_000, false],
  ['that plans its own length', { plannedMs: (durationMs = 0) => durationMs }, 60_000, false],
])('whether the preview says that --for has no effect on a scenario %s', async (_, given, forMs, isSaid) => {
  const text = renderScenarioPreview(await previewOf(given, reference, forMs));
  expect(text.includes('--for has no fault here')).toBe(isSaid);
});

// The compiler rejects these names too, but scenarios run without type checking.
it.each<[string, Partial<ScenarioDefinition>, string]>([
  ['check', { checks: ['api-outage-within-bugdet' as never] }, 'api-outage-within-budget'],
  ['fault', { faults: { one: { fault: 'power-of' as never, target: 'all' } } }, 'power-off'],
  ['target', { faults: { one: { fault: 'power-off', target: 'vip-holdr' as never } } }, 'vip-holder'],
  ['target', { faults: { one: { fault: 'power-off', oneOf: 'mastrs' as never } } }, 'masters'],
  [
    'parameter of kill-process',
    { faults: { one: { fault: 'kill-process', target: 'all', params: { proces: 'etcd' } as never } } },
    'process',
  ],
])('a scenario with a misspelt %s is refused before it is run (%#)', async (kind, given, meant) => {
  await expect(previewOf(given)).rejects.toMatchObject({
    exitCode: 3,
    message: expect.stringContaining(`unknown ${kind} "`) as string,
    hint: `did you mean ${meant}?`,
  });
});

it('a preview shows each fault on its current host, and the other changes', async () => {
  const faults: DeclaredFaults = {
    powerCut: { fault: 'power-off', target: 'vip-holder' },
    isolation: { fault: 'isolate-host', oneOf: 'nodes' },
    ghost: { fault: 'freeze', target: 'master9' },
  };
  const preview = await previewOf({ faults, otherChanges: ['a pod is deleted'] });
  const [M1, N1, N2] = ['10-10-102-91.master', '10-10-103-96.node', '10-10-103-97.node'];
  expect(preview.faults).toMatchObject([
    { name: 'powerCut', target: 'vip-holder', preview: { fault: 'power-off', targets: [M1], refused: [] } },
    { name: 'isolation', choices: [N1, N2], preview: { targets: [N1] } },
    { name: 'ghost', unresolved: 'freeze on master9: reference has no master9' },
  ]);
  const text = renderScenarioPreview(preview);
  expect(text).toContain('other change: a pod is deleted\n');
  expect(text).toContain(`target vip-holder: would inject power-off on ${M1}; healed by the scenario`);
  expect(text).toContain(`target one of nodes (${N1}, ${N2}), for example: would inject isolate-host`);
});

it('a preview names changes that cannot be undone, which need consent on an attached cluster', async () => {
  const given = { lastingChanges: ['certificates are renewed'] };
  const [onLab, attached] = await Promise.all([previewOf(given), previewOf(given, STACKED)]);
  expect(onLab).not.toHaveProperty('refused');
  expect(renderScenarioPreview(onLab)).toContain('cannot be undone: certificates are renewed\n');
  expect(attached.refused).toEqual([{ reason: 'it cannot be undone', flag: '--allow-lasting-changes' }]);
  expect(summarizeScenarioPreview(attached)).toContain(
    'REFUSED: it cannot be undone; allowed with --allow-lasting-changes',
  );
});

describe('on an attached cluster, a preview lists the flags', () => {
  const stop = (target: 'master1' | 'master2') =>
    ({ fault: 'stop-process', target, params: { process: 'keepalived' } }) as const;
  const flags = async (faults: DeclaredFaults, topology: DescribedTopology): Promise<unknown> =>
    (await previewOf({ faults }, topology)).faults.map(
      (one) => 'preview' in one && one.preview.refused.map(({ flag }) => flag),
    );

  it('for one fault', async () => {
    expect(await flags({ one: stop('master1') }, STACKED)).toEqual([[]]);
  });

  it('for two faults that can be in force at the same time', async () => {
    const both = { one: stop('master1'), other: stop('master2') };
    expect(await flags(both, STACKED)).toEqual([['--allow-hosts 2'], ['--allow-hosts 2']]);
  });

  it('for the faults of a YAML scenario, which are healed one after the other', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'preview-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const path = join(folder, 'two.scenario.yaml');
    const fault = (target: string) =>
      `{ fault: stop-process, params: { process: keepalived }, target: ${target}, for: 5s }`;
    writeFileSync(path, `hypothesis: It holds.\nfaults: [${fault('master1')}, ${fault('master2')}]\n`);
    const { faults } = await previewOf(readYamlScenario(path), STACKED);
    expect(faults).toMatchObject([{ preview: { refused: [] } }, { preview: { refused: [] } }]);
  });

  it('for two faults that are always on the same host', async () => {
    const faults = {
      drain: { fault: 'drain', oneOf: 'masters' },
      reboot: { fault: 'stop-process', params: { process: 'kubelet' }, oneOf: 'masters' },
    } as const;
    const { faults: shown } = await previewOf({ faults, sameHost: true }, STACKED);
    expect(shown).toMatchObject([{ preview: { refused: [] } }, { preview: { refused: [] } }]);
  });
});

it('a run is refused if flags can allow some of the faults, although others are impossible', async () => {
  const clusterRecord = { provider: 'containers', topology: STACKED };
  const request = { clusterRecord, who: assumedRolesFromTopology(STACKED), seed: 1 };
  await expect(requireScenariosCanRun(['soak'], { ...request, policy: {} })).rejects.toMatchObject({
    exitCode: 3,
    message: expect.stringMatching(/soak: .*--allow-hosts 2; .*--allow-quorum-loss$/) as string,
  });
  const policy = { allowHosts: 2, allowQuorumLoss: true } as const;
  await expect(requireScenariosCanRun(['soak'], { ...request, policy })).resolves.toBeUndefined();
});

it('behind a load balancer, only scenarios without keepalived are selected, and the others explained', async () => {
  const clusterRecord = { provider: 'inventory', topology: BALANCED };
  const request = { clusterRecord, who: assumedRolesFromTopology(BALANCED), seed: 1, policy: {} };
  const names = [
    'power-off-vip-holder',
    'kill-apiserver',
    'hang-apiserver',
    'reboot-vip-holder',
    'power-off-all-masters',
  ];
  expect(await selectPossibleScenarios(names, request)).toEqual({
    possible: ['kill-apiserver', 'hang-apiserver'],
    notes: [
      '2 of 5 scenarios fit the design of balanced and your flags',
      expect.stringMatching(/^not possible: power-off-vip-holder, reboot-vip-holder \(no control-plane node/),
      expect.stringMatching(/^not possible: power-off-all-masters \(.*--allow-hosts 3\)$/),
    ],
  });
});
