// docs/settings-reference.md follows from the schema of holdfast.yaml.
import { expect, test } from 'vitest';
import { settingsJsonSchema } from '../../../../harness/run/options/settings-file.ts';
import { code, expectPage, prose, table } from '../../../support/generated-page.ts';
import { keysOf } from '../../../support/schema-keys.ts';

const INTRODUCTION = `# holdfast.yaml reference

This page lists every key of \`holdfast.yaml\`. [Set limits and add probes](settings.md) is the guide, with examples. Editors can complete and check the file with [its JSON Schema](settings.schema.json).

All top-level keys are optional. \`<name>\` stands for a name of your choice, and \`[]\` for each entry of a list.`;

/** For keys whose schema has no description, or only an example. */
const MEANINGS: Readonly<Record<string, string>> = {
  'clusters.<name>.name': 'name of the cluster (default: its key under `clusters`)',
  'clusters.<name>.ssh': '[SSH settings](topology-reference.md#ssh) for all hosts',
  'clusters.<name>.hosts':
    'the hosts, each with `name`, and optionally `address`, `ssh` and `power` [as in a topology](topology-reference.md#hosts)',
  'clusters.<name>.observer':
    'the machine that sends the probes, with `name`, `address` and `ssh` (default: `local`, this machine)',
  'clusters.<name>.protect': 'names of hosts that no fault may affect',
  'clusters.<name>.endpoint': 'address at which clients reach the API, as `host` or `host:port`',
  'clusters.<name>.upgrade': 'the release and the commands for [an upgrade](topology-reference.md#upgrade)',
  'probes.<name>.every':
    'time between two requests, from `100ms` to `60s` (default: `500ms`; for a command, `1s`)',
  'probes.<name>.timeout':
    'time after which a request has failed, from `100ms` to `60s` (default: `2s`; for a command, `3s`)',
  'prometheus.url': 'base URL of the Prometheus server',
  'prometheus.queries': 'PromQL queries by name; a query holds while it returns a result',
  notify: 'webhooks that receive the summary of each run',
  'notify[].url': 'URL of the webhook',
  'notify[].format': '`slack` sends only the text of the summary (default: `json`)',
};

test('docs/settings-reference.md has every key of holdfast.yaml', async () => {
  const keys = keysOf(settingsJsonSchema(), (path) => path.startsWith('clusters.'));
  expect(keys.map(({ path }) => path)).toEqual(expect.arrayContaining(Object.keys(MEANINGS)));
  const rows = keys.map(({ path, type, isRequired, description = '' }) => {
    const meaning = MEANINGS[path] ?? prose(description);
    expect(meaning, `describe ${path} in its schema`).not.toBe('');
    return [code(path), type, isRequired ? 'yes' : '', meaning];
  });
  await expectPage('settings-reference.md', [
    INTRODUCTION,
    table(['key', 'type', 'required', 'meaning'], rows),
  ]);
});
