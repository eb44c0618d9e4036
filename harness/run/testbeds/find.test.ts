import { describe, expect, it } from 'vitest';
import { loadTopology } from '../../config/read-topology.ts';
import { explainError } from '../../util/errors.ts';
import { type FoundTestbed, pickCluster } from './find.ts';

const { topology } = loadTopology();

function lab(runId: string): FoundTestbed {
  return {
    descriptor: {
      provider: 'containers',
      runId,
      instance: 0,
      createdAt: '2026-11-23T06:45:01.000Z',
      topology,
    },
    attach: () => Promise.reject(new Error('not asked for')),
  };
}

function refusal(labs: readonly FoundTestbed[], cluster?: string): string {
  try {
    return `took ${pickCluster(labs, cluster).descriptor.runId}`;
  } catch (error) {
    return explainError(error);
  }
}

describe('a command that needs one cluster', () => {
  it('uses the only one, or the one with the given name or run ID', () => {
    expect(pickCluster([lab('a')], undefined).descriptor.runId).toBe('a');
    expect(pickCluster([lab('a')], 'reference').descriptor.runId).toBe('a');
    expect(pickCluster([lab('a'), lab('b')], 'b').descriptor.runId).toBe('b');
  });

  it('uses the attached cluster if a lab has the same name', () => {
    const own = lab('a');
    const cluster = { isLab: false } as NonNullable<typeof topology.cluster>;
    const attached = {
      ...own,
      descriptor: { ...own.descriptor, runId: 'b', topology: { ...topology, cluster } },
    };
    expect(pickCluster([own, attached], 'reference').descriptor.runId).toBe('b');
    expect(pickCluster([own, attached], 'a').descriptor.runId).toBe('a');
  });

  it('reports several clusters, an unknown name, and no cluster', () => {
    const several = '2 clusters exist\n→ choose one with --cluster: a (reference), b (reference)';
    expect(refusal([lab('a'), lab('b')])).toBe(several);
    expect(refusal([lab('a'), lab('b')], 'reference')).toBe(several);
    expect(refusal([lab('a')], 'c')).toBe('no cluster named c\n→ existing clusters: a (reference)');
    expect(refusal([])).toBe(
      'no cluster exists\n→ create one with holdfast up, or register one with holdfast attach',
    );
  });
});
