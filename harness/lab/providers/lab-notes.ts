// Records of labs on this machine, for providers that cannot list their labs otherwise.
import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestbedDescriptor } from '../../domain/description.ts';
import { upgradeStoredTestbed } from '../../record/upgrade.ts';
import { asError } from '../../util/errors.ts';

const RECORD_EXTENSION = '.json';

export class TestbedRecordStore {
  readonly #folder: string;

  /** @param folder the folder for the records; each provider has its own */
  constructor(folder: string) {
    this.#folder = folder;
  }

  async write(descriptor: TestbedDescriptor): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 });
    const path = this.pathOf(descriptor.runId);
    await writeFile(`${path}.new`, `${JSON.stringify(descriptor, undefined, 2)}\n`, { mode: 0o600 });
    await rename(`${path}.new`, path);
  }

  /** Returns all readable records, oldest first. */
  async list(): Promise<readonly TestbedDescriptor[]> {
    const records = await Promise.all((await this.runIds()).map((runId) => this.#read(runId)));
    return records.flatMap((record) => (record instanceof Error ? [] : [record]));
  }

  /** Returns the run ids of all labs, oldest first. */
  async runIds(): Promise<readonly string[]> {
    const names = await readdir(this.#folder).catch(() => []);
    return names
      .filter((name) => name.endsWith(RECORD_EXTENSION))
      .map((name) => name.slice(0, -RECORD_EXTENSION.length))
      .toSorted();
  }

  /**
   * @param advice returns the hint on what to do about a record
   * @returns a message for the user about each unreadable record
   */
  async unreadable(advice: (runId: string) => string): Promise<readonly string[]> {
    const notes = (await this.runIds()).map(async (runId) => {
      const record = await this.#read(runId);
      if (!(record instanceof Error)) return [];
      return [
        `${this.pathOf(runId)} is damaged, ignoring this cluster: ${record.message}\n→ ${advice(runId)}`,
      ];
    });
    return (await Promise.all(notes)).flat();
  }

  async #read(runId: string): Promise<TestbedDescriptor | Error> {
    try {
      const record = JSON.parse(
        await readFile(this.pathOf(runId), 'utf8'),
      ) as Partial<TestbedDescriptor> | null;
      if (record?.runId === runId && Array.isArray(record.topology?.hosts)) {
        return upgradeStoredTestbed(record as TestbedDescriptor);
      }
      return new Error('it does not describe a cluster');
    } catch (thrown) {
      return asError(thrown);
    }
  }

  /** Removes the record of a lab, and also the records of runs on that lab. */
  async remove(runId: string): Promise<void> {
    await rm(this.folderOf(runId), { recursive: true, force: true });
    await rm(this.pathOf(runId), { force: true });
  }

  /** Returns the folder for the other files of a lab. */
  folderOf(runId: string): string {
    return join(this.#folder, runId);
  }

  pathOf(runId: string): string {
    return join(this.#folder, `${runId}${RECORD_EXTENSION}`);
  }
}
