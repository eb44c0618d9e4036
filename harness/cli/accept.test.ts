// --accept of judge and lint: what is there today passes, and nothing else does.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { Command } from 'commander';
import { beforeEach, expect, test, vi } from 'vitest';
import { goodRun } from '../../test/fixtures/runs/good-run.ts';
import type { LintFinding } from '../domain/finding.ts';
import type { JournalEvent, RunStarted } from '../record/events.ts';
import { createAcceptor } from '../run/options/acceptor.ts';
import { replaceSettingsKey } from '../run/options/settings-edit.ts';
import { loadSettings } from '../run/options/settings-file.ts';
import { defineCommand as judge } from './commands/judge.ts';
import { defineCommand as lint } from './commands/lint.ts';

const FINDING: LintFinding = {
  id: 'check-ignores-errors',
  severity: 'mistake',
  where: 'cp-1:/etc/keepalived/keepalived.conf:4',
  files: ['deploy/check.sh:3'],
  what: 'the check uses curl without -f',
  consequence: 'a broken host keeps the VIP',
  remedy: 'add -f',
};
const CONF =
  'vrrp_instance api {\n  interface eth0\n  virtual_router_id 51\n  virtual_ipaddress { 10.0.0.10 }\n}\n';

beforeEach(() => {
  const [before, folder] = [process.cwd(), mkdtempSync(join(tmpdir(), 'holdfast-accept-'))];
  process.chdir(folder);
  vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  return () => {
    vi.restoreAllMocks();
    process.exitCode = undefined;
    process.chdir(before);
    rmSync(folder, { recursive: true });
  };
});

async function exitCodeOf(define: (command: Command) => void, ...words: readonly string[]): Promise<unknown> {
  const command = new Command();
  define(command);
  process.exitCode = 0;
  await command.parseAsync(words, { from: 'user' });
  return process.exitCode;
}

interface Lab {
  readonly findings: readonly LintFinding[];
  readonly notChecked?: readonly string[];
  readonly limits?: readonly string[];
}

function journalOf({ findings, notChecked = [], limits }: Lab, lint: RunStarted['lint']): JournalEvent[] {
  const [started, ...later] = goodRun() as [RunStarted, ...JournalEvent[]];
  const userFiles = { folder: '/repo', hosts: {}, kubeadm: [] };
  return [
    { ...started, topology: { ...started.topology, userFiles }, ...(lint && { lint }) },
    { type: 'cluster.linted', atMs: 0, findings, notChecked, settings: {} },
    ...later.map((event) =>
      event.type === 'scenario.started' && limits
        ? { ...event, checks: [...event.checks, 'limits-kept'], limits }
        : event,
    ),
  ];
}

function judgeRun(lab: Lab, ...flags: readonly string[]): Promise<unknown> {
  const lines = journalOf(lab, { accept: [] }).map((event) => `${JSON.stringify(event)}\n`);
  mkdirSync('over', { recursive: true });
  writeFileSync('over/journal.jsonl', lines.join(''));
  return exitCodeOf(judge, './over', ...flags);
}

test('after judge --accept, only a new finding fails', async () => {
  expect(await judgeRun({ findings: [FINDING] })).toBe(1);
  expect(existsSync('holdfast.yaml')).toBe(false);
  expect(await judgeRun({ findings: [FINDING] }, '--accept')).toBe(0);
  expect(await judgeRun({ findings: [{ ...FINDING, files: ['deploy/check.sh:9'] }] })).toBe(0);
  expect(await judgeRun({ findings: [{ ...FINDING, files: ['deploy/other.sh:3'] }] })).toBe(1);
  expect(await judgeRun({ findings: [{ ...FINDING, id: 'check-may-hang' }] })).toBe(1);
  const once = readFileSync('holdfast.yaml', 'utf8');
  await judgeRun({ findings: [FINDING] }, '--accept');
  expect(readFileSync('holdfast.yaml', 'utf8')).toBe(once);
});

test.each<[string, Lab, number]>([
  ['a failed scenario', { findings: [FINDING], limits: ['api outage 1s'] }, 1],
  ['what was not checked', { findings: [FINDING], notChecked: ['cp-1: timeout'] }, 2],
  ['what is broken now', { findings: [FINDING, { ...FINDING, id: 'host-down' }] }, 1],
  ['a note', { findings: [FINDING, { ...FINDING, id: 'check-may-hang', severity: 'note' }] }, 0],
])('%s is not accepted', async (_, lab, exitCode) => {
  expect(await judgeRun(lab, '--accept')).toBe(exitCode);
  expect(loadSettings()).toMatchObject({
    accept: [],
    acceptFindings: [{ id: FINDING.id, where: 'deploy/check.sh' }],
  });
});

test('after lint --accept, moved lines pass, and another file fails', async () => {
  writeFileSync('keepalived.conf', CONF);
  expect(await exitCodeOf(lint, 'keepalived.conf')).toBe(1);
  expect(await exitCodeOf(lint, 'keepalived.conf', '--accept')).toBe(0);
  writeFileSync('keepalived.conf', `\n\n${CONF}`);
  writeFileSync('other.conf', CONF);
  expect(await exitCodeOf(lint, 'keepalived.conf')).toBe(0);
  expect(await exitCodeOf(lint, 'other.conf')).toBe(1);
});

/** Makes a recorded failure the latest run. */
function recordLatest(name: string): void {
  const path = join(import.meta.dirname, `../../test/fixtures/runs/cases/${name}.jsonl.gz`);
  mkdirSync('reports/latest', { recursive: true });
  writeFileSync('reports/latest/journal.jsonl', gunzipSync(readFileSync(path)));
}

