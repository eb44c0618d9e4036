import { expect, test } from 'vitest';
import { parseTopology } from '../../config/read-topology.ts';

function fileWith(vip: string, ...addresses: readonly string[]): string {
  const hosts = addresses.map((address, index) => ({
    name: `cp-${index}`,
    address,
    roles: ['master', 'etcd'],
  }));
  return JSON.stringify({ vip, hosts });
}

test.each([
  [['10.10.102.21', '10.10.102.91'], '10.10.102.0/23', '10.10.103.200'],
  [['10.10.102.21', '10.10.103.200'], '10.10.102.0/23', '10.10.103.253'],
  [['192.168.5.10', '192.168.5.11', '192.168.5.12'], '192.168.5.0/24', '192.168.5.253'],
  [['192.168.5.252', '192.168.5.253'], '192.168.5.0/24', '192.168.5.251'],
  [['10.1.0.10', '10.1.1.11', '10.1.2.11'], '10.1.0.0/22', '10.1.3.253'],
  // Docker's gateway needs the last address.
  [['10.1.0.10', '10.1.0.254'], '10.1.0.0/23', '10.1.1.253'],
])(
  'the VIP and hosts %j get the network %s and the observer %s',
  ([vip = '', ...hosts], network, address) => {
    const { topology } = parseTopology(fileWith(vip, ...hosts), 'lab.yaml', 'lab');
    expect(topology).toMatchObject({ network, observer: { address } });
  },
);

test('hosts that share no network are refused', () => {
  const text = fileWith('10.1.0.10', '10.1.0.11', '10.2.0.11');
  expect(() => parseTopology(text, 'lab.yaml', 'lab')).toThrow('expected an address in network');
});

test('no address is guessed among existing hosts', () => {
  const text = fileWith('10.1.0.10', '10.1.0.11').replace('{', '{"network": "10.1.0.0/24", ');
  expect(() => parseTopology(text, 'lab.yaml', 'existing hosts')).toThrow('observer.address');
});
