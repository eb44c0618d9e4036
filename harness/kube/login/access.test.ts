// Credentials that expire during a long watch. The clock is simulated.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeEach, expect, test, vi } from 'vitest';
import { CredentialRenewer } from './access.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-renewal-'));
const kubeconfig = join(folder, 'config');
afterAll(() => rmSync(folder, { recursive: true }));
beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function logIn(token: string): void {
  const config = {
    clusters: [{ name: 'lab', cluster: { server: 'https://127.0.0.1:1' } }],
    users: [{ name: 'me', user: { token } }],
    contexts: [{ name: 'lab', context: { cluster: 'lab', user: 'me' } }],
    'current-context': 'lab',
  };
  writeFileSync(kubeconfig, JSON.stringify(config));
}

test('after an expired login, new credentials are used within a minute', async () => {
  const seen: string[] = [];
  const problems: string[] = [];
  const headers = { Authorization: 'Bearer one' };
  logIn('one');
  const renewal = new CredentialRenewer({
    choice: { kubeconfig },
    first: { headers, certPem: undefined, keyPem: undefined, expiresMs: Infinity },
    onRenewed: ({ headers: now }) => seen.push(String(now?.Authorization)),
    onProblem: (text) => problems.push(text),
  });
  const forSeconds = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second += 1) {
      if (seen.length === 0) renewal.rejected();
      await vi.advanceTimersByTimeAsync(1_000);
    }
  };
  await forSeconds(3_600);
  expect(problems).toEqual([expect.stringContaining('the API rejects the credentials')]);
  logIn('two');
  await forSeconds(61);
  expect(seen).toEqual(['Bearer two']);
  await forSeconds(3_600);
  renewal.stop();
  expect(seen).toHaveLength(1);
  expect(problems).toHaveLength(1);
});
