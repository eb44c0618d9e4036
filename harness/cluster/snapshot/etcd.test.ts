import { expect, test } from 'vitest';
import { storedSnapshot } from '../../../test/no-lab/unit/snapshots/stored.ts';
import { valueIfRead } from '../../domain/snapshot.ts';
import { parseOutputSections } from '../sections.ts';
import { readEtcdMembers } from './etcd.ts';

const { design: topology } = storedSnapshot('defects/healthy.hosts');
const MEMBERS = [
  { ID: '1', name: 'cp-a' },
  { ID: '2', name: 'cp-b' },
];
const HEALTHY = `@@ health\n{"health":"true"}\n@@ members\n${JSON.stringify({ header: { member_id: '1' }, members: MEMBERS })}\n`;
const ERROR = 'curl: (28) Operation timed out after 3001 milliseconds\n';

// curl's error comes before or after the output of --write-out, depending on its version.
test.each([
  [`${ERROR}\n@@ address\n\n@@ connect\n0.000212\n`, 'timeout'],
  [`\n@@ address\n\n@@ connect\n0.000212\n${ERROR}`, 'timeout'],
  [`\n@@ address\n\n@@ connect\n0.000000\n${ERROR}`, undefined],
])('a member is slow only if it has accepted the connection: %j', async (output, cause) => {
  const read = (host: string, script: string) => {
    const isOwn = host === 'cp-a' && script.includes("@@ metrics'; curl");
    return Promise.resolve(parseOutputSections(isOwn ? HEALTHY : `@@ health\n${output}`));
  };
  const members = valueIfRead(await readEtcdMembers({ topology, read }));
  expect(members?.map(({ health }) => health)).toEqual(['healthy', { broken: 'does not answer', cause }]);
});
