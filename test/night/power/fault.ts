// Injects faults on a machine whose power can be cut, with the commands that holdfast sends to a host.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { TOPOLOGY } from '../../fixtures/runs/good-run-plan.ts';
import type { FaultParams } from '../../../harness/faults/fault.ts';
import { type FaultName, faultByName } from '../../../harness/faults/index.ts';
import { shellQuote } from '../../../harness/hosts/host.ts';
import { fakeLab } from '../../support/hosts/fake-lab.ts';
import { DISK, makeDisk } from './machine.ts';

/** What systemd does with the unit at boot. */
export const BOOT = `sed -n 's/^ExecStart=//p' /etc/systemd/system/holdfast-undo.service | sed 's/\\$\\$/$/g' > /run/boot
sh /run/boot > /dev/null 2>&1`;

/** @returns its folder, which is removed after the test */
export async function makeMachine(): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-power-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const program of ['systemctl', 'systemd-run']) {
    writeFileSync(join(folder, program), '#!/bin/sh\n', { mode: 0o755 });
  }
  await makeDisk(folder);
  return folder;
}

/** Shell: all that holdfast does on the first host of etcd to inject the fault. */
export async function commandsOf(
  name: FaultName,
  params: FaultParams = {},
  topology = TOPOLOGY,
): Promise<string> {
  const lab = fakeLab(topology);
  const target = topology.hosts.find(({ roles }) => roles.includes('etcd'))?.name ?? '';
  const host = lab.host(target).when('', {});
  const call = { testbed: lab, topology, targets: [target], params, id: `${name}-1`, limitMs: 60_000 };
  await faultByName(name).inject(call);
  const uploads = [...host.files].map(
    ([path, { content }]) =>
      `mkdir -p $(dirname ${path})\nprintf %s ${shellQuote([content.toString()])} > ${path}.new\nmv -f ${path}.new ${path}`,
  );
  const commands = host.commands.map(
    ({ argv, stdin }) => `printf %s ${shellQuote([stdin])} | ${shellQuote(argv)}`,
  );
  return [...uploads, ...commands].join('\n');
}

/** The same script or output with the machine's disk in place of its root file system, which is read-only. */
export function onDisk(text: string): string {
  return text.replaceAll(/(?<!\w)\/(?=(?:run|var|etc)\b)/g, `${DISK}/`);
}
