import { describe, expect, it } from 'vitest';
import { filterCatalogueByKinds, readCatalogue, renderCatalogue, renderCatalogueOverview } from './list.ts';

describe('the catalogue', () => {
  it('has a unique name and a summary for every entry', async () => {
    const catalogue = await readCatalogue();
    expect(Object.keys(catalogue)).toEqual([
      'scenarios',
      'suites',
      'faults',
      'targets',
      'probes',
      'checks',
      'rules',
      'causes',
      'reporters',
      'topologies',
      'profiles',
      'providers',
    ]);
    for (const [kind, entries] of Object.entries(catalogue)) {
      const names = entries.map(({ name }) => name);
      expect(names, kind).not.toHaveLength(0);
      expect(new Set(names).size, kind).toBe(names.length);
      for (const { name, summary } of entries) expect(summary, `${kind} ${name}`).toMatch(/\S/);
    }
  });

  it('lists only existing scenarios in suites', async () => {
    const { scenarios = [], suites = [] } = await readCatalogue();
    const known = scenarios.map(({ name }) => name);
    for (const { summary } of suites) {
      expect(known).toEqual(expect.arrayContaining(summary.replace(/ \(.*\)$/, '').split(', ')));
    }
  });

  it('can be limited to some kinds', () => {
    const catalogue = { scenarios: [1], faults: [2], targets: [3] };
    expect(filterCatalogueByKinds(catalogue, ['targets', 'faults'])).toEqual({ faults: [2], targets: [3] });
    expect(filterCatalogueByKinds(catalogue, [])).toEqual(catalogue);
    expect(() => filterCatalogueByKinds(catalogue, ['fault'])).toThrow(
      'unknown kind "fault"; available: scenarios',
    );
  });

  it('reads only the requested kinds', async () => {
    const readers = { scenarios: () => expect.unreachable(), faults: () => [] };
    expect(await readCatalogue(['faults'], readers)).toEqual({ faults: [] });
  });

  it('is shown by kind, with faults and parameters', () => {
    const parameters = { shape: { summary: '', default: 'b', values: ['a', 'b'] }, to: { summary: '' } };
    const catalogue = {
      scenarios: [{ name: 'a', summary: 'One.', faults: ['freeze on all'] }],
      faults: [{ name: 'b', summary: 'Two.', parameters }],
    };
    expect(renderCatalogue(catalogue, 80)).toBe(
      'scenarios\n  a\n      One. [freeze on all]\n\nfaults\n  b\n      Two. (shape=b|a, to=)\n',
    );
  });

  it('fits a terminal of 80 by 24, and loses no word', async () => {
    const all = await readCatalogue();
    const [overview, whole] = [renderCatalogueOverview(all, 80), renderCatalogue(all, 80)];
    expect(overview.split('\n').length).toBeLessThan(24);
    expect(overview + whole).not.toMatch(/.{81}/);
    expect(whole.replaceAll(/\s/g, '')).toBe(renderCatalogue(all, 9_999).replaceAll(/\s/g, ''));
  });
});
