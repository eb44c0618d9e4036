import { expect, test } from 'vitest';
import { storedRecord } from '../../../../test/no-lab/journals/stored.ts';
import type { Defect } from '../../../domain/finding.ts';
import { dnsOnOneNodeFinding } from '../../../lint/cluster/dns.ts';
import { judgeScenario } from '../../assembly/judge.ts';
import { injectedFaults } from '../../timeline/scenario-view.ts';

test.each(['dns-on-one-node', 'pinned-to-one-node'])(
  '%s fails the loss of its node, but is no cause of the outage of the API',
  (id) => {
    const { run, started, ...record } = storedRecord('power-off-vip-holder');
    const node = injectedFaults({ ...record, run, started })[0]?.prepared.target ?? '';
    const defect: Defect = { ...dnsOnOneNodeFinding(node), id, proof: 'two pods' };
    const topology = { ...run.topology, cluster: { ...run.topology.cluster, defects: [defect] } };
    const { violations = [] } = judgeScenario({
      ...record,
      run: { ...run, topology },
      started: { ...started, checks: [...started.checks, 'limits-kept'], limits: ['api outage 1s'] },
    });
    const isNamedFor = (subject: string): Set<boolean> =>
      new Set(violations.flatMap((one) => (one.subject === subject ? !!one.causes?.includes(id) : [])));
    expect([isNamedFor('survivor'), isNamedFor('api')]).toEqual([new Set([true]), new Set([false])]);
  },
);
