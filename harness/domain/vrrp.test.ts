import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { VRRP_INSTANCES } from '../../test/fixtures/runs/good-run.ts';
import {
  effectivePriority,
  electVrrpMaster,
  masterDownMs,
  priorityForCheckResults,
  skewMs,
  type TrackScript,
  type VrrpInstance,
  withoutPasswords,
} from './vrrp.ts';

const [master, backup, third] = VRRP_INSTANCES as [VrrpInstance, VrrpInstance, VrrpInstance];

describe('VRRP arithmetic', () => {
  test('matches the reference design: a backup with priority 95 waits 3.63 s', () => {
    expect(skewMs(backup)).toBeCloseTo(628.906, 3);
    expect(masterDownMs(backup)).toBeCloseTo(3628.906, 3);
  });

  test('counts skew time in seconds in version 2, in advert intervals in version 3', () => {
    const slow = { ...backup, advertIntervalS: 4 };
    expect(masterDownMs({ ...slow, version: 2 })).toBeCloseTo(12_628.906, 3);
    expect(masterDownMs({ ...slow, version: 3 })).toBeCloseTo(12_000 + 4 * 628.906, 2);
    const asRead = JSON.parse(JSON.stringify({ ...slow, version: undefined })) as VrrpInstance;
    expect(skewMs(asRead)).toBe(skewMs({ ...slow, version: 2 }));
  });

  test('adds positive weights of scripts that succeed, but no negative ones', () => {
    expect(effectivePriority({ ...backup, trackScripts: [script(20), script(-30)] })).toBe(115);
    expect(effectivePriority({ ...backup, priority: 250, trackScripts: [script(20)] })).toBe(254);
    expect(effectivePriority({ ...backup, priority: 255, trackScripts: [script(-20)] })).toBe(255);
  });

  test('adds the weights of processes and interfaces too, and swaps them with reverse', () => {
    const process = { kind: 'process', name: 'lb', weight: 10 } as const;
    const file = { kind: 'file', name: 'f', weight: 50 } as const;
    expect(effectivePriority({ ...backup, trackScripts: [], otherChecks: [process, file] })).toBe(105);
    const reversed = { ...backup, trackScripts: [{ ...script(-20), reverse: true }] };
    expect(effectivePriority(reversed)).toBe(95);
    expect(priorityForCheckResults(reversed, () => false)).toBe(115);
  });
});

test('recorded instances show which hosts have the same password, but no password', () => {
  const passwords = ['PASS secret', 'PASS other', 'PASS secret'];
  const instances = VRRP_INSTANCES.map((one, index) => ({ ...one, authentication: passwords[index] ?? '' }));
  expect(withoutPasswords(instances).map(({ authentication }) => authentication)).toEqual([
    'PASS 1',
    'PASS 2',
    'PASS 1',
  ]);
  expect(withoutPasswords(VRRP_INSTANCES)).toEqual(VRRP_INSTANCES);
});

describe('the election', () => {
  test('is won by the highest priority, then by the highest address', () => {
    expect(electVrrpMaster([third, backup, master])).toBe(master);
    const equal = VRRP_INSTANCES.map((instance) => ({ ...instance, priority: 95 }));
    expect(electVrrpMaster(equal)?.host).toBe(third.host);
    const ninth = { ...backup, address: '10.10.102.9' };
    expect(electVrrpMaster([ninth, { ...backup, address: '10.10.102.10' }])?.address).toBe('10.10.102.10');
  });

  test('has no winner without instances', () => {
    expect(electVrrpMaster([])).toBeUndefined();
  });
});

describe('the master-down time', () => {
  test('is never longer for a higher priority', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 253 }), (priority) => {
        expect(masterDownMs({ ...backup, priority: priority + 1 })).toBeLessThan(
          masterDownMs({ ...backup, priority }),
        );
      }),
    );
  });
});

function script(weight: number): TrackScript {
  return { name: 's', command: 'true', intervalS: 1, timeoutS: 1, weight, fall: 1, rise: 1 };
}
