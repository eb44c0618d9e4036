// Reconciles what lint reads in keepalived.conf with the other files of a lab, and with the answer of keepalived's own test.
import { readKeepalivedConfFiles } from '../../config/keepalived/keepalived-files.ts';
import { userFilesOn, userStaticPodOf } from '../../config/lab-files/host-files.ts';
import { userKeepalivedConfs } from '../../config/lab-files/programs.ts';
import { vipCandidateHosts } from '../../domain/description.ts';
import type { LintFinding } from '../../domain/finding.ts';
import { type SnapshotWithDesign, valueIfRead } from '../../domain/snapshot.ts';
import type { ReadableUserFiles } from '../../domain/topology/user-files.ts';

export const NO_SCRIPT_USER_ID = 'no-script-user';

export function createsScriptUser(files: ReadableUserFiles, host: string): boolean {
  return Object.entries(files.hosts[host] ?? {}).some(
    ([path, { source }]) =>
      /\/sysusers\.d\/.*\.conf$/.test(path) && /^\s*u!?\s+keepalived_script(\s|$)/m.test(files.read(source)),
  );
}

/** Drops a guess that keepalived has refuted, and keepalived's remarks about lines for which lint has a finding already. */
export function reconcileWithKeepalived<Finding extends LintFinding>(
  findings: readonly Finding[],
  { design, buildRemarks }: SnapshotWithDesign,
): readonly Finding[] {
  const isAsked = vipCandidateHosts(design).every(({ name }) => !userStaticPodOf(design, name, 'keepalived'));
  const lacksUser = valueIfRead(buildRemarks)?.some(({ text }) => text.includes('keepalived_script')) ?? true;
  // The findings from the hosts have no line numbers, so the lines come from the user's files.
  const inFiles = userKeepalivedConfs(design).flatMap((conf) =>
    readKeepalivedConfFiles([{ ...conf, configId: conf.host.split('.')[0] ?? '' }])
      .keepalivedFiles.flatMap(({ remarks }) => remarks)
      .map((remark) => ({ ...remark, host: conf.host })),
  );
  const sameInFiles = ({ id, what, where }: LintFinding): readonly LintFinding[] =>
    inFiles.filter((one) => one.id === id && one.what === what && where.startsWith(`${one.host}:`));
  const read = findings.flatMap(sameInFiles);
  const isRepeated = ({ id, severity, where }: LintFinding): boolean => {
    if (id !== 'program-ignores-setting' && id !== 'program-warns') return false;
    const [host = '', path = '', line] = where.split(':');
    const place = `${userFilesOn(design, host)[path]?.source}:${line}`;
    return read.some((one) => one.where === place && (severity === 'note' || one.severity === 'mistake'));
  };
  return findings
    .filter((one) => (one.id === NO_SCRIPT_USER_ID ? lacksUser || !isAsked : !isRepeated(one)))
    .map((one) => {
      const files = sameInFiles(one).map(({ where }) => where);
      return files.length > 0 ? { ...one, files } : one;
    });
}
