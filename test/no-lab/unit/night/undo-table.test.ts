import { describe, expect, it } from 'vitest';
import { columnNamed, columnsOver } from '../../../night/undo/columns.ts';
import { changesBetween } from '../../../night/undo/state.ts';
import type { Subject } from '../../../night/undo/subjects.ts';
import { renderTable } from '../../../night/undo/table.ts';

describe('the undo table', () => {
  it('has a cell for each fault and column, and the problems of cells that are not clean', () => {
    const subject: Subject = {
      fault: 'kill-process',
      target: 'master2',
      params: { process: 'kubelet', stays: true },
    };
    const text = renderTable(
      ['normal', 'SIGKILL'],
      [
        {
          subject,
          columns: ['normal', 'SIGKILL'],
          cells: {
            normal: { state: 'clean', problems: [], sameAfterMs: 3_210 },
            SIGKILL: { state: 'dirty', problems: ['m2 units:\n -a | b'] },
          },
        },
        { subject: { fault: 'power-off', target: 'node1', params: {} }, columns: ['normal'], cells: {} },
      ],
    );
    expect(text.split('\n')).toEqual([
      '| fault | target | normal | SIGKILL |',
      '| --- | --- | --- | --- |',
      '| kill-process process=kubelet stays=true | master2 | clean, 3.21 s | **dirty** |',
      '| power-off | node1 | not tried |  |',
      '',
      expect.stringMatching(/^Clean: /),
      '',
      '- kill-process process=kubelet stays=true on master2, SIGKILL: m2 units: -a | b',
    ]);
  });

  it('finds columns regardless of case and spaces', () => {
    const columns = columnsOver('ssh');
    expect(columns.map((column) => columnNamed(column, columns))).toEqual(columns);
    expect(columnNamed('sigkill+reboot', columns)).toBe('SIGKILL + reboot');
    expect(columnNamed('sighup', columns)).toBeUndefined();
    expect(columnNamed('network lost', columnsOver('docker'))).toBeUndefined();
  });
});

describe('the changes of a lab', () => {
  it('are empty for equal states, and otherwise list the different lines', () => {
    const before = { 'm1 units': 'a active\nb active', 'm1 mounts': 'x' };
    expect(changesBetween(before, { ...before })).toEqual([]);
    expect(changesBetween(before, { 'm1 units': 'a failed\nb active', 'm2 remains': 'f' })).toEqual([
      'm1 mounts: -x +',
      'm1 units: -a active +a failed',
      'm2 remains: - +f',
    ]);
  });
});
