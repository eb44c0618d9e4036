import { describe, expect, it } from 'vitest';
import { loadTopology } from '../../config/read-topology.ts';
import { explainError } from '../../util/errors.ts';
import { resolveHostName } from './host-names.ts';

const { topology } = loadTopology();

describe('resolveHostName', () => {
  it.each([
    ['10-10-102-92.master', '10-10-102-92.master'],
    ['master1', '10-10-102-91.master'],
    ['master3', '10-10-102-93.master'],
    ['node2', '10-10-103-97.node'],
    ['etcd01', '10-10-103-96.node'],
    ['10.10.102.93', '10-10-102-93.master'],
    ['observer', 'observer'],
  ])('resolves %s to %s', (typed, name) => {
    expect(resolveHostName(topology, typed)).toBe(name);
  });

  it('rejects an unknown name and lists the valid ones', () => {
    try {
      resolveHostName(topology, 'mastr1');
      expect.unreachable('the name was accepted');
    } catch (error) {
      expect(explainError(error)).toMatch(/unknown host mastr1\n→ did you mean master1\? hosts: /);
      expect(explainError(error)).toContain('10-10-103-96.node (node1, etcd01)');
    }
  });

  it("prefers a host's own name to another host's alias", () => {
    const [first, second, ...others] = topology.hosts;
    if (!first || !second) throw new Error('the reference design has five hosts');
    const hosts = [first, { ...second, name: 'master1' }, ...others];
    expect(resolveHostName({ ...topology, hosts }, 'master1')).toBe('master1');
  });
});
