// The contract that every implementation of Host must fulfil.
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Host } from '../../../harness/hosts/host.ts';
import { CommandError } from '../../../harness/util/errors.ts';

export interface HostUnderTest {
  readonly host: Host;
  /** A writable folder; default: /run. */
  readonly folder?: string;
  dispose(): Promise<void>;
}

/** The commands of the contract. Fake hosts have scripted answers for exactly these. */
export const CONTRACT_COMMANDS = {
  bothOutputs: ['sh', '-c', 'echo out; echo err >&2'],
  fails: ['sh', '-c', 'echo half; echo broken >&2; exit 3'],
  echoesStdin: ['cat'],
  hangs: ['sleep', '600'],
  threeLines: ['printf', 'one\\ntwo\\nthree'],
} as const;

async function failureOf(work: Promise<unknown>): Promise<CommandError> {
  const thrown = await work.then(
    () => undefined,
    (error: unknown) => error,
  );
  if (!(thrown instanceof CommandError)) throw new Error(`expected a CommandError`, { cause: thrown });
  return thrown;
}

/** Adds the contract's tests to the current suite. */
export function hostContract(makeHost: () => Promise<HostUnderTest>): void {
  let under: HostUnderTest;
  beforeAll(async () => {
    under = await makeHost();
  });
  afterAll(async () => {
    await under.dispose();
  });
  declareRunTests(() => under.host);
  declareStreamTests(() => under.host);
  declareFileTests(
    () => under.host,
    () => `${under.folder ?? '/run'}/holdfast-contract`,
  );
}

function declareRunTests(host: () => Host): void {
  test('a command returns its exit code, and both outputs separately', async () => {
    const result = await host().run(CONTRACT_COMMANDS.bothOutputs);
    expect(result).toMatchObject({ exitCode: 0, stdout: 'out\n', stderr: 'err\n' });
  });

  test('a failing command throws with host, exit code, both outputs and a pasteable line', async () => {
    const { failure, message } = await failureOf(host().run(CONTRACT_COMMANDS.fails));
    expect(failure).toMatchObject({ host: host().name, exitCode: 3, stdout: 'half\n', stderr: 'broken\n' });
    expect(failure.commandLine).toContain('echo half; echo broken >&2; exit 3');
    expect(message).toContain('exit code 3');
  });

  test('an accepted exit code does not throw', async () => {
    const result = await host().run(CONTRACT_COMMANDS.fails, { acceptExitCodes: [0, 3] });
    expect(result.exitCode).toBe(3);
  });

  test('the command receives its complete standard input', async () => {
    const stdin = 'zeile äöü\n'.repeat(20_000);
    const result = await host().run(CONTRACT_COMMANDS.echoesStdin, { stdin });
    expect(result.stdout).toBe(stdin);
  });

  test('a timeout throws an error with the limit', async () => {
    const { failure } = await failureOf(host().run(CONTRACT_COMMANDS.hangs, { timeoutMs: 300 }));
    expect(failure.exitCode).toBeUndefined();
    expect(failure.reason).toContain('timed out (timeout 300 ms)');
  });

  test('an aborted command throws an error that says so', async () => {
    const { failure } = await failureOf(
      host().run(CONTRACT_COMMANDS.hangs, { signal: AbortSignal.timeout(300) }),
    );
    expect(failure.reason).toContain('aborted');
  });
}

function declareStreamTests(host: () => Host): void {
  test('a stream yields its lines in order, including an unfinished last one, and ends with the exit code', async () => {
    const stream = await host().stream(CONTRACT_COMMANDS.threeLines);
    const lines: string[] = [];
    for await (const line of stream.lines) lines.push(line);
    expect(lines).toEqual(['one', 'two', 'three']);
    expect(await stream.done).toMatchObject({ exitCode: 0 });
  });

  test('a stream passes input to its command immediately', async () => {
    const stream = await host().stream(CONTRACT_COMMANDS.echoesStdin);
    const lines = stream.lines[Symbol.asyncIterator]();
    stream.write('first\n');
    expect(await lines.next()).toEqual({ done: false, value: 'first' });
    stream.write('second\n');
    expect(await lines.next()).toEqual({ done: false, value: 'second' });
    await stream.close();
  });

  test('a closed stream ends with a reason and no exit code, and may be closed again', async () => {
    const stream = await host().stream(CONTRACT_COMMANDS.hangs);
    await stream.close();
    await stream.close();
    expect(await stream.done).toMatchObject({ exitCode: undefined, reason: 'closed' });
  });
}

function declareFileTests(host: () => Host, folder: () => string): void {
  test('an uploaded file is downloaded unchanged', async () => {
    const content = Buffer.from(Array.from({ length: 100_000 }, (_, index) => (index * 7) % 256));
    await host().upload(`${folder()}/deep/file.bin`, content, { mode: 0o600 });
    expect((await host().download(`${folder()}/deep/file.bin`)).equals(content)).toBe(true);
  });

  test('the error of a missing download names the file', async () => {
    const { message } = await failureOf(host().download(`${folder()}/none`));
    expect(message).toContain(`${folder()}/none`);
  });
}
