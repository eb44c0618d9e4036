// An operator that does nothing but elect a leader. Like most operators, it exits when it cannot renew its Lease in time.
// GET / succeeds while there is a leader: the other replica asks the leader.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { request } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';

const { POD_IP, KUBERNETES_SERVICE_HOST, LEASE_DURATION_S, RENEW_DEADLINE_S, RETRY_PERIOD_S } = process.env;
const LEASE = '/apis/coordination.k8s.io/v1/namespaces/example/leases/operator';
const PORT = 8080;
const REQUEST_TIMEOUT_MS = 2000;

const account = (file) => readFileSync(`/var/run/secrets/kubernetes.io/serviceaccount/${file}`, 'utf8');

function askApi(method, body) {
  const headers = { authorization: `Bearer ${account('token')}`, 'content-type': 'application/json' };
  const target = { host: KUBERNETES_SERVICE_HOST, path: LEASE, ca: account('ca.crt'), agent: false };
  return new Promise((resolve, reject) => {
    request({ ...target, method, headers, signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) }, (response) => {
      if (response.statusCode !== 200) reject(new Error(`HTTP ${response.statusCode}`));
      response.toArray().then((chunks) => resolve(Buffer.concat(chunks).toString()), reject);
    })
      .on('error', reject)
      .end(JSON.stringify(body));
  });
}

/** The Lease as it was last seen, and since when. Clocks of other hosts are not used. */
const seen = { holder: undefined, renewTime: undefined, sinceMs: 0, isMine: false };

async function tryToLead() {
  const lease = JSON.parse(await askApi('GET'));
  const { holderIdentity: holder, renewTime } = lease.spec;
  if (renewTime !== seen.renewTime) Object.assign(seen, { holder, renewTime, sinceMs: Date.now() });
  const hasExpired = Date.now() - seen.sinceMs > 1000 * LEASE_DURATION_S;
  if (holder && !seen.isMine && !hasExpired) return false;
  lease.spec = {
    holderIdentity: POD_IP,
    leaseDurationSeconds: Number(LEASE_DURATION_S),
    renewTime: new Date().toISOString().replace('Z', '000Z'),
  };
  await askApi('PUT', lease);
  seen.isMine = true;
  return true;
}

async function hasLeader(isForwarded) {
  if (seen.isMine || isForwarded || !seen.holder) return seen.isMine;
  const answer = await fetch(`http://${seen.holder}:${PORT}/forwarded`, {
    signal: AbortSignal.timeout(1000),
  });
  await answer.text();
  return answer.ok;
}

createServer(async ({ url }, response) => {
  const works = await hasLeader(url === '/forwarded').catch(() => false);
  response.writeHead(works ? 200 : 503).end(works ? 'a leader works\n' : 'no leader\n');
}).listen(PORT);
process.on('SIGTERM', () => process.exit());

function giveUp() {
  console.error('leader election lost');
  process.exit(1);
}

for (let deadline; ; await sleep(1000 * RETRY_PERIOD_S)) {
  const leads = await tryToLead().catch((error) => console.error(`the Lease: ${error.message}`));
  if (!leads) continue;
  clearTimeout(deadline);
  deadline = setTimeout(giveUp, 1000 * RENEW_DEADLINE_S);
}
