// Captures packets on a host while others are sent to it, as evidence of what arrives.
import type { Host } from '../../hosts/host.ts';
import { asError } from '../../util/errors.ts';
import { findDevice } from './network-rules.ts';

/** The capture ends by itself after this, also if holdfast is gone. */
const MOST_S = 15;

/**
 * @param address on the interface to capture on
 * @param send starts when tcpdump listens, which takes a while on a busy host. The capture ends with it
 * @returns the lines of `tcpdump -v`
 */
export async function captureWhile(
  host: Host,
  { address, filter }: { readonly address: string; readonly filter: string },
  send: () => Promise<unknown>,
): Promise<readonly string[]> {
  const script = `${findDevice(address)}
exec timeout ${MOST_S} tcpdump -Z root -n -v -l --immediate-mode -i "$device" '${filter}' 2>&1 < /dev/null`;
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
