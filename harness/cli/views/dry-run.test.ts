import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { preview } from '../../advise/preview.ts';
import { renderPreview } from './dry-run.ts';

const TWO_FAULTS_ON_ONE_HOST = `hypothesis: same host
faults:
  - fault: delay
    target: vip-holder
    for: 30s
    meanwhile: [{ fault: isolate-host, target: vip-holder }]
`;

test('a scenario has no worst case if no flag lifts its refusal', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-dry-run-'));
  vi.stubEnv('HOLDFAST_STATE_DIR', folder);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'refused.scenario.yaml');
  writeFileSync(path, TWO_FAULTS_ON_ONE_HOST);
  const refused = await preview({ scenarios: [path], topology: 'stacked' });
  expect(renderPreview(refused, {})).toContain('cannot run here');
  expect(renderPreview(refused, {})).not.toContain('at worst');
  const liftable = refused.scenarios.map((one) => ({
    ...one,
    faults: [],
    refused: [{ reason: 'it cannot be undone', flag: '--allow-lasting-changes' }],
  }));
  expect(renderPreview({ ...refused, scenarios: liftable }, {})).toContain('at worst');
});
