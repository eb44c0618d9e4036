// Faults that use the API, with stand-ins for kubectl and curl.
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { STACKED } from '../../../test/fixtures/runs/found-topology.ts';
import { fakeLab } from '../../../test/support/hosts/fake-lab.ts';
import { type Workbench, workbench } from '../../../test/support/hosts/stubbed-programs.ts';
import type { Fault, FaultParams, FaultPlan, HostFaultScripts } from '../fault.ts';
import { resolveFaultParams } from '../parameters.ts';
import { apiFlood, describePriorityLevel } from './api-flood.ts';
import { webhookSilent } from './webhook-silent.ts';

/** For a busy machine. */
const LIMIT = { timeout: 90_000 };
const MASTERS = ['cp-1', 'cp-2', 'cp-3'];

function planOf(fault: Fault, given: FaultParams = {}, target = 'cp-1'): FaultPlan & { readonly id: string } {
  return { topology: STACKED, targets: [target], params: resolveFaultParams(fault, given), id: 'fault-1' };
}

function actionOf(fault: Fault, given: FaultParams = {}): HostFaultScripts {
  const [action] = fault.scripts?.(planOf(fault, given)) ?? [];
  if (!action) throw new Error(`${fault.name} has no action`);
  return action;
}

/** Without packet rules, which have tests of their own. */
function benchWithoutRules(): Workbench {
  const bench = workbench();
  bench.program('iptables', '');
  bench.program('iptables-restore', '');
  bench.program('systemctl', '');
  return bench;
}

describe.each([
  ['webhook-silent', webhookSilent, 'validatingwebhookconfigurations.v1.admissionregistration.k8s.io'],
  ['api-flood', apiFlood, 'clusterrolebindings.v1.rbac.authorization.k8s.io'],
] as const)('%s', (_, fault, type) => {
  test('has scripts with valid syntax', () => {
    const { inject, undo } = actionOf(fault);
    for (const script of [inject, undo]) {
      const { stderr, status } = spawnSync('sh', ['-n'], { input: script, encoding: 'utf8' });
      expect([status, stderr, script]).toEqual([0, '', script]);
    }
  });

  test('is undone through any apiserver, and not before one has answered', () => {
    const { undo } = actionOf(fault);
    const { program, shell } = benchWithoutRules();
    const deleted = (asked: readonly string[]): readonly string[] =>
      asked.filter(
        (line) => line.startsWith('kubectl') && line.includes(` delete ${type} holdfast-fault-1-cp-1 `),
      );
    program('kubectl', 'exit 1');
    const failed = shell(undo);
    expect(failed.status).not.toBe(0);
    expect(deleted(failed.asked)).toHaveLength(1 + MASTERS.length);
    program('kubectl', 'case $* in *--server=https://10.10.102.93:*) ;; *) exit 1 ;; esac');
    expect(shell(undo).status).toBe(0);
    program('kubectl', '');
    const undone = shell(undo);
    expect([undone.status, deleted(undone.asked).length]).toEqual([0, 1]);
  });

  test('is unavailable on workers and without rights', async () => {
    const lab = fakeLab(STACKED);
    const reason = (target: string) =>
      fault.unavailable?.({ ...planOf(fault, {}, target), testbed: lab, limitMs: 1_000 });
    expect(await reason('worker-1')).toContain('worker-1 is not a control-plane node');
    lab.host('cp-1').when('sh -c', { stdout: `its kubeconfig may not create ${type}\n` });
    expect(await reason('cp-1')).toBe(`cp-1: its kubeconfig may not create ${type}`);
    lab.host('cp-2').when('sh', {});
    expect(await reason('cp-2')).toBeUndefined();
  });
});

test('a silent webhook must answer before any pod is created, and its packets are dropped', () => {
  const { folder, program, shell } = benchWithoutRules();
  program('kubectl', `cat > ${folder}/object`);
  program('iptables-restore', `cat > ${folder}/rules`);
  expect(shell(actionOf(webhookSilent).inject).status).toBe(0);
  const [webhook] = (
    JSON.parse(readFileSync(join(folder, 'object'), 'utf8')) as {
      readonly webhooks: readonly { readonly clientConfig: { readonly url: string } }[];
    }
  ).webhooks;
  expect(webhook).toMatchObject({
    failurePolicy: 'Fail',
    rules: [{ operations: ['CREATE'], resources: ['pods'] }],
  });
  const { hostname, port } = new URL(webhook?.clientConfig.url ?? '');
  expect(STACKED.hosts.find(({ address }) => address === hostname)?.name).toBe('cp-1');
  expect(readFileSync(join(folder, 'rules'), 'utf8')).toContain(`-p tcp --dport ${port} -j DROP`);
});

test('a flood counts its answers, and waits while there is no free CPU time', LIMIT, () => {
  const { folder, program, shell } = benchWithoutRules();
  const stat = join(folder, 'stat');
  // After the first look, nothing changes.
  writeFileSync(stat, 'cpu  95 0 0 5 0 0 0 0 0 0\n');
  program('kubectl', '');
  program('curl', `printf '200\\n200\\n429\\n'`);
  const count = `${folder}/holdfast-fault-1/1.count`;
  program(
    'systemd-run',
    `while [ "$1" != sh ]; do shift; done
setsid "$@" > /dev/null 2>&1 &
for tenth in $(seq 600); do ! grep -q '^[1-9]' ${count} 2> /dev/null || break; sleep 0.1; done
cat ${count}; kill -- -$!`,
  );
  const { inject } = actionOf(apiFlood, { perS: 1000 });
  const { stdout } = shell(inject.replaceAll('/run/', `${folder}/`).replaceAll('/proc/stat', stat));
  const [answered = NaN, waited] = stdout.trim().split(' ').map(Number);
  expect(answered).toBeGreaterThan(0);
  expect(answered % 2).toBe(0);
  expect(waited).toBe(1);
});

test('the report names the priority level of the client', () => {
  const table = `PriorityLevelName,  ActiveQueues,  WaitingRequests,  ExecutingRequests,  RejectedRequests
exempt,             <none>,        <none>,           <none>,             <none>
workload-low,       2,             4,                7,                  31`;
  expect(describePriorityLevel(`workload-low\n${table}\n`)).toBe(
    'the client has the priority level workload-low: requests 7 under way, 4 waiting, 31 rejected so far',
  );
  expect(describePriorityLevel('workload-low\n')).toBe('the client has the priority level workload-low');
  expect(describePriorityLevel('')).toBe('the API does not report a priority level');
});
