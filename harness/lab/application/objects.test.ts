import { expect, test } from 'vitest';
import { type Installation, type LabObject, objectsOfInstallation } from './objects.ts';

function object(
  kind: string,
  name: string,
  namespace?: string,
  more: { owner?: string; definition?: string } = {},
): LabObject {
  const ownerReferences = more.owner && [{ uid: more.owner }];
  return {
    kind,
    uid: name,
    path: name,
    definition: more.definition,
    metadata: { name, namespace, ownerReferences },
  } as LabObject;
}

const BEFORE = [
  object('Namespace', 'default'),
  object('ReplicaSet', 'logapi', 'default'),
  object('CustomResourceDefinition', 'blocks'),
];
const DURING = [
  object('Namespace', 'shop'),
  object('ReplicaSet', 'web', 'default'),
  object('CustomResourceDefinition', 'orders'),
  object('Pod', 'logapi-2', 'default', { owner: 'logapi' }),
  object('Block', 'block-of-pod-network', undefined, { definition: 'blocks' }),
  object('ConfigMap', 'ledger', 'holdfast'),
];
const LATER = [
  object('ConfigMap', 'leader', 'shop'),
  object('Pod', 'web-2', 'default', { owner: 'web' }),
  object('Order', 'order', 'default', { definition: 'orders' }),
  object('ConfigMap', 'by-hand', 'default'),
];
const OWN = ['shop', 'web', 'orders', 'leader', 'web-2', 'order'];

const uids = (objects: readonly LabObject[]): string[] => objects.map(({ uid }) => uid);
const removed = (installation: Installation): string[] =>
  uids(objectsOfInstallation([...BEFORE, ...DURING, ...LATER], installation));

test("an installation includes what it creates later, but neither the lab's objects nor those added by hand", () => {
  expect(removed({ objects: [], before: uids(BEFORE), after: uids([...BEFORE, ...DURING]) })).toEqual(OWN);
});

test('a killed installation includes everything since its start', () => {
  expect(removed({ objects: [], before: uids(BEFORE) })).toEqual([...OWN, 'by-hand']);
});

test('the record of an earlier version has only the objects of the manifests', () => {
  const objects = [
    ['Namespace', 'shop'],
    ['Namespace', 'default'],
    ['ReplicaSet', 'web'],
  ].map(([kind = '', name = '']) => ({ apiVersion: 'v1', kind, metadata: { name } }));
  expect(removed({ objects })).toEqual(['shop', 'web', 'leader', 'web-2']);
});
