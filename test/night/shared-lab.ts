// One lab for consecutive parts that leave it as it was.
import { explainError } from '../../harness/util/errors.ts';
import type { Outcome } from '../runner/part.ts';
import type { KeptLab } from '../support/kept-lab.ts';

type Lab = Pick<KeptLab, 'remove'>;

export class SharedLab {
  readonly #create: () => Promise<Lab>;
  readonly #print: (line: string) => void;
  #lab: Lab | undefined;

  constructor(create: () => Promise<Lab>, print: (line: string) => void) {
    this.#create = create;
    this.#print = print;
  }

  /** Other parts need the machine for their own clusters, and a part that failed may have damaged the lab. */
  async prepare(isWanted: boolean, previous: Pick<Outcome, 'state'> | undefined): Promise<void> {
    if (!isWanted || previous?.state === 'failed') await this.remove();
    if (!isWanted || this.#lab) return;
    this.#print('creating a lab for the next parts');
    try {
      this.#lab = await this.#create();
    } catch (thrown) {
      // The part then creates its own lab, so an error that lasts fails that part and not the rest of the night.
      this.#print(`no shared lab: ${explainError(thrown)}`);
    }
  }

  /** Ctrl-C also ends a removal that is under way, so the lab is forgotten only once it is gone. */
  async remove(): Promise<void> {
    await this.#lab?.remove();
    this.#lab = undefined;
  }
}
