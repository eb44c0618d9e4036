import { expect, test } from 'vitest';
import { treeOf } from '../../../test/support/source-tree.ts';
import { readInventory } from './inventory.ts';

const INI = `; ours
[masters] # three
cp[08:10]:2222 label="a b" # comment
[workers]
w-[a:c:2].corp
[cluster:children]
masters
workers
[cluster:vars]
from = "cluster"
`;
const YAML = `all:
  children:
    cluster:
      vars: { from: cluster }
      children:
        masters:
          hosts:
            'cp[08:10]:2222': { label: a b }
        workers:
          hosts:
            w-[a:c:2].corp:
`;

test.each([
  ['INI', INI],
  ['YAML', YAML],
])('reads ranges, children and variables in %s', (_, hosts) => {
  const read = readInventory(treeOf({ hosts }), 'hosts')?.hosts ?? [];
  expect(read.map(({ name }) => name)).toEqual(['cp08', 'cp09', 'cp10', 'w-a.corp', 'w-c.corp']);
  expect(read[0]?.groups.map(({ name }) => name)).toEqual(['masters', 'cluster']);
  expect(read[0]?.variables).toEqual({ from: 'cluster', label: 'a b' });
});

test("variables have Ansible's precedence, also in an inventory that is a folder", () => {
  const tree = treeOf({
    'prod/1-hosts': '[masters]\ncp e=line f=line\n[masters:vars]\na=section\n',
    'prod/2-groups': '[zone:children]\nmasters\n',
    'prod/group_vars/all/main.yml': '{ a: all, b: all, c: all }',
    'group_vars/all.yml': '{ b: playbook, c: playbook }',
    'prod/group_vars/zone': '{ c: parent, d: parent }',
    'prod/group_vars/masters.yaml': '{ d: child, e: child }',
    'prod/group_vars/masters_old.yaml': '{ d: other }',
    'prod/host_vars/cp.yml': 'f: host',
  });
  expect(readInventory(tree, 'prod', '.')?.hosts[0]?.variables).toEqual({
    ...{ a: 'all', b: 'playbook', c: 'parent' },
    ...{ d: 'child', e: 'line', f: 'host' },
  });
});

test.each([
  ['a script', '#!/bin/sh\ndate\n'],
  ['a plugin', 'plugin: amazon.aws.aws_ec2\n'],
  ['a template', '[masters]\n${address} ansible_user=root\n'],
  ['a file like /etc/hosts', '10.0.0.1 cp-1\n'],
  ['a huge range', 'cp[1:999999999]\n'],
  ['a range without a step', 'cp[1:3:0]\n'],
])('%s is no inventory', (_, hosts) => {
  expect(readInventory(treeOf({ hosts }), 'hosts')).toBeUndefined();
});
