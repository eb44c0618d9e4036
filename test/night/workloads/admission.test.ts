// Holds the answers of lint --without against real admission: for each case, the node is drained, and the controller tries to create a pod.
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { requestJson } from '../../../harness/kube/calls.ts';
import { lintWithout, type WithoutReport } from '../../../harness/library.ts';
import { HOST } from '../../no-lab/unit/advice/files.ts';
import { PROGRAMS, within } from '../remedies/programs.ts';
import { StandInKubelets } from '../../fixtures/stand-in-kubelets.ts';
import { ROOT } from '../../support/manual.ts';
import { FOLDER, kubeconfigText, kubectl } from '../watch/cluster.ts';
import { admissionCases, type ApiCall, placeOf, workloadOf } from './admission-cases.ts';
import { startControlPlane, startWebhook } from './control-plane.ts';
import { Observer } from './drawn-cluster.ts';

const READER = `${FOLDER}/reader`;
/** The API's times have whole seconds, and a new policy takes a second to apply. */
const PAUSE_MS = 3_000;

const webhook = await startWebhook(['unused']);
const CASES = admissionCases(webhook);
const plane = await startControlPlane(undefined, { users: ['reader'], checksServiceAccounts: true });
const kubelets = new StandInKubelets(plane.api);
const observer = new Observer(kubelets.alive);

async function send(calls: readonly ApiCall[]): Promise<void> {
  for (const call of calls) await requestJson(plane.api, ...call);
  await observer.quiet(PAUSE_MS);
}

beforeAll(async () => {
  writeFileSync(READER, kubeconfigText(plane.url, 'token: reader'));
  kubectl(plane.kubeconfig, `create --filename ${join(ROOT, 'fixtures/access/roles.yaml')}`);
  kubectl(plane.kubeconfig, 'create clusterrolebinding read --clusterrole=holdfast-read --user=reader');
  await send(CASES.flatMap((one) => [...placeOf(one), ...(one.before ?? [])]));
  for (const { name } of CASES) kubelets.alive.add(`${name}-a`).add(`${name}-b`);
  kubelets.renewEvery(2_000);
  kubelets.runPods(HOST, (pods) => observer.see(pods));
  plane.startControllers();
  await send(CASES.flatMap(workloadOf));
  expect(await within(180, () => observer.ready.size === CASES.length)).toBe(true);
  await send(
    CASES.map(({ name }) => ['PATCH', `/api/v1/nodes/${name}-b`, { spec: { unschedulable: false } }]),
  );
  await send(CASES.flatMap(({ after = [] }) => after));
}, 400_000);

afterAll(() => kubelets.stop().finally(plane.stop).finally(webhook.close));

function ask(kubeconfig: string, name: string, drain = true): Promise<WithoutReport> {
  return lintWithout({ kubeconfig, without: [`${name}-a`], drain });
}

test.each(CASES)(
  '$name: the answers about a drain are $answers',
  async ({ name, answers, says = ['', ''] }) => {
    const reports = await Promise.all([ask(plane.kubeconfig, name), ask(READER, name)]);
    const texts = reports.map(({ obstacles, notChecked }) =>
      [...obstacles.map(({ because }) => because), ...notChecked].join('\n'),
    );
    expect(
      reports.map(({ answer }) => answer),
      texts.join('\n'),
    ).toEqual(answers);
    expect(texts).toEqual(says.map((text) => expect.stringContaining(text) as string));
    expect(reports[0].notChecked).toEqual([]);
  },
);

test.each([
  ['security', false, undefined],
  ['full', undefined, true],
  ['plain', true, true],
])('%s: after a sudden loss, the workload returns: %s', async (name, ofAdmin, ofReader) => {
  const reports = await Promise.all([ask(plane.kubeconfig, name, false), ask(READER, name, false)]);
  expect(reports.map(({ workloads }) => workloads[0]?.returns)).toEqual([ofAdmin, ofReader]);
});

test('the questions have stored no pod', () => {
  expect(
    kubectl(plane.kubeconfig, 'get pods --all-namespaces --output=name').trim().split('\n'),
  ).toHaveLength(CASES.length);
});

test('after the drains, exactly the workloads that the cases call admitted run again', async () => {
  const flags = [`--kubeconfig=${plane.kubeconfig}`, `--cache-dir=${FOLDER}/cache`, '--timeout=90s'];
  await promisify(execFile)(`${PROGRAMS}/kubectl`, [
    'drain',
    ...CASES.map(({ name }) => `${name}-a`),
    ...flags,
  ]);
  const admitted = CASES.flatMap(({ name, isAdmitted }) => (isAdmitted ? `${name}/web` : []));
  await within(90, () => admitted.every((name) => observer.ready.has(name)));
  await observer.quiet(2 * PAUSE_MS);
  expect([...observer.ready.keys()].sort()).toEqual(admitted.sort());
});
