// After each remedy, clients reach a real apiserver through the real program. With a mistake that is said to prevent that, they do not.
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { programPath } from '../programs.ts';
import { type Files, findingsIn, HAPROXY, HOST, KEEPALIVED, VIP } from '../../no-lab/unit/advice/files.ts';
import {
  OF_HAPROXY,
  OF_KEEPALIVED,
  type Remedy,
  WITHOUT_ANONYMOUS,
} from '../../no-lab/unit/advice/remedies.ts';
import { OF_KUBE_VIP } from '../../no-lab/unit/advice/yaml-remedies.ts';
import {
  answers,
  hasVip,
  type Running,
  startApiserver,
  startHaproxy,
  startKeepalived,
  startKubeVip,
  within,
} from './programs.ts';

/** @returns what is wrong, with the program's log; undefined if it works */
async function problemWith(files: Files): Promise<string | undefined> {
  const { 'haproxy.cfg': cfg, 'keepalived.conf': conf } = files;
  if (cfg !== undefined) {
    const { log, child } = startHaproxy(cfg);
    await within(10, () => child.exitCode !== null || /cp2 (succeeded|failed)/.test(log()));
    if (!log().includes('cp2 succeeded') || !answers(`${HOST}:8443`)) return `HAProxy: ${log()}`;
    if (conf === undefined) return undefined;
  }
  const { log, child } = conf === undefined ? startKubeVip(files) : startKeepalived(conf);
  await within(8, () => child.exitCode !== null || hasVip());
  const isChecked = conf === undefined || log().includes('VRRP_Script(api) succeeded');
  return hasVip() && isChecked && answers(`${VIP}:6443`) ? undefined : `no healthy holder: ${log()}`;
}

/** Findings that say that nothing works. */
const FATAL =
  /^(balancer-(check-|does-not|outdated|file-|speaks|sends)|check-(refused|insecure|without-shell)|kube-vip-(does-not|without|needs))/;

function tryAll(remedies: readonly Remedy[]): void {
  const results = new Map(remedies.map((one) => [Object.values(one.after)[0], one]));
  test.each([...results.values()])('works after $id: $says', async ({ after }) => {
    expect(await problemWith(after)).toBeUndefined();
  });
  test.each(remedies.filter(({ id }) => FATAL.test(id)))(
    'does not work with $id, before: $says',
    async ({ id, before }) => {
      // Older versions of HAProxy accept these.
      expect(findingsIn(before)[0]?.severity === 'mistake').toBe(!/outdated|unfinished/.test(id));
      expect(await problemWith(before)).toBeDefined();
    },
  );
}

describe('as with kubeadm', () => {
  let apiserver: Running;
  beforeAll(async () => (apiserver = await startApiserver(true)).stop);

  describe('HAProxy', () => tryAll(OF_HAPROXY));
  describe('keepalived', () => tryAll(OF_KEEPALIVED));
  describe.runIf(programPath('kube-vip'))('kube-vip', () => tryAll(OF_KUBE_VIP));

  test('the recommended checks notice an apiserver that hangs', async () => {
    const [haproxy, keepalived] = [startHaproxy(HAPROXY), startKeepalived(KEEPALIVED)];
    expect(await within(10, hasVip)).toBe(true);
    apiserver.child.kill('SIGSTOP');
    onTestFinished(() => void apiserver.child.kill('SIGCONT'));
    await expect.poll(haproxy.log, { timeout: 20_000 }).toContain('cp1 is DOWN');
    expect(keepalived.log()).toContain('from 100 to 80');
  });
});

describe('without anonymous requests', () => {
  beforeAll(async () => (await startApiserver(false)).stop);
  tryAll(WITHOUT_ANONYMOUS);
});
