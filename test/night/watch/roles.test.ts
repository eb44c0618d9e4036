// The ClusterRoles that holdfast ships, on a real apiserver: they are enough for lint and watch, and every rule in them is used.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import type { LintReport } from '../../../harness/advise/lint-report.ts';
import { HOST } from '../../no-lab/unit/advice/files.ts';
import { type Running, TOKEN } from '../remedies/programs.ts';
import { startHoldfast } from '../../support/holdfast-command.ts';
import { ROOT } from '../../support/manual.ts';
import { FOLDER, kubeconfigText, kubectl, startApiserver, startEtcd, stored } from './cluster.ts';
import { watch } from './watching.ts';

const PORT = 7003;
const ROLES = join(ROOT, 'fixtures/access/roles.yaml');
const [AUDIT, POLICY, OBJECTS] = ['audit.log', 'policy.yaml', 'objects.yaml'].map(
  (name) => `${FOLDER}/${name}`,
) as [string, string, string];
const configOf = (token: string): string => kubeconfigText(`https://127.0.0.1:${PORT}`, `token: ${token}`);
const running: Running[] = [];

/** The apiserver listens on both addresses, so it plays two. */
const CLUSTER = [
  ...[HOST, '192.0.2.12'].flatMap((ip, index) => [
    `apiVersion: v1, kind: Node, metadata: {name: cp-${index}, labels: {node-role.kubernetes.io/control-plane: ''}},
      status: {addresses: [{type: InternalIP, address: ${ip}}], conditions: [{type: Ready, status: 'True'}]}`,
    `apiVersion: v1, kind: Pod, metadata: {name: scheduler-${index}, namespace: kube-system, labels: {component: kube-scheduler}},
      spec: {nodeName: cp-${index}, containers: [{name: a, image: a}]}`,
  ]),
  `apiVersion: v1, kind: Endpoints, metadata: {name: kubernetes, namespace: default},
    subsets: [{addresses: [{ip: ${HOST}}, {ip: 192.0.2.12}], ports: [{port: ${PORT}}]}]`,
  `apiVersion: v1, kind: Pod, spec: {nodeName: cp-0, containers: [{name: a, image: a}]}, metadata: {name: web, namespace: kube-public,
    ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web, uid: web, controller: true}]}`,
  'apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: kube-public}',
  `apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: policy}, webhooks: [{
    name: policy.example.test, sideEffects: None, admissionReviewVersions: [v1], clientConfig: {service: {namespace: default, name: policy}},
    rules: [{apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}]`,
];

beforeAll(async () => {
  writeFileSync(
    POLICY,
    'apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: Metadata, users: [both]}]\n',
  );
  const flags = [
    `--audit-policy-file=${POLICY}`,
    `--audit-log-path=${AUDIT}`,
    '--disable-admission-plugins=ServiceAccount',
  ];
  running.push(startEtcd(), await startApiserver(PORT, ['reader', 'both'], ...flags));
  writeFileSync(OBJECTS, CLUSTER.map((one) => `---\n{${one}}\n`).join(''));
  for (const words of [
    `--filename ${ROLES} --filename ${OBJECTS}`,
    'clusterrolebinding read --clusterrole=holdfast-read --user=reader --user=both',
    'clusterrolebinding failover --clusterrole=holdfast-failover --user=both',
  ])
    kubectl(stored(configOf(TOKEN)), `create ${words}`);
});
afterAll(() => Promise.all(running.map(({ stop }) => stop())));

async function lintAs(token: string): Promise<LintReport> {
  const { stdout } = await startHoldfast(
    `${FOLDER}/state`,
    'lint',
    '--kubeconfig',
    stored(configOf(token)),
    '--json',
  ).ended;
  const [report] = JSON.parse(stdout) as [LintReport];
  return report;
}

const missingRights = ({ needsAccess = [] }: LintReport): string[] =>
  needsAccess.filter((text) => text.includes('the right'));

test('with both roles, lint finds what an administrator finds', async () => {
  const [ofAdmin, ofBoth] = [await lintAs(TOKEN), await lintAs('both')];
  expect([missingRights(ofBoth), ofBoth.notChecked]).toEqual([[], []]);
  expect(ofBoth.findings.map(({ id }) => id)).toEqual(ofAdmin.findings.map(({ id }) => id));
  expect(ofBoth.findings.map(({ id }) => id)).toContain('webhook-without-backend');
});

test('with the first role, lint names the rights that it lacks', async () => {
  const report = await lintAs('reader');
  expect(report.notChecked).toEqual([]);
  // The webhook has no pod, so no right would help to call it.
  expect(missingRights(report).map((text) => text.split(' through')[0])).toEqual([
    'Secrets',
    'kubelets',
    'tokens of pods',
  ]);
});

test('the first role is enough for watch', async () => {
  const { exitCode, text } = await watch(configOf('reader'), ['--for', '3s']);
  expect(exitCode).toBe(0);
  expect(text).not.toMatch(/not recorded|not all bystanders|HTTP 403/);
});

/** lint --without reads the rules of admission if it may not send a dry run, and the template of a pod if it may. */
async function askAboutAdmission(): Promise<void> {
  const asAdmin = (words: string): string => kubectl(stored(configOf(TOKEN)), words);
  const ask = (): Promise<unknown> =>
    startHoldfast(`${FOLDER}/state`, 'lint', '--kubeconfig', stored(configOf('both')), '--without', 'cp-0')
      .ended;
  asAdmin(
    'patch pod web --namespace=kube-public --subresource=status --patch={"status":{"conditions":[{"type":"Ready","status":"True"}]}}',
  );
  await ask();
  asAdmin('create clusterrole dry-run --verb=create --resource=pods');
  asAdmin('create clusterrolebinding dry-run --clusterrole=dry-run --user=both');
  await ask();
}

test('every right is used', async () => {
  await lintAs('both');
  await askAboutAdmission();
  await watch(configOf('both'), ['--for', '3s']);
  const used = readFileSync(AUDIT, 'utf8')
    .trim()
    .split('\n')
    .map(
      (line) =>
        JSON.parse(line) as {
          verb: string;
          requestURI: string;
          objectRef?: { resource: string; subresource?: string };
        },
    )
    .map(
      ({ verb, requestURI, objectRef }) =>
        `${verb} ${objectRef ? [objectRef.resource, objectRef.subresource ?? []].flat().join('/') : requestURI}`,
    );
  const granted = parseAllDocuments(readFileSync(ROLES, 'utf8'))
    .flatMap(
      (role) =>
        (role.toJS() as { rules: { verbs: string[]; resources?: string[]; nonResourceURLs?: string[] }[] })
          .rules,
    )
    .flatMap(({ verbs, resources, nonResourceURLs }) =>
      verbs.map((verb) => `${verb} ${(resources ?? nonResourceURLs ?? []).join()}`),
    );
  expect(granted.filter((right) => !used.includes(right))).toEqual([]);
});