test('judge --accept accepts a violation with a cause, up to its length', async () => {
  recordLatest('vip-released-at-the-last-moment');
  expect(await exitCodeOf(judge)).toBe(1);
  expect(existsSync('holdfast.yaml')).toBe(false);
  expect(await exitCodeOf(judge, '--accept')).toBe(0);
  const written = readFileSync('holdfast.yaml', 'utf8');
  expect(written).toMatch(/^accept:\n {2}- id: kube-vip-misses-renewal\n {4}where: \S+\n {4}upTo: 3s\n/);
  expect(await exitCodeOf(judge, '--accept')).toBe(0);
  expect(readFileSync('holdfast.yaml', 'utf8')).toBe(written);
  writeFileSync('holdfast.yaml', written.replace('id:', 'cause:').replace('where:', 'scenario:'));
  expect(await exitCodeOf(judge), 'the former form').toBe(0);
  writeFileSync('holdfast.yaml', written.replace(/upTo: \S+/, 'upTo: 1s'));
  expect(await exitCodeOf(judge)).toBe(1);
});

test('judge --accept leaves a violation without a cause, and names its scenario', async () => {
  recordLatest('edited-standby-costs-three-seconds');
  const write = vi.spyOn(process.stderr, 'write');
  expect(await exitCodeOf(judge, '--accept')).toBe(1);
  expect(existsSync('holdfast.yaml')).toBe(false);
  expect(write.mock.calls.join()).toMatch(/not accepted: [\w-]+\. An entry needs a known/);
});

test.each([
  ['id: brief-takeover, where: soak', /accept\[0\].upTo: found nothing, expected a duration/],
  ['id: no-check, where: x, overLimits: true', /accept\[0\].upTo: found nothing, expected a duration/],
  ['id: brief-takover, where: soak, upTo: 5s', /did you mean brief-takeover/],
  ['id: answers-right, where: soak, upTo: 5s', /lost or wrong data cannot be accepted/],
])('the entry { %s } is refused', (keys, message) => {
  writeFileSync('holdfast.yaml', `accept: [{ ${keys}, reason: known }]`);
  expect(() => loadSettings()).toThrow(message);
});

test.each([
  [lint, ['--without', 'cp-1'], /cannot be combined with --without/],
  [lint, ['--settings', 'lab.yaml'], /lab.yaml is a topology/],
])('is refused where it cannot work: %# %j', async (command, words, message) => {
  writeFileSync('lab.yaml', 'hosts: []\n');
  await expect(exitCodeOf(command, ...words, '--accept')).rejects.toThrow(message);
});

const REASON = 'reason: Not reviewed yet; present on 2030-05-06.';
const NEW = `  - id: check-ignores-errors\n    where: deploy/check.sh\n    ${REASON}\n`;
const OLD = '  - { id: no-check,   where: x, reason: y } # why\n';
const LIMITS = '# Limits\nlimits:   { api outage: 5s }\n';

test.each([
  ['only comments', '# ours', `# ours\n\naccept:\n${NEW}`],
  ['other keys', LIMITS, `${LIMITS}\naccept:\n${NEW}`],
  ['entries before other keys', `accept:\n${OLD}\n${LIMITS}`, `accept:\n${OLD}${NEW}\n${LIMITS}`],
  [
    'a list without indentation',
    `accept:\n- id: no-check\n  where: x\n  reason: y\n${LIMITS}`,
    `accept:\n- id: no-check\n  where: x\n  reason: y\n${NEW.replaceAll(/^ {2}/gm, '')}${LIMITS}`,
  ],
  ['CRLF', `accept:\n${OLD}`.replaceAll('\n', '\r\n'), `accept:\n${OLD}${NEW}`.replaceAll('\n', '\r\n')],
  ['a list in brackets', '# ours\naccept: [] # none\n', expect.stringMatching(/^# ours\n.*# none\n$/s)],
])('a settings file with %s keeps its text', (_, before, after) => {
  writeFileSync('holdfast.yaml', before);
  createAcceptor(undefined, new Date('2030-05-06')).write([FINDING]);
  expect(readFileSync('holdfast.yaml', 'utf8')).toEqual(after);
  expect(loadSettings().acceptFindings?.at(-1)?.id).toBe(FINDING.id);
});

const BASELINE = 'baseline:\n  lab:\n    failedChecks: { soak: [] }\n    seconds: {}\n';

test.each([
  ['none', LIMITS, `${LIMITS}\n${BASELINE}`],
  ['one', `# ours\n${BASELINE.replace('soak', 'old')}\n${LIMITS}`, `# ours\n${BASELINE}\n${LIMITS}`],
  ['an empty one', `baseline: {}\n${LIMITS}`, `${BASELINE}${LIMITS}`],
])('a new baseline keeps the other text of a file that has %s', (_, before, after) => {
  writeFileSync('holdfast.yaml', before);
  replaceSettingsKey('holdfast.yaml', 'baseline', BASELINE);
  expect(readFileSync('holdfast.yaml', 'utf8')).toBe(after);
  expect(loadSettings().limits).toEqual(['api outage 5s']);
});

test('a place keeps its port, and is never read as a variable', () => {
  const where = '10.0.0.10:6443, ${UNSET_FOLDER}/a.conf:3';
  createAcceptor().write([{ ...FINDING, where, files: undefined }]);
  expect(loadSettings().acceptFindings?.[0]?.where).toBe('10.0.0.10:6443, *{UNSET_FOLDER}/a.conf');
});
