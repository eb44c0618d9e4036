import { describe, expect, it } from 'vitest';
import { sampleAt } from '../../test/fixtures/runs/sample-at.ts';
import type { JournalEvent, ProbeDefinition } from '../record/events.ts';
import { ProgressLineFormatter } from './narrator.ts';

function series(name: string, capability: ProbeDefinition['capability']): ProbeDefinition {
  return {
    name,
    capability,
    kind: 'https',
    url: '',
    connection: 'new',
    intervalMs: 100,
    timeoutMs: 1_000,
  };
}

function linesOf(events: readonly JournalEvent[]): string[] {
  const narrator = new ProgressLineFormatter();
  const probes = [series('api-vip-new', 'api'), series('apiserver-a', 'apiserver')];
  narrator.tell({ type: 'probes.started', atMs: 0, probes });
  return events.map((event) => narrator.tell(event)).filter((line) => line !== undefined);
}

describe('progress lines', () => {
  it('announce a step of maintenance before it begins, and do not call it a fault', () => {
    const prepared = {
      type: 'fault.prepared',
      atMs: 0,
      kind: 'upgrade',
      target: 'cp-1',
      params: {},
    } as const;
    const lines = linesOf([
      { ...prepared, id: 'fault' },
      { ...prepared, id: 'step', changes: [] },
      { type: 'fault.injected', atMs: 0, id: 'step', fromMs: 0, toMs: 0 },
      { type: 'fault.healed', atMs: 0, id: 'step', by: 'scenario' },
    ]);
    expect(lines.map((line) => line.replace('+  0.00 s ', ''))).toEqual([
      'next step, which cannot be undone: upgrade on cp-1',
      'step: upgrade on cp-1',
      'done: upgrade on cp-1',
    ]);
  });

  it('report the start and the end of an API outage once each', () => {
    const lines = linesOf([
      sampleAt(0, true),
      sampleAt(100, false),
      sampleAt(200, false),
      sampleAt(300, true),
      sampleAt(400, true),
    ]);
    expect(lines).toEqual([
      '+  0.10 s API through the VIP: timeout',
      '+  0.30 s API through the VIP: back after about 200 ms',
    ]);
  });

  it('ignore a good sample from before the outage that arrives late', () => {
    expect(linesOf([sampleAt(100, false), sampleAt(50, true)])).toHaveLength(1);
  });

  it('ignore a timeout from before the end of the outage that arrives late', () => {
    expect(
      linesOf([sampleAt(100, false), sampleAt(300, true), sampleAt(200, false), sampleAt(400, true)]),
    ).toHaveLength(2);
  });

  it('leave out the other probes', () => {
    expect(linesOf([sampleAt(100, false, 5, 'apiserver-a')])).toEqual([]);
  });

  it('report that a fault did not take effect', () => {
    const evidence = [{ witness: 'ping', holds: false, detail: 'answers' }];
    expect(linesOf([{ type: 'fault.evidence', atMs: 0, id: 'x', evidence }])[0]).toContain(
      'did NOT take effect',
    );
  });
});
