import { describe, expect, it } from 'vitest';
import { loadTopology } from '../../config/read-topology.ts';
import { killProcess } from '../../faults/process/kill-process.ts';
import { buildFaultPreview, renderFaultPreview } from '../../scenario/safety/preview.ts';
import { renderEvidence } from './inject.ts';

const { topology } = loadTopology();

describe('the output of inject', () => {
  it('previews the commands for injecting and healing', () => {
    const targets = ['10-10-102-91.master'];
    const params = { process: 'kubelet', stays: true };
    const plan = { topology, targets, params };
    const preview = buildFaultPreview(killProcess, { plan, forMs: 30_000, limitMs: 60_000, refused: [] });
    const text = renderFaultPreview(preview, { showsScripts: true });
    expect(renderFaultPreview(preview)).toBe(`${text.split('\n')[0] ?? ''}\n`);
    expect(text).toMatch(
      /^would inject kill-process \(process=kubelet, stays=true\) on 10-10-102-91\.master; healed after 30\.0 s/,
    );
    expect(text).toMatch(
      /10-10-102-91\.master would run:\n(.*\n)* {4}kill -KILL .*\n {2}to undo it:\n {4}\S/,
    );
  });

  it('lists the evidence of each witness', () => {
    const seen = { witness: 'kernel', holds: true, detail: 'gone' };
    expect(renderEvidence([seen, { ...seen, holds: false, detail: 'there' }])).toBe(
      'took effect  kernel: gone\nNO EFFECT  kernel: there\n',
    );
    expect(renderEvidence([])).toBe('no evidence was collected\n');
  });
});
