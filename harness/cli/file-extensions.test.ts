// The case of a file's extension does not matter, except in a folder of manifests.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { loadInventory } from '../cluster/survey/inventory.ts';
import { readClusterFiles } from '../config/cluster-files.ts';
import { readManifests } from '../config/manifests.ts';
import { loadTopology } from '../config/read-topology.ts';
import { explainError } from '../util/errors.ts';
import { variablesInYamlFiles } from './in-pod.ts';

function temporaryFile(name: string, text: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-extensions-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

/** Returns the error for a file, with the file's name replaced so that errors for different files can be compared. */
function errorFor(file: string, read: (file: string) => unknown): string {
  try {
    read(file);
  } catch (thrown) {
    return explainError(thrown).replaceAll(file, '<file>');
  }
  throw new Error(`${file} was accepted`);
}

const readClusterFile = (file: string): unknown => readClusterFiles([file]);

test('lab.YAML is a topology file, not the name of a built-in topology', () => {
  expect(errorFor('lab.YAML', loadTopology)).toBe(errorFor('lab.yaml', loadTopology));
});

test('a missing keepalived.CONF is reported as a missing file', () => {
  expect(errorFor('keepalived.CONF', readClusterFile)).toBe(errorFor('keepalived.conf', readClusterFile));
});

test.each([
  ['lab.YAML', 'hosts: [\n'],
  ['setup.SH', 'vrrp_instance VI_1 {\n'],
])('%s is rejected for the same reason as with a lower-case extension', (name, text) => {
  expect(errorFor(temporaryFile(name, text), readClusterFile)).toBe(
    errorFor(temporaryFile(name.toLowerCase(), text), readClusterFile),
  );
});

test('an inventory in prod.YML is read as YAML, and names the cluster prod', () => {
  // The quotes prevent the detection of YAML by the file's content.
  const path = temporaryFile('prod.YML', '"hosts":\n  - { name: cp-a, address: 192.0.2.1 }\n');
  expect(loadInventory(path).name).toBe('prod');
});

test('the variables of x.scenario.YAML are forwarded to the pod', () => {
  const path = temporaryFile('x.scenario.YAML', 'hypothesis: ${SHOP_URL} answers\n');
  expect(variablesInYamlFiles([path])).toEqual(['SHOP_URL']);
});

test('app.YAML is read as a manifest if it is named, but skipped in a folder, as by kubectl', () => {
  const path = temporaryFile('app.YAML', 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: app\n');
  expect(readManifests([path])).toHaveLength(1);
  expect(() => readManifests([dirname(path)])).toThrow('found no manifest');
});
