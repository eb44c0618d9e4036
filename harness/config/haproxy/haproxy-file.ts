// Parses and validates an haproxy.cfg for the `balancers` section of a snapshot.
import type { BalancerFile } from '../../domain/balancer.ts';
import { findTemplateControlLine } from '../placeholders.ts';
import { refuseByteOrderMark } from '../user-file.ts';
import { parseHaproxyCfg } from './haproxy-cfg.ts';
import { validateHaproxyCfg } from './haproxy-refusals.ts';
import { parseHaproxySections } from './haproxy-syntax.ts';

/** @throws UsageError if the file is too large */
export function readHaproxyFile({
  file,
  text,
}: {
  readonly file: string;
  readonly text: string;
}): BalancerFile {
  const parsed = parseHaproxySections(text, file);
  const { proxies, ...cfg } = parseHaproxyCfg(text, parsed);
  const templateLine = findTemplateControlLine(text);
  const { refusals, unjudged } = validateHaproxyCfg(parsed, proxies, templateLine !== undefined);
  const unfinished = {
    line: text.split('\n').length,
    what: 'the last line has no line break',
    remedy: 'end the file with a line break',
    kind: 'unfinished',
  } as const;
  return {
    file,
    program: 'HAProxy',
    ...cfg,
    unjudged,
    ...(templateLine !== undefined && { templateLine }),
    refusals: [
      ...refuseByteOrderMark(text),
      ...refusals,
      ...socketsInFoldersOfRun(text),
      ...(text.endsWith('\n') || templateLine !== undefined ? [] : [unfinished]),
    ],
  };
}

/** /run is empty after a boot. */
function socketsInFoldersOfRun(text: string): BalancerFile['refusals'] {
  return text.split('\n').flatMap((line, index) => {
    const [, folder] = /^\s*stats\s+socket\s+((?:\/var)?\/run\/\S+)\/[^/\s]+/.exec(line) ?? [];
    if (folder === undefined) return [];
    return {
      line: index + 1,
      what: `the stats socket is in ${folder}, which a boot removes`,
      remedy: `unless your package creates it, as Debian's does, let a file in /etc/tmpfiles.d create ${folder}`,
      kind: 'needs-folder',
    };
  });
}
