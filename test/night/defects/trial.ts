// Puts a defect into the test cluster, sees what holdfast makes of it, and takes it out.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import type { Verdict } from '../../../harness/judge/result/verdict.ts';
import { throughProxy } from '../clusters/pod-access.ts';
import type { User } from '../../support/clusters/as-a-user.ts';
import type { CatalogueEntry } from './entry.ts';

const HELPERS = readFileSync(new URL('helpers.sh', import.meta.url), 'utf8');
const EXTENSIONS = new URL('../../fixtures/foreign-cluster/extensions.mjs', import.meta.url);

export interface DefectTrial {
  readonly isNamed: boolean;
  /** With a kubeconfig alone. */
  readonly isNamedByApi: boolean;
  /** Absent without a scenario. */
  readonly verdict?: Verdict | 'refused' | 'not refused' | undefined;
  readonly hasRightCause: boolean | undefined;
  readonly entry: CatalogueEntry;
}

export async function runScript(lab: Testbed, host: string, script: string): Promise<void> {
  const vip = `VIP=${lab.descriptor.topology.vip.address}`;
  await lab.host(host).run(['bash', '-c', `${HELPERS}\n${vip}\n${script}`], { timeoutMs: 400_000 });
}

/** An aggregated API and a webhook, served by the observer. */
export async function addExtensions(lab: Testbed): Promise<void> {
  const { observer } = lab;
  const { address } = observer;
  const first = lab.host('cp-a');
  await runScript(
    lab,
    first.name,
    `openssl req -x509 -nodes -subj /CN=extensions -addext subjectAltName=IP:${address} -keyout - > /root/own.pem`,
  );
  await observer.upload('/root/own.pem', await first.download('/root/own.pem'));
  await observer.upload('/root/proxy.pem', await first.download('/etc/kubernetes/pki/front-proxy-ca.crt'));
  await observer.upload('/root/extensions.mjs', readFileSync(EXTENSIONS));
  await observer.run([
    'sh',
    '-c',
    'cd /root; env -i setsid "$(command -v node)" extensions.mjs own.pem proxy.pem > extensions.log 2>&1 < /dev/null &',
  ]);
  const objects = [
    'apiVersion: v1, kind: Service, metadata: {name: extension}, spec: {ports: [{port: 443, targetPort: 9443}]}',
    `apiVersion: v1, kind: Endpoints, metadata: {name: extension}, subsets: [{addresses: [{ip: ${address}}], ports: [{port: 9443}]}]`,
    `apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: v1.stand-in.test}, spec: {group: stand-in.test, version: v1,
      groupPriorityMinimum: 1, versionPriority: 1, insecureSkipTLSVerify: true, service: {namespace: default, name: extension}}`,
    `apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: extension}, webhooks: [{
      name: policy.stand-in.test, sideEffects: None, admissionReviewVersions: [v1], objectSelector: {matchLabels: {policy: strict}},
      rules: [{apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}],
      clientConfig: {url: 'https://${address}:9444/', caBundle: $(openssl x509 -in /root/own.pem | base64 -w 0)}}]`,
  ];
  const available = 'kubectl wait --for condition=Available --timeout 90s apiservice v1.stand-in.test';
  await runScript(
    lab,
    first.name,
    [...objects.map((one) => `echo "{${one}}" | kubectl create -f -`), available].join('\n'),
  );
}

/** @throws HoldfastError if a defect is found after it has been taken out */
export async function tryDefects(
  lab: Testbed,
  user: User,
  entries: readonly CatalogueEntry[],
): Promise<readonly DefectTrial[]> {
  try {
    for (const [host, script] of entries.flatMap(({ put }) => Object.entries(put)))
      await runScript(lab, host, script);
    await awaitCalm(lab);
    const { findings } = await user.lint();
    const byApi = await withKubeconfig(lab, (flags) => user.lint(flags));
    const { verdict, causes } = await bringOut(user, entries[0]);
    return entries.map((entry) => {
      const [id, text] = entry.finding;
      const found = findings.find(
        (one) => [id, entry.orAs].includes(one.id) && one.severity !== 'note' && text.test(one.what),
      );
      const isNamedByApi = byApi.findings.some((one) => one.id === id && one.where === found?.where);
      return {
        entry,
        isNamed: found !== undefined,
        isNamedByApi,
        verdict,
        hasRightCause: causes?.some((one) => text.test(one)),
      };
    });
  } finally {
    for (const { name } of lab.hosts) await runScript(lab, name, 'take_out');
    await awaitCalm(lab);
    await user.requireNoDefects();
  }
}

export async function withKubeconfig<T>(
  lab: Testbed,
  work: (flags: readonly string[]) => Promise<T>,
): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-defects-'));
  const access = await throughProxy(lab, folder, '/etc/kubernetes/admin.conf', []);
  try {
    return await work(access.flags);
  } finally {
    access.close();
    rmSync(folder, { recursive: true });
  }
}

export function awaitCalm(lab: Testbed): Promise<void> {
  const script = `holds() { ip address | grep -q " $VIP/"; }; eventually holds
    eventually kubectl -n kube-system wait --for condition=Ready --timeout 0 pods --all`;
  return runScript(lab, 'cp-a', script);
}

async function bringOut(
  user: User,
  entry: CatalogueEntry | undefined,
): Promise<Pick<DefectTrial, 'verdict'> & { causes?: readonly string[] }> {
  if (entry?.scenario === undefined) return {};
  if (entry.isRefused) {
    const reason = await user.refusalOf(entry.scenario);
    return { verdict: reason === '' ? 'not refused' : 'refused', causes: [reason] };
  }
  const [result] = await user.run(entry.scenario, '--allow-hosts', '2');
  return {
    verdict: result?.verdict,
    causes: (result?.causes ?? []).flatMap(({ title }) => title.split('; ')),
  };
}
