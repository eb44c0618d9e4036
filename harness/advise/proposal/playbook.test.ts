import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readSourceTree } from './source-tree.ts';
import { choosePlaybooks } from './playbook.ts';

test('the runbooks of the example do not hide the site.yml that one of them imports', () => {
  const tree = readSourceTree(join(import.meta.dirname, '../../../examples/ansible'));
  expect(choosePlaybooks(tree).chosen).toMatchObject([{ path: 'site.yml' }]);
});
