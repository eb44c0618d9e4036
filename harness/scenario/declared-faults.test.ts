import { describe, expect, it } from 'vitest';
import { loadTopology } from '../config/read-topology.ts';
import { assumedRolesFromTopology } from './assumed-roles.ts';
import { resolveDeclaredFault, type DeclaredFaults, describeFault } from './declared-faults.ts';
import { scenario } from './definition.ts';
import { resolveTargets } from './targets.ts';

const { topology } = loadTopology();
const [M1, M2, N1] = ['10-10-102-91.master', '10-10-102-92.master', '10-10-103-96.node'] as const;

const FAULTS = {
  crash: { fault: 'kill-process', target: ['vip-holder', 'standby'], params: { process: 'kubelet' } },
  isolation: { fault: 'isolate-host', oneOf: 'masters' },
} satisfies DeclaredFaults;

function injected(name: string, chosen?: string): ReturnType<typeof resolveDeclaredFault> {
  return resolveDeclaredFault(FAULTS, { name, chosen }, (target) =>
    resolveTargets({ cluster: assumedRolesFromTopology(topology), random: () => 0 }, target),
  );
}

describe('a declared fault', () => {
  it('is injected on all its targets', async () => {
    expect(await injected('crash')).toEqual({
      kind: 'kill-process',
      targets: [M1, M2],
      params: { process: 'kubelet' },
    });
  });

  it('is injected on the host that the body chooses, if it is declared with oneOf', async () => {
    expect(await injected('isolation', M2)).toMatchObject({ kind: 'isolate-host', targets: [M2] });
  });

  it.each([
    ['crash', M1, `cannot inject crash on ${M1}: the scenario declares it for vip-holder, standby`],
    ['isolation', N1, `cannot inject isolation on ${N1}: the scenario declares it for one of masters`],
    ['isolation', undefined, 'cannot inject isolation without a host'],
    ['isolatoin', M1, 'unknown fault of this scenario "isolatoin"; available: crash, isolation'],
  ])('%s is not injected on %s', async (name, host, message) => {
    await expect(injected(name, host)).rejects.toThrow(message);
  });

  it('is described with its parameters and target', () => {
    expect(describeFault(FAULTS.crash)).toBe('kill-process (process=kubelet) on vip-holder, standby');
    expect(describeFault(FAULTS.isolation)).toBe('isolate-host on one of masters');
  });

  it('has only known names', () => {
    const misspelt: DeclaredFaults = {
      // @ts-expect-error: an unknown fault
      fault: { fault: 'power-of', target: 'all' },
      // @ts-expect-error: an unknown target
      target: { fault: 'power-off', target: 'vip-holdr' },
      // @ts-expect-error: an unknown parameter
      parameter: { fault: 'kill-process', target: 'all', params: { proces: 'etcd' } },
      // @ts-expect-error: a parameter of a fault without parameters
      noParameters: { fault: 'power-off', target: 'all', params: { process: 'etcd' } },
    };
    expect(Object.keys(misspelt)).toHaveLength(4);
  });

  it('is the only kind of fault that the body can inject', () => {
    const common = { hypothesis: 'It holds.', checks: [] };
    const only = async (injecting: Promise<unknown>): Promise<void> => {
      await injecting;
    };
    const definitions = [
      scenario({
        ...common,
        faults: FAULTS,
        // @ts-expect-error: an undeclared fault
        body: ({ inject }) => only(inject('powerCut')),
      }),
      scenario({
        ...common,
        faults: {},
        // @ts-expect-error: a scenario without faults
        body: ({ inject }) => only(inject('crash')),
      }),
    ];
    expect(definitions.map(({ faults }) => faults)).toEqual([FAULTS, {}]);
  });
});
