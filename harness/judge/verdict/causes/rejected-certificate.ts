// Clients reject the certificate of the apiserver that they are sent to.
//
// A certificate must be current, and valid for the address that clients use (RFC 5280, section 6.1.3; RFC 9110, section 4.3.4). Each host
// has its own certificate, so a bad certificate shows only when clients reach that host (kubernetes-sigs/kubespray#9098).
import { isApiServedByVipHolder } from '../../../domain/facts.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { formatDuration } from '../../../util/text.ts';
import { injectedFaults, controlPlaneNodesOf } from '../../timeline/scenario-view.ts';
import { vipHoldersAt } from '../../timeline/vip-view.ts';
import {
  vipReleases,
  API_DEPENDENT_SUBJECTS,
  type Cause,
  apiClientOutages,
  apiClientSamples,
  damageDuring,
  hasViolationDuring,
  injectionStep,
  outageSpan,
} from './cause.ts';

export const rejectedCertificate: Cause = {
  name: 'rejected-certificate',
  title: 'Clients reject the certificate of an apiserver',
  explanation:
    'Each apiserver has a certificate of its own. One that has expired, or is not valid for the VIP, shuts out the clients that are sent there. Health checks that do not verify it keep sending them.',
  consequences: ['impaired-holder-keeps-vip'],
  setting: undefined,
  explains: API_DEPENDENT_SUBJECTS,
  prove(record, result) {
    const outages = apiClientOutages(result).filter((outage) =>
      hasViolationDuring(result, outageSpan(outage)),
    );
    const rejected = apiClientSamples(record).filter(
      ({ atMs, failure, detail = '' }) =>
        failure === 'tls' &&
        /certificate/i.test(detail) &&
        outages.some(({ startMs, endMs = Infinity }) => startMs <= atMs && atMs < endMs),
    );
    const [first, last] = [rejected[0], rejected.at(-1)];
    const [host, ...others] = first ? suspectedCertificateHosts(record, first.atMs) : [];
    if (!first || !last || host === undefined || others.length > 0) return undefined;
    const effectMs = last.atMs - first.atMs;
    return {
      steps: [
        ...injectedFaults(record)
          .filter(({ injected }) => injected.fromMs < first.atMs)
          .map((fault) => injectionStep(fault)),
        {
          atMs: first.atMs,
          text: `clients reach ${host}, and reject its certificate: ${first.detail}`,
        },
        { atMs: last.atMs, text: 'a client rejects the certificate for the last time' },
      ],
      remedy: `Issue a new certificate for the apiserver on ${host}, with its present names and ${record.run.topology.vip.address} (with kubeadm: move apiserver.crt and apiserver.key away, then kubeadm init phase certs apiserver --config with the configuration of this cluster, and that address in certSANs): clients then reach the API ${formatDuration(effectMs)} earlier.`,
      effectMs,
      untilMs:
        vipReleases(record).find((one) => one.host === host && one.atMs > first.atMs)?.atMs ?? Infinity,
    };
  },
};

/**
 * Returns the hosts whose certificate clients may have rejected. A failed handshake does not show which server a load balancer chose, so
 * behind a load balancer the suspects are the hosts that a fault impairs.
 */
function suspectedCertificateHosts(record: ScenarioRecord, atMs: number): readonly string[] {
  const { topology } = record.run;
  if (isApiServedByVipHolder(topology)) return vipHoldersAt(record, atMs);
  const damage = damageDuring(record, { fromMs: atMs, toMs: atMs });
  return controlPlaneNodesOf(record).filter((host) => damage.impairment(host) !== undefined);
}
