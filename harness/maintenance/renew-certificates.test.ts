import { expect, test } from 'vitest';
import { fakeLab } from '../../test/support/hosts/fake-lab.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { loadTopology } from '../config/read-topology.ts';
import { renewCertificates } from './renew-certificates.ts';

const { topology } = loadTopology();
const NODE = '10-10-102-92.master';

test.each([
  ['8', true],
  ['7', false],
])('a renewal needs the new certificate and new processes: with %s after 7, %s', async (pidAfter, holds) => {
  const lab = fakeLab(topology);
  const serials = { stored: '01', served: '01' };
  const steps: string[] = [];
  const isAboutClients = ({ argv }: { readonly argv: readonly string[] }): boolean =>
    argv.at(-1) === '10.10.102.92:6443';
  lab
    .host(NODE)
    .when('openssl', () => ({ stdout: `serial=${serials.stored}\n` }))
    .when('kubeadm certs renew all', () => {
      steps.push('renewed');
      serials.stored = '02';
      return {};
    })
    .when('sh', (command) => {
      if (!isAboutClients(command)) {
        if (!command.argv.join().includes('kill'))
          return { stdout: steps.includes('restarted') ? pidAfter : '7' };
        steps.push('restarted');
        return {};
      }
      steps.push(`served ${serials.served}`);
      const stdout = `serial=${serials.stored}\nserial=${serials.served}\n`;
      serials.served = '02';
      return { stdout };
    });
  const request = (): Promise<object> => {
    const status = steps.includes('answered 500') ? 200 : 500;
    steps.push(`answered ${status}`);
    return Promise.resolve({ status, body: '' });
  };
  const clients = [{ host: NODE, client: { request } }];
  const renewal = renewCertificates({ testbed: lab, topology, clients } as unknown as Cluster, NODE);
  await renewal.begin();
  const [evidence, restart] = await renewal.finish();
  expect(steps).toEqual(['renewed', 'restarted', 'served 01', 'served 02', 'answered 500', 'answered 200']);
  expect(evidence).toMatchObject({ holds: true, detail: 'serial=01 was replaced by serial=02' });
  expect(
    lab
      .host(NODE)
      .commands.flatMap(({ argv }) => argv)
      .join(),
  ).not.toContain('curl');
  expect(restart?.holds).toBe(holds);
});
