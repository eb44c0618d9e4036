// A host that loses power seconds after a fault still undoes it when it boots. Containers cannot show that: they lose no writes.
import { expect, test } from 'vitest';
import { BOOT, commandsOf, makeMachine, onDisk } from './fault.ts';
import { runUntilPowerCut } from './machine.ts';

const CREDENTIALS = [
  '/etc/kubernetes/kubelet.conf',
  '/etc/kubernetes/pki/ca.crt',
  '/var/lib/kubelet/pki/key',
];
const PREPARE = `mkdir -p /etc/systemd/system /etc/kubernetes/pki /var/lib/kubelet/pki
for path in ${CREDENTIALS.join(' ')}; do echo secret > $path; done
sync`;
/** By default, ext4 writes its journal every 5 s, and Linux writes the content of new files after 30 s. */
const BETWEEN_BOTH_S = 8;
const LOOK = `cat ${CREDENTIALS.join(' ')}; ls -A /var/lib/holdfast /var/lib/holdfast/undo`;

test.each(['leave-cluster', 'disk-full'] as const)('%s is undone at boot', async (name) => {
  const folder = await makeMachine();
  const injection = await commandsOf(name);
  await runUntilPowerCut(folder, onDisk(`${PREPARE}\n${injection}\nsleep ${BETWEEN_BOTH_S}`));
  expect(await runUntilPowerCut(folder, onDisk(`${BOOT}\n${LOOK}`))).toBe(
    onDisk('secret\nsecret\nsecret\n/var/lib/holdfast:\nundo\n\n/var/lib/holdfast/undo:'),
  );
});
