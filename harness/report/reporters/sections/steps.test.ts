// What each step of a scenario cost.
import { expect, test } from 'vitest';
import { recordedText } from '../../../../test/fixtures/runs/recorded/read.ts';
import { reportOfText } from '../../../../test/fixtures/runs/record-of.ts';
import type { ScenarioResult } from '../../../judge/result/result.ts';
import { renderBlocksAsText } from '../terminal.ts';
import { stepTableFromFaults } from './steps.ts';

const { scenarios } = reportOfText(recordedText('v1.34.3-kube-vip-failures'));

function stepsOf(scenario: string): string[] {
  const result = scenarios.find(({ result: { name } }) => name === scenario)?.result;
  return renderBlocksAsText([stepTableFromFaults(result as ScenarioResult)]).split('\n');
}

test('a scenario with many faults lists what each cost, in order', () => {
  expect(stepsOf('reboot-masters-in-turn').slice(0, 7)).toEqual([
    'step            duration  outages that began in it',
    'drain on cp-a   9.5 s     no outage',
    'reboot on cp-a  8.8 s     no outage',
    'drain on cp-b   16.3 s    no outage',
    'reboot on cp-b  15.7 s    the API was down (some requests) 2 times, for 4.7–5.1 s in all',
    'drain on cp-c   14.4 s    no outage',
    'reboot on cp-c  13.9 s    no outage',
  ]);
});

test('a scenario with one fault has no steps', () => {
  expect(stepsOf('reboot-master')).toEqual(['']);
});
