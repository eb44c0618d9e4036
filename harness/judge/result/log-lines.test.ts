import { expect, test } from 'vitest';
import { goodRun, MOMENTS } from '../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../test/fixtures/runs/record-of.ts';
import type { LogLine } from '../../record/events.ts';
import { linesClosestToKeyEvents, collapseRepeatedLines, isRelevantLogLine } from './log-lines.ts';
import { judgeScenario } from '../assembly/judge.ts';

const judged = judgeScenario(recordOf(goodRun()));
/** Only the fault is left to be close to. */
const result = { ...judged, outages: [], vip: { ...judged.vip, moves: [] } };
const line = (atMs: number, text: string, own: Partial<LogLine> = {}): LogLine => {
  return { atMs, host: 'cp-a', program: 'etcd', text, ...own };
};

test.each([
  'E controller.go:145] "Failed to ensure lease exists, will retry"',
  'W logging.go:55] [core] grpc: addrConn.createTransport failed to connect',
  '{"level":"warn","caller":"rafthttp/probing_status.go:68","msg":"prober detected unhealthy status"}',
  '{"level":"info","logger":"raft","msg":"8e9e05c52164694d became candidate at term 5"}',
  'W | rafthttp: health check for peer 2c7c8f1a0c5d4e3b could not connect',
  'level=warning msg="cleaning up after shim disconnected"',
  '[WARNING]  (8) : Server apiserver/cp-a is DOWN, reason: Layer4 timeout',
  '(VI_1) Entering MASTER STATE',
  'Script `check_apiserver` now returning 1',
  'I leaderelection.go:257] attempting to acquire leader lease kube-system/kube-scheduler...',
  'E pod_workers.go:1301] "Error syncing pod" err="… back-off 1m20s restarting failed container=kube-vip"',
  'I log.go:245] http: TLS handshake failure: x509: certificate has expired or is not yet valid',
  'I reflector.go:568] "Warning: watch ended with error" err="… http2: client connection lost"',
  'I secure_serving.go:211] Serving securely on [::]:6443',
  'systemd: keepalived.service: Main process exited, code=killed, status=9/KILL',
  'systemd: Started Etcd Server.',
])('tells of an outage: %s', (text) => {
  expect(isRelevantLogLine(text)).toBe(true);
});

test.each([
  'I shared_informer.go:356] "Caches are synced" controller="node_authorizer"',
  'level=info msg="loading plugin" id=io.containerd.nri.v1.nri',
  '{"level":"info","caller":"fileutil/purge.go:65","msg":"started to purge file"}',
  'Sending gratuitous ARP on eth0 for 10.10.102.100',
  'systemd: /etc/systemd/system/etcd.service.d/10.conf:3: Failed to parse resource value, ignoring: infinity',
])('tells nothing of an outage: %s', (text) => {
  expect(isRelevantLogLine(text)).toBe(false);
});

test('lines that differ only in durations are counted for some seconds', () => {
  const lines = [
    line(0, 'took 1.5ms'),
    line(100, 'peer 10.0.0.2 lost'),
    line(200, 'took 230.25ms'),
    line(300, 'took 7s', { host: 'cp-b' }),
    line(400, 'peer 10.0.0.3 lost'),
    line(9_999, 'took 2ms'),
    line(10_000, 'took 3ms'),
  ];
  expect(collapseRepeatedLines(lines)).toEqual([
    line(0, 'took 1.5ms', { times: 3 }),
    line(100, 'peer 10.0.0.2 lost'),
    line(300, 'took 7s', { host: 'cp-b' }),
    line(400, 'peer 10.0.0.3 lost'),
    line(10_000, 'took 3ms'),
  ]);
});

test('of a message with different details, three lines are kept', () => {
  const watch = (atMs: number, resource: string): LogLine =>
    line(atMs, `E reflector.go:205] "Failed to watch" err="cannot list ${resource}"`);
  const resources = ['pods', 'nodes', 'services', 'leases', 'pods', 'jobs'];
  expect(collapseRepeatedLines(resources.map((resource, index) => watch(index, resource)))).toEqual([
    { ...watch(0, 'pods'), times: 2 },
    watch(1, 'nodes'),
    { ...watch(2, 'services'), times: 3 },
  ]);
});

test('the lines closest to the fault are kept, and no program hides the others', () => {
  const { faultFromMs } = MOMENTS;
  const loud = Array.from({ length: 1000 }, (_, index) => line(faultFromMs + index, `error ${index}`));
  const quiet = line(faultFromMs + 800, 'Entering MASTER STATE', { program: 'keepalived' });
  const lines = [line(faultFromMs - 4_000, 'early error'), ...loud, quiet];
  expect(linesClosestToKeyEvents(lines, result, { lines: 4, bytes: 64_000 })).toEqual([
    ...loud.slice(0, 3),
    quiet,
  ]);
  const size = JSON.stringify(loud[0]).length;
  expect(linesClosestToKeyEvents(loud, result, { lines: 400, bytes: 2.5 * size })).toEqual(loud.slice(0, 2));
});
