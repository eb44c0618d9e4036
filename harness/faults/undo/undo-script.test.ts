// The undo that hosts run by themselves, with stand-ins for systemd 219.
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { TOPOLOGY } from '../../../test/fixtures/runs/good-run-plan.ts';
import { workbench } from '../../../test/support/hosts/stubbed-programs.ts';
import { OPTIONS_OF_219, systemd219 } from '../../../test/support/hosts/systemd-219.ts';
import { SUBJECTS } from '../../../test/night/undo/subjects.ts';
import { faultByName } from '../index.ts';
import { resolveFaultParams } from '../parameters.ts';
import {
  armUndoScript,
  beginInjectionScript,
  independentSteps,
  UNDO_SELF_TEST_SCRIPT,
  undoScriptPath,
  undoScript,
} from './undo-script.ts';

const ID = 'drain-1';

describe('with systemd 219', () => {
  test('the rehearsal succeeds and leaves nothing behind', () => {
    const bench = workbench();
    const { status, stdout } = systemd219(bench)(UNDO_SELF_TEST_SCRIPT);
    expect([status, stdout]).toEqual([0, '']);
    expect(existsSync(join(bench.folder, 'run/systemd/system/holdfast-undo.service'))).toBe(false);
  });

  test('a timer and a unit that it does not support are noticed', () => {
    const run = systemd219(workbench());
    expect(
      run(UNDO_SELF_TEST_SCRIPT.replace('--quiet', '--quiet --property=Restart=on-failure')).status,
    ).not.toBe(0);
    const oneshot = UNDO_SELF_TEST_SCRIPT.replace('Type=forking', 'Type=oneshot\nRestart=on-failure');
    expect(run(oneshot).stdout).toContain('its systemd does not accept the unit for the undo at boot');
  });

  test('the rehearsal uses the timer and the unit of a fault', () => {
    const armed = armUndoScript(ID, 1_000);
    const unitIn = (script: string): string | undefined => /<<'UNIT'\n([^]*?)\nUNIT\n/.exec(script)?.[1];
    expect(unitIn(armed)).toBeDefined();
    expect(unitIn(UNDO_SELF_TEST_SCRIPT)).toBe(unitIn(armed));
    const optionsIn = (script: string): string[] =>
      (/systemd-run[^]*?\/bin\/sh/.exec(script)?.[0] ?? '')
        .split(/\s+/)
        .map((word) => word.split('=')[0] ?? '');
    expect(optionsIn(UNDO_SELF_TEST_SCRIPT)).toEqual(optionsIn(armed));
  });

  test.each(SUBJECTS.map((subject) => [subject.fault, subject.params] as const))(
    '%s %j uses only options that exist',
    (name, given) => {
      const fault = faultByName(name);
      const targets = TOPOLOGY.hosts.filter(({ roles }) => roles.includes('etcd')).map((host) => host.name);
      const plan = { topology: TOPOLOGY, targets, params: resolveFaultParams(fault, given), id: ID };
      const scripts = fault.scripts?.(plan) ?? [];
      const text = scripts.flatMap(({ ready = '', inject, undo }) => [ready, inject, undo]).join('\n');
      for (const [, program, words = ''] of text.matchAll(/\b(systemd-run|systemctl) ([^;|&\n]*)/g)) {
        const options = words.split(/\s(?:sh|\/bin\/sh)\s/)[0]?.split(/\s+/) ?? [];
        const known = OPTIONS_OF_219[program as keyof typeof OPTIONS_OF_219];
        expect(options.filter((word) => word.startsWith('-') && !known.test(word))).toEqual([]);
      }
    },
  );
});

describe('the undo script', () => {
  const bench = () => {
    const { folder, ...rest } = workbench();
    const run = systemd219({ folder, ...rest });
    const path = join(folder, undoScriptPath(ID));
    const script = undoScript(ID, 'echo undone').replaceAll(
      /\/(run|var\/lib|etc\/systemd)\//g,
      (one) => folder + one,
    );
    return { run, path, script };
  };

  test('changes nothing if the fault was never injected', () => {
    const { run, path, script } = bench();
    writeFileSync(path, script);
    expect(run(`sh ${undoScriptPath(ID)}`)).toMatchObject({ status: 0, stdout: '' });
    expect(existsSync(path)).toBe(false);
  });

  test('undoes the fault once', () => {
    const { run, path, script } = bench();
    writeFileSync(path, script);
    expect(run(`${beginInjectionScript(ID)}\nsh ${undoScriptPath(ID)}`)).toMatchObject({
      status: 0,
      stdout: 'undone\n',
    });
    expect(existsSync(path)).toBe(false);
  });

  test('must exist when the fault is injected: its timer may have run already', () => {
    expect(bench().run(`${beginInjectionScript(ID)}\necho injected`)).toMatchObject({
      status: 1,
      stdout: '',
    });
  });
});

test('independent steps all run, each until its first error', () => {
  const { shell } = workbench();
  const script = `${independentSteps('echo a; false; echo b', independentSteps('exit 3', 'echo c'), 'echo d')}\necho e`;
  expect(shell(script)).toMatchObject({ status: 3, stdout: 'a\nc\nd\n' });
  expect(shell(`${independentSteps('true', '')}\necho e`)).toMatchObject({ status: 0, stdout: 'e\n' });
});
