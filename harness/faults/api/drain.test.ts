import { describe, expect, test } from 'vitest';
import { FOUND, STACKED } from '../../../test/fixtures/runs/found-topology.ts';
import { workbench } from '../../../test/support/hosts/stubbed-programs.ts';
import { systemd219 } from '../../../test/support/hosts/systemd-219.ts';
import { drain } from './drain.ts';

/** @returns the commands for kubectl, without its common options */
function drained(unschedulable: string, kubernetesVersion: string, fails = 'never'): readonly string[] {
  const topology = { ...STACKED, cluster: { ...FOUND, kubernetesVersion } };
  const [action] = drain.scripts?.({ topology, targets: ['cp-1'], params: {}, id: 'drain-1' }) ?? [];
  const bench = workbench();
  const run = systemd219(bench);
  bench.program(
    'kubectl',
    `case $* in *' get node '*) printf '${unschedulable}' ;; *'${fails}') exit 1 ;; esac`,
  );
  const { asked, status } = run(`${action?.inject ?? ''}\n${action?.undo ?? ''}\n${action?.undo ?? ''}`);
  expect(status).toBe(0);
  return asked.flatMap((line) => /--request-timeout 5s (?!get)(.*)/.exec(line)?.[1] ?? []);
}

describe('drain', () => {
  test('of a worker is done by a control-plane node that is not protected', () => {
    const [first, second] = STACKED.hosts.map(({ name }) => name);
    const worker = STACKED.hosts.find(({ roles }) => roles.includes('node'))?.name ?? '';
    const plan = { topology: { ...STACKED, protect: [first ?? ''] }, targets: [worker], params: {} };
    const [action, ...others] = drain.scripts?.({ ...plan, id: 'drain-1' }) ?? [];
    expect([action?.host, others]).toEqual([second, []]);
    expect(action?.inject).toContain(`drain ${worker} `);
    expect(drain.effect(plan).impaired).toMatchObject([{ host: worker }]);
  });

  test('uncordons the node once, and only if it was not cordoned before', () => {
    expect(drained('', 'v1.34.3').slice(1)).toEqual(['uncordon cp-1']);
    expect(drained('true', 'v1.34.3').slice(1)).toEqual([]);
  });

  test('uncordons through other apiservers if its own one does not answer, as after a reboot', () => {
    const masters = STACKED.hosts.filter(({ roles }) => roles.includes('master'));
    expect(drained('', 'v1.34.3', 'uncordon cp-1').slice(2).toSorted()).toEqual(
      masters.map(({ address }) => `uncordon cp-1 --server=https://${address}:${FOUND.apiPort}`),
    );
  });

  test.each([
    ['v1.19.16', '--delete-local-data'],
    ['v1.20.2', '--delete-emptydir-data'],
  ])('uses the flag of %s', (version, flag) => {
    expect(drained('', version)[0]).toBe(`drain cp-1 --ignore-daemonsets ${flag} --timeout 120s`);
  });
});
