import { describe, expect, it } from 'vitest';
import { STACKED } from '../../../test/fixtures/runs/found-topology.ts';
import { loadTopology } from '../../config/read-topology.ts';
import { UsageError } from '../../util/errors.ts';
import { effectiveAbortConditions, maxAffectedHosts, needsConsent, requireConsent } from './policy.ts';

const { topology } = loadTopology();
const LAB = { provider: 'containers', topology };
const ATTACHED = { provider: 'inventory', topology };
const WHAT = 'power-off on m1';

describe('an attached cluster', () => {
  it('is one on existing hosts, or one that holdfast did not build', () => {
    expect(needsConsent(LAB)).toBe(false);
    expect(needsConsent(ATTACHED)).toBe(true);
    expect(needsConsent({ provider: 'containers', topology: STACKED })).toBe(true);
  });

  it('requires --yes-break with its name', () => {
    expect(() => requireConsent(ATTACHED, {}, WHAT)).toThrow(UsageError);
    expect(() => requireConsent(ATTACHED, {}, WHAT)).toThrow(
      /^reference is not a lab created by holdfast, .* power-off on m1$/,
    );
    expect(() => requireConsent(ATTACHED, { yesBreak: 'sed' }, WHAT)).toThrow(
      /^--yes-break sed does not match the cluster reference: power-off on m1 did not run/,
    );
    expect(() => requireConsent(ATTACHED, { yesBreak: 'reference' }, WHAT)).not.toThrow();
  });

  it('is named in the hint, together with --dry-run', () => {
    const hint = expect.stringMatching(/--yes-break reference .*--dry-run/) as string;
    expect(() => requireConsent(ATTACHED, {}, WHAT)).toThrow(expect.objectContaining({ hint }) as Error);
  });

  it('has default limits for affected hosts and for API downtime', () => {
    expect(maxAffectedHosts(ATTACHED, {})).toBe(1);
    expect(maxAffectedHosts(ATTACHED, { allowHosts: 3 })).toBe(3);
    expect(effectiveAbortConditions(ATTACHED, {})).toEqual(['api down 2m']);
    expect(effectiveAbortConditions(ATTACHED, { abortWhen: ['vip lost 9s'] })).toEqual([
      'api down 2m',
      'vip lost 9s',
    ]);
    expect(effectiveAbortConditions(ATTACHED, { abortWhen: ['api down 9s'] })).toEqual(['api down 9s']);
  });
});

describe('a lab', () => {
  it('needs no --yes-break, but a wrong name is an error', () => {
    expect(() => requireConsent(LAB, {}, WHAT)).not.toThrow();
    expect(() => requireConsent(LAB, { yesBreak: 'prod' }, WHAT)).toThrow(UsageError);
  });

  it('has only the limits that are given', () => {
    expect(maxAffectedHosts(LAB, {})).toBe(Infinity);
    expect(maxAffectedHosts(LAB, { allowHosts: 2 })).toBe(2);
    expect(effectiveAbortConditions(LAB, {})).toEqual([]);
  });
});
