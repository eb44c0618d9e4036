// Clients reject the certificate of the apiserver that has the VIP.
//
// A certificate must be valid at this time and for the address that clients use (RFC 5280, section 6.1.3; RFC 9110, section 4.3.4). Each host
// has its own, so the fault shows only when the VIP moves there (kubernetes-sigs/kubespray#9098).
import { formatDuration } from '../../util/text.ts';
import { injectedFaults } from '../scenario-view.ts';
import { holdersAt } from '../timelines/vip-view.ts';
import { type Cause, clientOutages, clientSamples, hasFailedDuring, injection, spanOf } from './cause.ts';

export const rejectedCertificate: Cause = {
  name: 'rejected-certificate',
  title: 'Clients reject the certificate of the host that took the VIP',
  explanation:
    'Each apiserver has a certificate of its own. One that has expired, or is not valid for the VIP, shuts out all clients as soon as its host takes the VIP.',
  prove(record, result) {
    const outages = clientOutages(result).filter((outage) => hasFailedDuring(result, spanOf(outage)));
    const rejected = clientSamples(record).filter(
      ({ atMs, failure, detail = '' }) =>
        failure === 'tls' &&
        /certificate/i.test(detail) &&
        outages.some(({ startMs, endMs = Infinity }) => startMs <= atMs && atMs < endMs),
    );
    const [first, last] = [rejected[0], rejected.at(-1)];
    const [host, ...others] = first ? holdersAt(record, first.atMs) : [];
    if (!first || !last || host === undefined || others.length > 0) return undefined;
    const effectMs = last.atMs - first.atMs;
    return {
      steps: [
        ...injectedFaults(record)
          .filter(({ injected }) => injected.fromMs < first.atMs)
          .map((fault) => injection(fault)),
        {
          atMs: first.atMs,
          text: `${host} has the VIP, and clients reject its certificate: ${first.detail}`,
        },
        { atMs: last.atMs, text: 'a client rejects the certificate for the last time' },
      ],
      remedy: `Issue a new certificate for the apiserver on ${host}, with its present names and ${record.run.topology.vip.address} (with kubeadm: move apiserver.crt and apiserver.key away, then kubeadm init phase certs apiserver --config with the configuration of this cluster, and that address in certSANs): clients then reach the API ${formatDuration(effectMs)} earlier.`,
      effectMs,
    };
  },
};
