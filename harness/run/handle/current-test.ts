// Finds the test that is calling, so that its scenario gets its title and ends when it is aborted. Test runners have no interface for
// that, so everything here is optional.

export interface CallingTest {
  readonly title?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

interface VitestTask {
  readonly type?: string;
  readonly name?: string;
  readonly concurrent?: boolean;
  readonly suite?: VitestTask;
  readonly file?: VitestTask;
  readonly tasks?: readonly VitestTask[];
  readonly context?: { readonly signal?: AbortSignal };
}

/** @param given the signal that the test has passed, which is the only way to tell concurrent tests apart */
export function callingTest(given: AbortSignal | undefined): CallingTest {
  const { current } =
    (globalThis as { __vitest_worker__?: { current?: VitestTask } }).__vitest_worker__ ?? {};
  const test =
    testsOf(current?.file).find(({ context }) => given && context?.signal === given) ??
    (current?.type === 'test' && !current.concurrent ? current : undefined);
  if (!test) return {};
  // afterEach still belongs to a test that has timed out.
  const { signal } = test.context ?? {};
  return { title: titleOf(test), signal: signal?.aborted ? undefined : signal };
}

function testsOf(task: VitestTask | undefined): readonly VitestTask[] {
  return task?.tasks?.flatMap(testsOf) ?? (task ? [task] : []);
}

function titleOf({ name = '', suite }: VitestTask): string {
  return suite?.name ? `${titleOf(suite)} > ${name}` : name;
}
