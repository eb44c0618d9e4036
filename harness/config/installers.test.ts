import { expect, test } from 'vitest';
import { parseInstallerFile } from './installers.ts';

test.each([
  [{ machine: { type: 'CONTROLPLANE' } }, { isControlPlane: true }],
  [{ machine: { type: 'Worker' } }, { isControlPlane: false }],
  [{ 'cluster-init': 'True' }, { startsCluster: true }],
  [{ 'kube-scheduler-arg': ['leader-elect=False'] }, { withoutElection: ['kube-scheduler'] }],
])('%j is read in any spelling that its program accepts', (document, expected) => {
  expect(parseInstallerFile('config.yaml', '', [document])).toMatchObject(expected);
});
