// Packet captures with tcpdump, which show as evidence which packets reach a host.
import type { Host } from '../../hosts/host.ts';
import { asError } from '../../util/errors.ts';
import { requireDeviceScript } from './network-rules.ts';

/** tcpdump stops after this time, even if holdfast is no longer running. */
const MAX_CAPTURE_S = 15;

/**
 * Captures packets on a host while `send` runs.
 * @param address an IP address of the interface to capture on
 * @param send called once tcpdump is listening, which takes a while on a busy host; the capture ends when `send` finishes
 * @returns the output lines of `tcpdump -v`
 */
export async function capturePacketsWhile(
  host: Host,
  { address, filter }: { readonly address: string; readonly filter: string },
  send: () => Promise<unknown>,
): Promise<readonly string[]> {
  const script = `${requireDeviceScript(address)}
exec timeout ${MAX_CAPTURE_S} tcpdump -Z root -n -v -l --immediate-mode -i "$device" '${filter}' 2>&1 < /dev/null`;
  const stream = await host.stream(['sh', '-c', script]);
  const lines: string[] = [];
  let sent: Promise<Error | undefined> | undefined;
  for await (const line of stream.lines) {
    lines.push(line);
    if (!line.includes('listening on ')) continue;
    sent ??= send()
      .then(() => undefined, asError)
      .finally(() => stream.close());
  }
  if (!sent) {
    const { stderr, reason } = await stream.done;
    throw new Error(
      `tcpdump did not start on ${host.name}: ${reason ?? [...lines, stderr].join(' ').trim()}`,
    );
  }
  const failure = await sent;
  if (failure) throw failure;
  return lines;
}
