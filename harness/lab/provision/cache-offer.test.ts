import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { makeRepositories } from '../../../test/support/git-repositories.ts';
import { checkOutRevision, findRevision } from '../../config/lab-files/revision.ts';
import { loadTopology } from '../../config/read-topology.ts';
import { prepareCacheOffer } from './cache-offer.ts';

const REPOSITORY = `new repo; mkdir infra image; echo shared > shared; echo FROM > image/Dockerfile; cd infra; ln -s ../shared; ln -s a.sh link
printf 'hosts: [{ name: a, address: 10.1.0.11 }]\\nprovision: [a.sh]\\n' > lab.yaml; echo true > a.sh; echo 'ignored*' > .gitignore; commit`;

beforeEach(() => void vi.stubEnv('CI', 'true').stubEnv('HOLDFAST_CACHE_SECRETS', undefined));
afterEach(() => void vi.unstubAllEnvs());

/** Returns "offered", or else the note. */
async function offer(root: string, checkout = 'repo'): Promise<string> {
  const { topology } = loadTopology(join(root, checkout, 'infra/lab.yaml'), 'lab');
  const notes: string[] = [];
  await prepareCacheOffer({ topology, logFolder: root, note: (text) => notes.push(text) })(['disk']);
  return existsSync(join(root, 'saved-disks.txt')) ? 'offered' : notes.join();
}

test.each([
  ['only committed files', '', 'offered'],
  ['an ignored file that the lab does not get', 'echo key > ignored', 'offered'],
  ['a committed image', "echo 'image: ../image/Dockerfile' >> lab.yaml; commit", 'offered'],
  ['a file that an earlier step has left', 'echo key > gha-creds.json', 'gha-creds.json'],
  ['a staged file', 'echo key > key; git add key', 'contains key'],
  ['an edited file', 'echo key >> a.sh', 'contains a.sh'],
  [
    'an edited file marked assume-unchanged',
    'git update-index --assume-unchanged a.sh; echo key >> a.sh',
    'contains a.sh',
  ],
  ['an edited file behind a link', 'echo key >> ../shared', 'contains ../shared'],
  [
    'a decrypted file',
    "crypt; echo 'vars filter=crypt' > .gitattributes; echo key > vars; commit",
    'contains vars',
  ],
  ['another clone', 'new repo/infra/keys; echo key > key; commit', 'contains keys/key'],
  ['a submodule', 'new repo/infra/keys; echo key > key; commit; cd ..; commit', 'contains keys/key'],
  ['no repository', 'rm -rf ../.git shared', 'contains .gitignore'],
  [
    'an ignored topology',
    'git rm -q --cached lab.yaml; echo lab.yaml >> .gitignore; commit',
    'contains lab.yaml',
  ],
  [
    'an ignored document of kubeadm',
    "echo 'kubeadm: [ignored.yaml]' >> lab.yaml; commit; printf 'apiVersion: kubeadm.k8s.io/v1beta4\\nkind: ClusterConfiguration\\n' > ignored.yaml",
    'contains ignored.yaml',
  ],
  [
    'a file beside the Dockerfile',
    "echo 'image: ../image/Dockerfile' >> lab.yaml; commit; echo key > ../image/key",
    'contains key',
  ],
  ['a variable', "sed -i 's/a.sh/{ run: a.sh, with: [TOKEN] }/' lab.yaml; commit", 'the key with'],
])('the disks of a lab with %s', async (_, script, expected) => {
  expect(await offer(makeRepositories(`${REPOSITORY}\n${script}`))).toContain(expected);
});

test("a base is compared with its own commit, and has none of the working tree's files", async () => {
  const root = makeRepositories(`${REPOSITORY}; echo false > a.sh; commit; echo key > gha-creds.json`);
  checkOutRevision(findRevision(join(root, 'repo'), 'HEAD~'), join(root, 'base'));
  expect(await offer(root, 'base')).toBe('offered');
});

test('the user can allow secrets', async () => {
  vi.stubEnv('HOLDFAST_CACHE_SECRETS', '1');
  expect(await offer(makeRepositories(`${REPOSITORY}; echo key > key`))).toBe('offered');
});
