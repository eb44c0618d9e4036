import { describe, expect, it } from 'vitest';
import { parsePreflightOutput } from './preflight.ts';

const CHECKS = [
  'FileAvailable--etc-kubernetes-manifests-kube-apiserver.yaml',
  'DirAvailable--var-lib-etcd',
  'Port-2379',
];
const NOT_AS_NEW = '[ERROR FileExisting-crictl]: crictl not found in system path';

/** Output of kubeadm; includes the pitfall's error in the moment "laid". */
function saidOf(check: string, moment: string): string {
  const error = moment === 'laid' ? `\t[ERROR ${check}]: it is there\n` : '';
  return `@@ ${check} ${moment}
[preflight] Running pre-flight checks
error execution phase preflight: [preflight] Some fatal errors occurred:
\t${NOT_AS_NEW}
${error}[preflight] If you know what you are doing, you can make a check non-fatal\n`;
}

const SAID = CHECKS.flatMap((check) => ['before', 'laid', 'cleared'].map((moment) => saidOf(check, moment)));

describe('the output of the preflight script', () => {
  it('is parsed by pitfall and moment, including unrelated errors', () => {
    const found = parsePreflightOutput(SAID.join(''));
    expect(found.map(({ check }) => check)).toEqual(CHECKS);
    for (const { check, errors } of found) {
      expect(errors).toEqual({
        before: ['FileExisting-crictl'],
        laid: ['FileExisting-crictl', check],
        cleared: ['FileExisting-crictl'],
      });
    }
  });

  it('causes an error if kubeadm ran no checks', () => {
    const broken = [...SAID.slice(0, -1), '@@ Port-2379 cleared\nsh: kubeadm: not found\n'].join('');
    expect(() => parsePreflightOutput(broken)).toThrow('ran no preflight checks: Port-2379 cleared');
    expect(() => parsePreflightOutput(SAID.slice(0, 4).join(''))).toThrow('ran no preflight checks');
  });
});
