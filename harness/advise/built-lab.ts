// What lint and predict can say about a topology whose design only the user's commands know.
import { isFolder } from '../config/folders.ts';
import { awaitsProvision } from '../domain/topology/provision.ts';
import { readClusterFiles } from '../config/cluster-files.ts';
import { isBuiltFrom } from '../lab/provision/inputs.ts';

export const UNBUILT_TEXT = 'your commands have not run, so their design is unknown';
export const UNBUILT_HINT =
  'build the lab with holdfast up, and ask again; holdfast run also checks what it builds';

/** Returns the run ID of a running lab that was built from exactly this topology and these files, if that is the only subject. */
export async function findBuiltLab(
  subjects: readonly string[],
  note: (text: string) => void,
): Promise<string | undefined> {
  const {
    topologies: [found],
  } = subjects.length === 1 && !isFolder(subjects[0] ?? '') ? readClusterFiles(subjects) : { topologies: [] };
  const { provision } = found?.topology ?? {};
  if (!provision) return undefined;
  // The providers are slow to load.
  const { findTestbeds } = await import('../run/testbeds/find.ts');
  const lab = (await findTestbeds(note)).find(
    ({ descriptor }) => !awaitsProvision(descriptor.topology) && isBuiltFrom(descriptor, provision),
  );
  if (lab) note(`answering from the lab ${lab.descriptor.runId}`);
  return lab?.descriptor.runId;
}
