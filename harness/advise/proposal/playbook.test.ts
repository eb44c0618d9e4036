import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readSourceTree } from '../../config/repository/source-tree.ts';
import { choosePlaybook } from './playbook.ts';

test('the runbooks of the example do not hide the site.yml that one of them imports', () => {
  const tree = readSourceTree(join(import.meta.dirname, '../../../examples/ansible'));
  expect(choosePlaybook(tree).chosen?.path).toBe('site.yml');
});
