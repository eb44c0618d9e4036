import { expect, test, vi } from 'vitest';
import { SharedLab } from '../../../night/shared-lab.ts';

/** @param parts whether each shares the lab, and whether it fails. @returns what happened, in order */
async function night(
  ...parts: readonly (readonly [sharesLab: boolean, state: 'passed' | 'failed'])[]
): Promise<string> {
  const steps: string[] = [];
  const create = () => {
    steps.push('up');
    return Promise.resolve({ remove: () => Promise.resolve(void steps.push('down')) });
  };
  const shared = new SharedLab(create, () => undefined);
  for (const [index, [sharesLab, state]] of parts.entries()) {
    const previous = parts[index - 1];
    await shared.prepare(sharesLab, previous && { state: previous[1] });
    steps.push(state);
  }
  await shared.remove();
  return steps.join(' ');
}

test('consecutive parts get one lab, which is gone before a part with its own cluster', async () => {
  expect(await night([true, 'passed'], [true, 'passed'], [false, 'passed'])).toBe(
    'up passed passed down passed',
  );
});

test('no part inherits the lab of a part that failed', async () => {
  expect(await night([true, 'failed'], [true, 'passed'])).toBe('up failed down up passed down');
});

test('a removal that was interrupted is finished at the end of the night', async () => {
  const remove = vi.fn<() => Promise<void>>().mockRejectedValueOnce(new Error('SIGINT')).mockResolvedValue();
  const shared = new SharedLab(
    () => Promise.resolve({ remove }),
    () => undefined,
  );
  await shared.prepare(true, undefined);
  await expect(shared.prepare(false, { state: 'passed' })).rejects.toThrow('SIGINT');
  await shared.remove();
  expect(remove).toHaveBeenCalledTimes(2);
});

test('a lab that cannot be created does not end the night', async () => {
  const lines: string[] = [];
  const shared = new SharedLab(
    () => Promise.reject(new Error('no engine')),
    (line) => void lines.push(line),
  );
  await shared.prepare(true, undefined);
  expect(lines.at(-1)).toMatch(/^no shared lab: .*no engine/);
});
