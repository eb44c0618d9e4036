import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { expect, onTestFinished, test, vi } from 'vitest';
import { goodRun } from '../../test/fixtures/runs/good-run.ts';
import { reportOf } from '../../test/fixtures/runs/record-of.ts';
import type { RunReport } from '../report/report.ts';
import { toTrendRun } from '../report/trend/measures.ts';
import { sendNotifications } from './notify.ts';

const GOOD = reportOf(goodRun());

/** A server that answers the first request with an error. */
async function receiver(): Promise<{ readonly url: string; readonly bodies: string[] }> {
  const bodies: string[] = [];
  let requests = 0;
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      requests += 1;
      response.statusCode = requests === 1 ? 503 : 200;
      if (requests > 1) bodies.push(`${request.url ?? ''} ${body}`);
      response.end();
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, bodies };
}

function failed(): RunReport {
  const report = GOOD;
  const scenarios = report.result.scenarios.map((scenario) => ({ ...scenario, verdict: 'fail' as const }));
  return { ...report, result: { ...report.result, verdict: 'fail', scenarios } };
}

test('a run is summarized where holdfast.yaml says, and again after an error', async () => {
  vi.stubEnv('HOOK', 'secret');
  const { url, bodies } = await receiver();
  const slack = { url: `${url}/\${HOOK}`, format: 'slack', when: 'always' } as const;
  expect(await sendNotifications([slack], GOOD)).toEqual([]);
  expect(bodies).toHaveLength(1);
  expect(bodies[0]).toMatch(
    /^\/secret \{"text":"\*PASS\* Losing the active node .*\\nCluster “seed”, Kubernetes v1\.20\.2, .*\\nDo first: .*"\}$/,
  );
});

test('a measurement that nothing judged is not announced as a pass', async () => {
  const unjudged = { checks: ['scenario-completed'], changedByOthers: true } as const;
  const events = goodRun().map((one) => (one.type === 'scenario.started' ? { ...one, ...unjudged } : one));
  const { url, bodies } = await receiver();
  await sendNotifications([{ url, format: 'slack', when: 'always' }], reportOf(events));
  expect(bodies[0]).toContain('{"text":"*WATCHED* ');
});

test('a notification about problems is only sent if there are some', async () => {
  const { url, bodies } = await receiver();
  const json = { url, format: 'json', when: 'problem' } as const;
  expect(await sendNotifications([json], GOOD)).toEqual([]);
  expect(bodies).toEqual([]);
  await sendNotifications([json], failed());
  const message = JSON.parse(bodies[0]?.slice(2) ?? '') as Record<string, unknown>;
  expect(message).toMatchObject({ verdict: 'fail', cluster: 'seed', scenarios: [{ verdict: 'fail' }] });
});

test('a run that only the gate fails is a problem', async () => {
  const { url, bodies } = await receiver();
  const before = toTrendRun(GOOD.result);
  const scenarios = before.scenarios.map((one) => ({ ...one, measures: { 'API outage': 500 } }));
  await sendNotifications([{ url, format: 'slack', when: 'problem' }], {
    ...GOOD,
    earlier: [{ ...before, scenarios }],
  });
  expect(bodies[0]).toMatch(/\*WORSE\* .* the API outage grew from 0\.5 s to 3\.4 s/);
});

test('the gravest failure comes first, whichever scenario ran first', async () => {
  const report = failed();
  const scenarios = (['outage', 'recovery'] as const).flatMap((harm) =>
    report.result.scenarios.map((one) => ({
      ...one,
      name: harm,
      impact: [],
      violations: [{ check: 'outcome-as-expected', harm, subject: 'api', explanation: 'Down.' } as const],
    })),
  );
  const { url, bodies } = await receiver();
  await sendNotifications([{ url, format: 'slack', when: 'problem' }], {
    ...report,
    result: { ...report.result, scenarios },
  });
  expect(bodies[0]).toMatch(/• Fails – recovery .*• Fails – outage /);
});

test('an error does not show the URL', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await promisify(server.close.bind(server))();
  const unreachable = { url: `http://127.0.0.1:${port}/secret`, format: 'json', when: 'always' } as const;
  const [problem = ''] = await sendNotifications([unreachable], GOOD);
  expect(problem).toMatch(/^notification 1 \(json\) was not sent: .*ECONNREFUSED/);
  expect(problem).not.toContain('secret');
});
