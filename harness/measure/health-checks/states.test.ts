// The log lines are those of Debian's keepalived 2.2.7 and HAProxy 2.6.12.
import { expect, test } from 'vitest';
import { CONTAINER_STARTED, scriptChanges, serverChanges, type TimedLine } from './states.ts';

/** The scenario starts at the line "|". */
function timed(texts: readonly string[]): [TimedLine[], number] {
  return [texts.map((text, atMs) => ({ atMs, text })), texts.indexOf('|')];
}

const START = 'Starting VRRP child process, pid=26';
const UP = 'VRRP_Script(api) succeeded';
const returns = (code: number): string => `Script \`api\` now returning ${code}`;
const noStart = (path: string): string =>
  `Error exec-ing command '${path}', error 2: No such file or directory`;

test.each([
  [['|'], 'unknown'],
  [[START, UP, '|', 'VRRP_Script(api2) failed (exited with status 1)'], 'up'],
  [
    [UP, '|', returns(7), 'VRRP_Script(api) failed (exited with status 7)', returns(0), UP],
    'up failing down up',
  ],
  [[UP, '|', returns(7), returns(0)], 'up failing up'],
  [[UP, '|', 'VRRP_Script(api) timed_out'], 'up down'],
  [[UP, '|', 'VRRP_Script(api) considered unsuccessful on reload'], 'up down'],
  [[UP, '|', 'Stopping', START, UP], 'up unknown up'],
  [[START, noStart('/opt/check'), UP, '|', noStart('/opt/check')], 'cannot-start'],
  [['|', noStart('/opt/check')], 'cannot-start'],
  [[START, noStart('/opt/check'), UP, '|'], 'up'],
  [[START, UP, '|', noStart('/opt/notify/check')], 'up'],
  [[START, "WARNING - script '/opt/check' is not executable for uid:gid 0:0 - disabling.", '|'], 'disabled'],
  [[START, 'Disabling track script api due to insecure', '|'], 'disabled'],
  [[START, 'Disabling track script api since not found/accessible', '|'], 'disabled'],
  [['(b.conf: Line 9) Unable to set default user for vrrp script api - removing', '|'], 'disabled'],
  [['Disabling track script api due to insecure', START, UP, '|'], 'up'],
])('keepalived logs %j: %s', (texts, expected) => {
  const [lines, fromMs] = timed(texts);
  const changes = scriptChanges(lines, { name: 'api', command: '/opt/check 6443' }, fromMs);
  expect(changes.map(({ state }) => state).join(' ')).toBe(expected);
});

test('a success on the console does not count if the file of the script cannot start', () => {
  const [lines, fromMs] = timed([START, UP, '|']);
  const script = { name: 'api', command: '/opt/check 6443', cannotStart: 'carriage return' } as const;
  expect(scriptChanges(lines, script, fromMs)).toEqual([
    { atMs: fromMs, state: 'cannot-start', text: '/opt/check cannot start: carriage return' },
  ]);
});

const WORKER = '[NOTICE]   (229) : New worker (232) forked';
const DOWN =
  '[WARNING]  (232) : Server pool/a is DOWN, reason: Layer4 connection problem, info: "Connection refused", check duration: 0ms. 1 active and 1 backup servers left. 0 sessions active, 0 requeued, 0 remaining in queue.';
const BACK =
  '[WARNING]  (232) : Backup Server pool/a is UP, reason: Layer4 check passed, check duration: 0ms.';

test.each([
  [['|'], 'unknown'],
  [[WORKER, '|', DOWN.replace('pool/a', 'pool/ab')], 'up'],
  [[CONTAINER_STARTED, '|', DOWN, DOWN, BACK], 'up down up'],
  [[WORKER, DOWN, '|', WORKER], 'down up'],
  [[WORKER, '|', WORKER], 'up up'],
  [['|', DOWN], 'unknown down'],
])('HAProxy logs %j: %s', (texts, expected) => {
  const [lines, fromMs] = timed(texts);
  expect(
    serverChanges(lines, 'pool/a', fromMs)
      .map(({ state }) => state)
      .join(' '),
  ).toBe(expected);
});
