// lint calls an edited file a mistake if the real program refuses it, and never says "does not start" of one that it accepts.
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { lint } from '../../../harness/advise/lint-files.ts';
import { UsageError } from '../../../harness/util/errors.ts';
import { edited, HAPROXY, KEEPALIVED, written } from '../../no-lab/unit/advice/files.ts';
import { NGINX } from '../../no-lab/unit/advice/installer-remedies.ts';

const SPLIT = edited(
  HAPROXY,
  'listen api\n  bind :8443',
  'frontend front\n  bind :8443\n  default_backend api\nbackend api\n  balance roundrobin',
);

/** `head` is not edited. */
const PROGRAMS = [
  { name: 'haproxy.cfg', text: SPLIT, check: ['haproxy', '-c', '-f'], refusal: 'balancer-does-not-start' },
  {
    name: 'keepalived.conf',
    head: 'global_defs {\n  enable_script_security\n  script_user root\n}\n',
    text: KEEPALIVED,
    check: ['keepalived', '-t', '-f'],
    refusal: 'setting-ignored',
  },
  {
    name: 'nginx.conf',
    head: 'include /usr/share/nginx/modules-available/mod-stream.conf;\n',
    text: NGINX,
    check: ['nginx', '-e', 'stderr', '-t', '-c'],
    refusal: 'balancer-does-not-start',
  },
];

/** Each line left out and doubled, and each word left out and without its second letter. */
function editsOf(text: string): readonly (readonly [what: string, text: string])[] {
  const lines = text.split('\n');
  return lines.flatMap((line, at) => {
    if (line === '') return [];
    const words = [...line.matchAll(/[^\s;"]+/g)];
    const variants = [
      '',
      `${line}\n${line}`,
      ...words.flatMap(({ 0: word, index }) =>
        ['', word.replace(/^([a-z])[a-z]/i, '$1')]
          .filter((other) => other !== word)
          .map((other) => `${line.slice(0, index)}${other}${line.slice(index + word.length)}`),
      ),
    ];
    return variants.map(
      (variant) => [`${line.trim()} → ${variant.trim()}`, lines.with(at, variant).join('\n')] as const,
    );
  });
}

test.each(PROGRAMS)('$name', ({ name, head = '', text, check: [program = '', ...flags], refusal }) => {
  const isRefused = (path: string): boolean =>
    spawnSync(program, [...flags, path], { timeout: 10_000 }).status !== 0;
  expect(written({ [name]: head + text }).map(isRefused)).toEqual([false]);
  const trials = editsOf(text).map(([what, edit]) => {
    const [path = ''] = written({ [name]: head + edit });
    return { what, isRefused: isRefused(path), ...verdictOn(path, refusal) };
  });
  const refused = trials.filter((one) => one.isRefused);
  const missed = refused.filter(({ isFaulted }) => !isFaulted).map(({ what }) => what);
  console.log(
    `${name}: ${refused.length - missed.length} of ${refused.length} refused edits found; not found:\n${missed.join('\n')}`,
  );
  expect(trials.filter((one) => !one.isRefused && one.isCalledRefused).map(({ what }) => what)).toEqual([]);
  expect(missed.length).toBeLessThanOrEqual(refused.length / 10);
});

function verdictOn(
  path: string,
  refusal: string,
): { readonly isFaulted: boolean; readonly isCalledRefused: boolean } {
  try {
    const mistakes = lint([path]).flatMap(({ findings }) =>
      findings.filter(({ severity }) => severity === 'mistake'),
    );
    return { isFaulted: mistakes.length > 0, isCalledRefused: mistakes.some(({ id }) => id === refusal) };
  } catch (thrown) {
    if (!(thrown instanceof UsageError)) throw thrown;
    return { isFaulted: true, isCalledRefused: false };
  }
}
