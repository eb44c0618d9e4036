// A lab rejects a keepalived.conf exactly if the real keepalived stops with it.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { CONFIG_PATH_BY_PROGRAM } from '../../../harness/config/lab-files/programs.ts';
import { loadTopology } from '../../../harness/config/read-topology.ts';
import { LocalHost } from '../../../harness/hosts/local-host.ts';
import { checkPrograms } from '../../../harness/lab/build/user-files/program-checks.ts';
import { writeRepository } from '../../support/lab-files.ts';
import { HOST, VIP } from '../../no-lab/unit/advice/files.ts';
import { start, within } from './programs.ts';

const INSTANCE = `vrrp_instance api {
  interface eth0
  virtual_router_id 7
  virtual_ipaddress {
    ${VIP}
  }
  track_script {
    alive
  }
}
`;
const CONF = `global_defs {
  enable_script_security
  script_user root
}
vrrp_script alive {
  script /bin/true
}
${INSTANCE}`;

test.each([
  ['', '', 'is silent'],
  ['user root', 'user nobody', 'is silent'],
  ['user root', 'user unknown', 'reports'],
  ['/bin/true', '/bin/absent', 'reports'],
  ['interface eth0', 'interface eth0\npriorty 5', 'reports'],
  [/}\n$/, '', 'reports'],
  [VIP, '', 'reports'],
  ['interface eth0', '', 'stops'],
  ['interface eth0', 'interface eth9', 'stops'],
  [VIP, `${VIP} dev eth9`, 'stops'],
  ['router_id 7', 'router_id 300', 'stops'],
  ['interface eth0', 'unicast_peer {\n192.0.2.12\n}', 'stops'],
  ['interface eth0', 'interface eth0\nstrict_mode\nunicast_peer {\n192.0.2.12\n}', 'is silent'],
  [/$/, INSTANCE.replace('api', 'other'), 'stops'],
])('with %s changed to %j, keepalived %s', async (before, after, expected) => {
  mkdirSync('/etc/keepalived', { recursive: true });
  writeFileSync(CONFIG_PATH_BY_PROGRAM.keepalived, CONF.replace(before, after));
  const { topology } = loadTopology(writeRepository('/run/repository'), 'lab');
  const host = new LocalHost('cp-1', HOST);
  const results = await checkPrograms(topology, host, new AbortController().signal);
  const { rejections = [], remarks = [] } = results.at(-1) ?? {};
  expect(rejections.length > 0 ? 'stops' : remarks.length > 0 ? 'reports' : 'is silent').toBe(expected);
  // The keepalived of the previous test was killed, and has left these files.
  for (const name of ['keepalived', 'vrrp']) rmSync(`/run/${name}.pid`, { force: true });
  const keepalived = start(['keepalived', '--dont-fork', '--log-console', '--no-syslog']);
  onTestFinished(keepalived.stop);
  expect(await within(2, () => keepalived.child.exitCode !== null), keepalived.log()).toBe(
    expected === 'stops',
  );
});
