import { expect, test } from 'vitest';
import { parseResources, schedulingSpecOf } from './spec.ts';

test('quantities are read in all their forms', () => {
  const quantities = { cpu: '1.5', memory: '1536Mi', a: '12e6', b: '2k', c: '3E', d: '1Ei' };
  expect(parseResources(quantities)).toEqual({
    cpu: 1500,
    memory: 1536 * 2 ** 20,
    a: 12e6,
    b: 2000,
    c: 3e18,
    d: 2 ** 60,
  });
  expect(parseResources({ cpu: '250m' })).toEqual({ cpu: 250 });
});

test('an init container needs its room beside the sidecars before it', () => {
  const container = (cpu: string, more = {}) => ({ name: 'a', resources: { requests: { cpu } }, ...more });
  const cpuWith = (init: string): number | undefined => {
    const initContainers = [container('100m', { restartPolicy: 'Always' }), container(init)];
    return schedulingSpecOf({ spec: { containers: [container('1'), container('1')], initContainers } })
      .requests['cpu'];
  };
  expect([cpuWith('1'), cpuWith('3')]).toEqual([2100, 3100]);
});
