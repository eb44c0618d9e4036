// Keeps the labs of the tests apart from those of the developer, and of the tests in another checkout.
import { randomUUID } from 'node:crypto';

const PREFIX = 'tests-';

/** From now on, this process and its children find only the labs that they create. A child stays in the group of its parent. */
export function useOwnLabGroup(): void {
  if (!process.env.HOLDFAST_LAB_GROUP?.startsWith(PREFIX))
    process.env.HOLDFAST_LAB_GROUP = `${PREFIX}${randomUUID().slice(0, 8)}`;
}

/** For programs that work on a lab that the developer names. */
export function allowAllLabs(): void {
  delete process.env.HOLDFAST_LAB_GROUP;
}
