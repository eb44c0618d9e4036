import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { workbench } from '../../test/support/hosts/stubbed-programs.ts';
import type { RunScenarioMessage } from '../scenario/context.ts';
import { MaskedLog } from './masked-log.ts';
import { ScenarioProcess } from './scenario-process.ts';

test('a secret that arrives in parts is masked, and without output there is no file', async () => {
  const path = join(workbench().folder, 'scenarios.log');
  const [log, output] = [new MaskedLog(path), new PassThrough()];
  log.follow(output);
  log.flush();
  expect(existsSync(path)).toBe(false);
  for (const part of ['one\nK3S_TOKEN=hun', 'ter2 two\nthree --password hunter2']) {
    output.write(part);
    await turn();
  }
  log.flush();
  expect(readFileSync(path, 'utf8')).toBe('one\nK3S_TOKEN=*** two\nthree --password ***\n');
});

test('what the process of scenarios prints is masked', async () => {
  const path = join(workbench().folder, 'scenarios.log');
  const performer = new ScenarioProcess(path, new AbortController().signal);
  onTestFinished(() => performer.close());
  // It prints the error for this unknown name.
  await performer.perform({ scenario: 'K3S_TOKEN=hunter2' } as RunScenarioMessage);
  await expect.poll(() => existsSync(path) && readFileSync(path, 'utf8')).toContain('K3S_TOKEN=***');
  expect(readFileSync(path, 'utf8')).not.toContain('hunter2');
});
