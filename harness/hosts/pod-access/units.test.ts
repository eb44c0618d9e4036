import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { workbench } from '../../../test/support/hosts/stubbed-programs.ts';
import { startHogScript } from '../../faults/machine/resources.ts';
import { stopLoopScript, loopUnitName, startLoopScript } from '../../faults/process/processes.ts';
import {
  armUndoScript,
  beginInjectionScript,
  UNDO_SELF_TEST_SCRIPT,
  undoScriptPath,
  undoScript,
} from '../../faults/undo/undo-script.ts';

const UNITS = readFileSync(new URL('units.sh', import.meta.url), 'utf8');

/** The scripts of faults in a pod that stays, with all of its files below a folder. */
function inPod(): { folder: string; own: (text: string) => string; run: (script: string) => number | null } {
  const { folder, shell } = workbench();
  const own = (text: string): string =>
    text.replaceAll(/\/(run|var\/lib|etc\/systemd)\//g, (path) => folder + path);
  for (const path of ['run/holdfast-units', 'var/lib/holdfast/undo'])
    mkdirSync(join(folder, path), { recursive: true });
  for (const name of ['systemctl', 'systemd-run'])
    writeFileSync(join(folder, name), own(UNITS), { mode: 0o755 });
  return { folder, own, run: (script) => shell(own(script)).status };
}

test('the rehearsal of an undo succeeds', () => {
  expect(inPod().run(UNDO_SELF_TEST_SCRIPT)).toBe(0);
});

test('a host whose pod answers has booted', () => {
  expect(inPod().run('[ "$(systemctl is-system-running --wait)" = running ]')).toBe(0);
});

test('the timer undoes a fault, again and again until that succeeds', async () => {
  const { folder, own, run } = inPod();
  const [tried, undone] = [join(folder, 'tried'), join(folder, 'undone')];
  const undo = `[ -e ${tried} ] || { touch ${tried}; exit 1; }; touch ${undone}`;
  writeFileSync(own(undoScriptPath('a')), own(undoScript('a', undo)));
  expect(run(`${armUndoScript('a', 1_000)}\n${beginInjectionScript('a')}`)).toBe(0);
  await expect.poll(() => existsSync(own(undoScriptPath('a'))), { timeout: 15_000 }).toBe(false);
  expect(existsSync(undone)).toBe(true);
});

test('an undo ends its timer', () => {
  const { own, run } = inPod();
  writeFileSync(own(undoScriptPath('a')), own(undoScript('a', ':')));
  const isArmed = 'systemctl is-active --quiet holdfast-undo-a.timer';
  expect(run(`${armUndoScript('a', 15_000)}\n${isArmed}`)).toBe(0);
  expect(run(`sh ${undoScriptPath('a')}\n${isArmed}`)).toBe(3);
});

test('a loop runs once, and ends with its children', async () => {
  const { folder, run } = inPod();
  const child = join(folder, 'child');
  const start = startLoopScript('a', `sleep 15 & echo $! > ${child}; wait`);
  expect([run(start), run(start)]).toEqual([0, 1]);
  await expect.poll(() => run(`[ -s ${child} ]`)).toBe(0);
  expect(run(`${stopLoopScript('a')}\nsystemctl is-active ${loopUnitName('a')}`)).toBe(3);
  expect(run(`ps -o state= $(cat ${child}) | grep -v Z`)).toBe(1);
});

test('dollar signs reach a hog as they were written', async () => {
  const { folder, run } = inPod();
  run(startHogScript('a', `word=kept; echo $word > ${folder}/said`));
  await expect.poll(() => run(`grep -qx kept ${folder}/said`)).toBe(0);
});
