// Plants passwords of any characters in a cluster's files, and looks for their pieces in the copy.
// For a longer search: HOLDFAST_TEST_SEED=new HOLDFAST_TEST_RUNS=20 npx vitest run harness/lab/copy/planted
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { copyWithPlanting, type Place } from '../../../test/support/planted-secrets.ts';

/** The pieces are ordinary letters and digits, so that nothing but its place reveals a password. */
const PIECES = ['tulip', '104711', 'Quince'];
const character = fc.oneof(
  fc.constantFrom(...String.raw` "'\#!$@:;/&|{}()<>=,%*?-`, '`', '\t'),
  fc.string({ unit: 'grapheme', minLength: 1, maxLength: 1 }),
);
const filler = fc.string({ unit: character, maxLength: 4 });
const passwords = fc
  .tuple(
    filler,
    fc.shuffledSubarray(PIECES, { minLength: 1 }),
    fc.array(filler, { minLength: 3, maxLength: 3 }),
  )
  .map(([first, pieces, fillers]) => `${first}${pieces.map((one, at) => `${one}${fillers[at]}`).join('')}`);

type Quoting = (text: string) => string;
const single: Quoting = (text) => `'${text.replaceAll("'", `'\\''`)}'`;
const double: Quoting = (text) => `"${text.replaceAll(/["\\$`]/g, '\\$&')}"`;
const escaped: Quoting = (text) => text.replaceAll(/[^\w]/gu, '\\$&');
const haproxyEscaped: Quoting = (text) => text.replaceAll(/[ "'#\\]/g, '\\$&').replaceAll('\t', '\\t');
const json: Quoting = (text) => JSON.stringify(text);

const SHELL = [single, double, escaped];
const HAPROXY = [single, double, haproxyEscaped];

/** «…» encloses a word that is quoted, and § is the password. */
type Planting = readonly [place: Place, text: string, quotings: readonly Quoting[]];

const KNOWN_PLACES: readonly Planting[] = [
  ['keepalived', 'vrrp_instance B {\n authentication {\n auth_pass «§»\n }\n}', [String, json]],
  ['keepalived', '$WORD=«§»\nvrrp_instance B {\n authentication {\n auth_pass $WORD\n }\n}', [String]],
  ['keepalived', '! was «§»', [String]],
  ['haproxy', 'stats auth «admin:§»', [...HAPROXY, String]],
  ['haproxy', 'userlist a\n user ann insecure-password «§» groups ops', HAPROXY],
  ['haproxy', 'global\n presetenv W «§»\nlisten a\n stats auth "admin:${W}"', HAPROXY],
  ['haproxy', 'http-check send hdr Authorization «Bearer §»', HAPROXY],
  ['haproxy', 'http-request set-header X-Api-Key «§»', HAPROXY],
  ['haproxy', 'option httpchk GET / HTTP/1.1\\r\\nX-Check:\\ «§»', [haproxyEscaped]],
  ['haproxy', 'maxconn 10 # «§»', [String]],
  ['nginx', 'proxy_set_header Authorization «Basic §»;', [json]],
  ['check', 'curl -fu «4711:§» https://localhost:6443/readyz', SHELL],
  ['check', 'curl «ann:§»@localhost:6443/readyz', SHELL],
  ['check', 'A=«§»\nB="$A"\ncurl --user "ann:$B" localhost', SHELL],
  ['notify', 'curl -H «X-Auth-Token: §» localhost', SHELL],
  ['sourced', 'export DB_PASSWORD=«§»', SHELL],
  ['unit', 'Environment=«API_TOKEN=§» A=1', [json]],
  ['environment', 'SMTP_PASSWORD=«§»', [double, escaped]],
  ['pod', 'env: [{ name: bgp_peers, value: «10.0.0.1:65000:§:false» }]', [json]],
  ['pod', 'args: [--peerPass, «§»]', [json]],
  ['kubeadm', 'apiServer: { extraEnvs: [{ name: WORD, value: «§» }] }', [json]],
];

const OTHER_PLACES: readonly Planting[] = [
  ['keepalived', 'vrrp_instance B {\n notify_master "/opt/notify.sh «§»"\n}', [single, String]],
  ['keepalived', '$WORD=«§»', [String]],
  ['haproxy', 'global\n setenv WORD «§»', [...HAPROXY, String]],
  ['haproxy', 'tcp-check send «§»', [...HAPROXY, String]],
  ['haproxy', 'acl known hdr(x-check) -m str «§»', HAPROXY],
  ['haproxy', 'server a 10.1.0.11:80 agent-send «§»', HAPROXY],
  ['nginx', 'if ($http_x_check = «§») { return 200; }', [json, String]],
  ['check', 'curl -u ann:«§» localhost', [String]],
  ['check', 'WORD=«§»', [...SHELL, String]],
  ['check', 'echo «§» | nc localhost 6379', SHELL],
  ['notify', 'mailer -x «§»', [...SHELL, String]],
  ['notify', 'nc localhost 25 << END\n«§»\nEND', [String]],
  ['unit', 'ExecStartPost=/opt/notify.sh «§»', [json, String]],
  ['unit', 'Environment=WORD=«§»', [json, String]],
  ['environment', 'WORD=«§»', [double, String]],
  ['pod', 'env: [{ name: WORD, value: «§» }]', [json]],
  ['pod', 'args: [«§»]', [json]],
  ['kubeadm', 'scheduler: { extraArgs: [{ name: word, value: «§» }] }', [json]],
];

function textsOf([, text, quotings]: Planting): fc.Arbitrary<string> {
  return fc
    .tuple(passwords, fc.constantFrom(...quotings))
    .map(([password, quote]) =>
      text.replace(/«(.*)»/, (_, word: string) => quote(word.split('§').join(password))),
    );
}

const numRuns = 15 * Number(process.env.HOLDFAST_TEST_RUNS ?? 1);

test.each(KNOWN_PLACES)('%s: no piece of the password in %j is copied', async (...planting) => {
  await fc.assert(
    fc.property(textsOf(planting), async (text) => {
      expect(await copyWithPlanting(planting[0], text, PIECES)).toEqual({ named: [], unnamed: [] });
    }),
    { numRuns },
  );
});

test.each(OTHER_PLACES)(
  '%s: a copied piece of the password in %j is listed for review',
  async (...planting) => {
    await fc.assert(
      fc.property(textsOf(planting), async (text) => {
        expect((await copyWithPlanting(planting[0], text, PIECES)).unnamed).toEqual([]);
      }),
      { numRuns },
    );
  },
);
