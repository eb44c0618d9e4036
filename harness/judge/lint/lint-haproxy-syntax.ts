// Finds lines of an haproxy.cfg with which HAProxy does not start, at least in recent versions.
import { parseSections } from '../../config/haproxy/haproxy-syntax.ts';
import { controlLineIn } from '../../config/placeholders.ts';
import type { LintFinding } from '../../model/finding.ts';
import type { CfgFile } from './lint-haproxy.ts';

export function lintSyntax(cfg: CfgFile): readonly LintFinding[] {
  const outdated = (line: number, what: string, remedy: string): LintFinding => ({
    ...{ id: 'balancer-outdated', severity: 'weakness', where: `${cfg.file}:${line}`, what, remedy },
    consequence: 'HAProxy 2.6 and newer reject the file and do not start',
  });
  const found = parseSections(cfg.text).sections.flatMap(
    ({ words: [kind = '', name = '', address = ''], line, statements }) => {
      const lineOf = (keyword: string): number | undefined =>
        statements.find(({ words }) => words[0] === keyword)?.line;
      const [processes, server] = [lineOf('nbproc'), lineOf('server')];
      if (processes !== undefined)
        return outdated(processes, 'the file has nbproc', 'before an upgrade, make that line a comment');
      if (kind === 'frontend' && server !== undefined) return misplacedServer(`${cfg.file}:${server}`, name);
      return /^(listen|frontend)$/.test(kind) && address.includes(':')
        ? outdated(
            line,
            `${kind} ${name} has its address behind its name`,
            `move it to a line bind ${address}`,
          )
        : [];
    },
  );
  return [...found, ...lintLastLine(cfg)];
}

function misplacedServer(where: string, frontend: string): LintFinding {
  return {
    ...{ id: 'balancer-does-not-start', severity: 'mistake', where },
    what: `the frontend ${frontend} has a server`,
    consequence: 'HAProxy rejects the file and does not start',
    remedy: 'make that section a listen, or move its servers to its default_backend',
  };
}

/** Only a note, because a copy often loses what the original has. */
function lintLastLine({ file, text }: CfgFile): readonly LintFinding[] {
  if (text.endsWith('\n') || controlLineIn(text) !== undefined) return [];
  return [
    {
      ...{ id: 'balancer-file-unfinished', severity: 'note', where: `${file}:${text.split('\n').length}` },
      what: 'the last line has no line break',
      consequence: 'HAProxy 2.3 and newer take the file for truncated, and do not start',
      remedy: 'end the file with a line break',
    },
  ];
}
