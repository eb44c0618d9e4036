// Performs one action of the v1.4.5 installation plan on one host.
import { ANY_EXIT_CODE, type Host } from '../../../hosts/host.ts';
import { preferredVipHolder } from '../../../domain/facts.ts';
import { HoldfastError, UsageError } from '../../../util/errors.ts';
import { waitFor } from '../../../util/wait.ts';
import { applyFileEdit } from '../plan/edits.ts';
import { KUBEADM_INIT_LOG } from '../plan/names.ts';
import {
  type PlannedInstallAction,
  type PlannedCommand,
  parseJoinToken,
  withJoinToken,
} from '../plan/plan.ts';
import { matchingBundleFiles, readBundleFile } from './bundle-folder.ts';
import { isAlreadyDone } from './shell.ts';
import { type InstallActionContext, runWithRepairs } from './supervised.ts';

const COPY_TIMEOUT_MS = 1_200_000;
const COMMAND_TIMEOUT_MS = 60_000;
/** This script writes its standard input to a file. Large files are copied this way, because `upload` supports only small files. */
const RECEIVE_FILE_SCRIPT = 'mkdir -p "$(dirname "$1")" && cat > "$1.part" && mv "$1.part" "$1"';

export async function performInstallAction(
  action: PlannedInstallAction,
  context: InstallActionContext,
): Promise<void> {
  const host = context.lab.host(context.host);
  switch (action.kind) {
    case 'command':
      await performCommand(action, host, context);
      return;
    case 'write':
      await host.upload(action.path, action.content);
      return;
    case 'edit': {
      const before = (await host.download(action.path)).toString('utf8');
      const after = applyFileEdit(action.edit, before);
      if (after !== before) await host.upload(action.path, after);
      return;
    }
    case 'bring':
      for (const file of matchingBundleFiles(context.bundle, action.files)) {
        await copyFileToHost(
          await readBundleFile(context.bundle, file),
          `${action.to}/${file}`,
          host,
          context.signal,
        );
      }
      return;
    case 'hand-over': {
      const content = await context.lab.host(action.from).download(action.path);
      await host.upload(action.path, content, { mode: 0o600 });
    }
  }
}

async function performCommand(
  action: PlannedCommand,
  host: Host,
  context: InstallActionContext,
): Promise<void> {
  const { signal } = context;
  if (await isAlreadyDone(action, host, signal)) return;
  const command = action.command.includes('{{token}}')
    ? withJoinToken(action.command, await readJoinToken(context))
    : action.command;
  const timeoutMs = actionTimeoutMs(action);
  if (action.repeated) {
    await waitFor(
      `the expected output of "${command}" on ${host.name}`,
      { timeoutMs, signal, intervalMs: 500 },
      async () => {
        const output = await runWithRepairs(
          { ...action, command, timeoutMs: COMMAND_TIMEOUT_MS },
          host,
          context,
        );
        return isExpectedOutput(action, output) ? { done: undefined } : { missing: `it printed\n${output}` };
      },
    );
    return;
  }
  const output = await runWithRepairs({ ...action, command, timeoutMs }, host, context);
  if (action.keepIn !== undefined) await host.upload(action.keepIn, output, { mode: 0o600 });
  if (!isExpectedOutput(action, output)) {
    throw new HoldfastError(
      `${host.name}: ${command}\nexited with 0, but its output differs from the design document:\n${output}`,
      { hint: `the output should match /${action.expect ?? ''}/` },
    );
  }
}

function isExpectedOutput({ expect }: PlannedCommand, output: string): boolean {
  return expect === undefined || new RegExp(expect, 'm').test(output);
}

/**
 * Returns the join token. It is read from the log of kubeadm init on the first control-plane node, so that an interrupted installation can
 * continue.
 */
async function readJoinToken({ token, lab }: InstallActionContext): Promise<string> {
  if (token.value !== undefined) return token.value;
  const first = lab.host(preferredVipHolder(lab.descriptor.topology).name);
  const log = (await first.download(KUBEADM_INIT_LOG)).toString('utf8');
  token.value = parseJoinToken(log);
  if (token.value !== undefined) return token.value;
  throw new UsageError(`${first.name}: no token found in ${KUBEADM_INIT_LOG}, the output of kubeadm init`);
}

/** Copies a file to the host. The archives are large, so a file that already exists with the same size is skipped. */
async function copyFileToHost(content: Buffer, path: string, host: Host, signal: AbortSignal): Promise<void> {
  const sameSize = 'test "$(stat -c %s "$1" 2> /dev/null)" = "$2"';
  const isThere = ['sh', '-c', sameSize, 'sh', path, String(content.length)];
  const { exitCode } = await host.run(isThere, { signal, acceptExitCodes: ANY_EXIT_CODE });
  if (exitCode === 0) return;
  await host.run(['sh', '-c', RECEIVE_FILE_SCRIPT, 'sh', path], {
    stdin: content,
    timeoutMs: COPY_TIMEOUT_MS,
    signal,
  });
}

export function actionTimeoutMs(action: PlannedInstallAction): number {
  if (action.kind === 'bring') return COPY_TIMEOUT_MS;
  return action.kind === 'command' && action.timeoutS ? action.timeoutS * 1000 : COMMAND_TIMEOUT_MS;
}
