// Clients reject the certificate of the apiserver that they are sent to.
//
// A certificate must be current, and valid for the address that clients use (RFC 5280, section 6.1.3; RFC 9110, section 4.3.4). Each host
// has its own certificate, so a bad certificate shows only when clients reach that host (kubernetes-sigs/kubespray#9098).
import { isServedByHolder } from '../../domain/facts.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { formatDuration } from '../../util/text.ts';
import { injectedFaults, mastersOf } from '../scenario-view.ts';
import { holdersAt } from '../timelines/vip-view.ts';
import {
  API_USERS,
  type Cause,
  clientOutages,
  clientSamples,
  damageDuring,
  hasFailedDuring,
  injection,
  spanOf,
} from './cause.ts';

export const rejectedCertificate: Cause = {
  name: 'rejected-certificate',
  title: 'Clients reject the certificate of an apiserver',
  explanation:
    'Each apiserver has a certificate of its own. One that has expired, or is not valid for the VIP, shuts out the clients that are sent there. Health checks that do not verify it keep sending them.',
  consequences: ['impaired-holder-keeps-vip'],
  explains: API_USERS,
  prove(record, result) {
    const outages = clientOutages(result).filter((outage) => hasFailedDuring(result, spanOf(outage)));
    const rejected = clientSamples(record).filter(
      ({ atMs, failure, detail = '' }) =>
        failure === 'tls' &&
        /certificate/i.test(detail) &&
        outages.some(({ startMs, endMs = Infinity }) => startMs <= atMs && atMs < endMs),
    );
    const [first, last] = [rejected[0], rejected.at(-1)];
    const [host, ...others] = first ? suspectsAt(record, first.atMs) : [];
    if (!first || !last || host === undefined || others.length > 0) return undefined;
    const effectMs = last.atMs - first.atMs;
    return {
      steps: [
        ...injectedFaults(record)
          .filter(({ injected }) => injected.fromMs < first.atMs)
          .map((fault) => injection(fault)),
        {
          atMs: first.atMs,
          text: `clients reach ${host}, and reject its certificate: ${first.detail}`,
        },
        { atMs: last.atMs, text: 'a client rejects the certificate for the last time' },
      ],
      remedy: `Issue a new certificate for the apiserver on ${host}, with its present names and ${record.run.topology.vip.address} (with kubeadm: move apiserver.crt and apiserver.key away, then kubeadm init phase certs apiserver --config with the configuration of this cluster, and that address in certSANs): clients then reach the API ${formatDuration(effectMs)} earlier.`,
      effectMs,
    };
  },
};

/**
 * Returns the hosts whose certificate clients may have rejected. A failed handshake does not show which server a load balancer chose, so
 * behind a load balancer the suspects are the hosts that a fault impairs.
 */
function suspectsAt(record: ScenarioRecord, atMs: number): readonly string[] {
  const { topology } = record.run;
  if (isServedByHolder(topology)) return holdersAt(record, atMs);
  const damage = damageDuring(record, { fromMs: atMs, toMs: atMs });
  return mastersOf(record).filter((host) => damage.impairment(host) !== undefined);
}
