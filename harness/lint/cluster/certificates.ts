// Finds certificates that have expired or will expire soon.
import type { LintFinding } from '../../domain/finding.ts';
import type { CertificateInUse } from '../../domain/inspection.ts';
import { pluralize } from '../../util/text.ts';
import { mistakeRule, defineRuleSet, weaknessRule } from '../rule.ts';

export const CERTIFICATE_RULES = defineRuleSet({
  subject: 'Certificates',
  needs: ['certificates'],
  rules: {
    'certificate-expired': mistakeRule(
      'A certificate in use has expired.',
      'Renew it, and restart the programs that use it.',
      { isBrokenNow: true },
    ),
    'certificate-expires': weaknessRule(
      'A certificate expires within 30 days, or a CA certificate within 180 days.',
      'Renew the certificate, or rotate the CA step by step.',
    ),
  },
  check: ({ certificates, takenAtMs = 0 }) => {
    const first = certificates.toSorted((one, other) => one.untilMs - other.untilMs).slice(0, 1);
    return {
      findings: lintCertificates(certificates, takenAtMs),
      checked: first.map(
        ({ where, untilMs }) =>
          `${pluralize(certificates.length, 'certificate')}; first to expire: ${where} on ${formatIsoDate(untilMs)}`,
      ),
    };
  },
});

const DAY_MS = 86_400_000;
/** Only a certificate in the last tenth of its lifetime is reported, because automatic renewal would have happened before then. */
const WARNING_SHARE_OF_LIFETIME = 0.1;
const EXPIRY_WARNING_DAYS = 30;
/** A CA needs an earlier warning, because all programs must trust the new CA before its certificates can be used. */
const CA_EXPIRY_WARNING_DAYS = 180;

const EXPIRY_INCIDENT_URLS = [
  'https://github.com/kubernetes/apiserver/issues/102',
  'https://www.syseleven-status.net/incident/487',
];

export function lintCertificates(
  certificates: readonly CertificateInUse[],
  nowMs: number,
): readonly LintFinding[] {
  return certificates.flatMap((certificate): readonly LintFinding[] => {
    const { where, isCa, fromMs, untilMs } = certificate;
    const leftMs = untilMs - nowMs;
    const soonMs = (isCa ? CA_EXPIRY_WARNING_DAYS : EXPIRY_WARNING_DAYS) * DAY_MS;
    if (leftMs > Math.min(soonMs, WARNING_SHARE_OF_LIFETIME * (untilMs - fromMs))) return [];
    const what = isCa ? 'the certificate of an authority' : 'a certificate';
    const isExpired = leftMs <= 0;
    return [
      {
        id: isExpired ? 'certificate-expired' : 'certificate-expires',
        severity: isExpired ? 'mistake' : 'weakness',
        where,
        what: isExpired
          ? `${what} expired on ${formatIsoDate(untilMs)}`
          : `${what} expires on ${formatIsoDate(untilMs)}, in ${pluralize(Math.floor(leftMs / DAY_MS), 'day')}`,
        consequence: isCa
          ? 'from then on, no certificate that it signed is valid, so that the parts of the control plane reject each other'
          : 'from then on, connections with it fail, of all control-plane nodes at once if they were installed together',
        remedy: isCa
          ? 'replace the authority step by step (kubernetes.io: "Manual Rotation of CA Certificates")'
          : 'renew it and restart the programs that use it; with kubeadm: kubeadm certs renew all',
        seenIn: EXPIRY_INCIDENT_URLS,
      },
    ];
  });
}

/** Returns a date such as "2027-10-02". */
function formatIsoDate(epochMs: number): string {
  return new Date(epochMs).toISOString().slice(0, 10);
}
