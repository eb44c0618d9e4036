import { describe, expect, test } from 'vitest';
import { TOPOLOGY } from '../../../test/fixtures/runs/good-run-plan.ts';
import { goodRun, HOLDER, SUCCESSOR } from '../../../test/fixtures/runs/good-run.ts';
import { reportOf } from '../../../test/fixtures/runs/record-of.ts';
import { renderMermaidDiagrams } from './mermaid.ts';

const files = renderMermaidDiagrams(reportOf(goodRun()));
const linesOf = (name: string): string[] => (files[`diagrams/${name}.mmd`] ?? '').trimEnd().split('\n');

describe('diagrams', () => {
  test('exist for the topology, the run and each scenario', () => {
    expect(Object.keys(files)).toEqual([
      'diagrams/topology.mmd',
      'diagrams/run.mmd',
      'diagrams/power-off-vip-holder.mmd',
    ]);
  });

  test('of the topology show every host, the VIP and the connections', () => {
    const [head, ...lines] = linesOf('topology');
    expect(head).toBe('flowchart TB');
    for (const { name, address } of TOPOLOGY.hosts) {
      expect(lines.filter((line) => line.includes(`["${name}<br/>${address}`))).toHaveLength(1);
    }
    expect(lines).toContain('  observer --> vip');
    // Three masters, two members of etcd.
    expect(lines.filter((line) => /^ {2}h\S+ --> h\S+$/.test(line))).toHaveLength(6);
  });

  test('of the run have a bar for the scenario and one for its fault, on one axis', () => {
    const bars = linesOf('run').filter((line) => line.startsWith('    '));
    expect(bars.every((line) => /^ {4}[^:;#]+ :(\w+, )?\d+, \d+$/.test(line))).toBe(true);
    expect(bars.filter((line) => line.includes('power-off :active'))).toHaveLength(1);
  });

  test('of a scenario show each event at its host', () => {
    const lines = linesOf('power-off-vip-holder');
    expect(lines[0]).toBe('sequenceDiagram');
    for (const host of [HOLDER, SUCCESSOR]) {
      expect(
        lines.filter((line) => /^ {2}participant h\d as /.test(line) && line.endsWith(host)),
      ).toHaveLength(1);
    }
    const notes = lines.filter((line) => line.startsWith('  Note over '));
    expect(notes.length).toBeGreaterThan(5);
    expect(notes.every((line) => /^ {2}Note over \w+: (?:[^:;#]|#\d+;)+$/.test(line))).toBe(true);
  });
});
