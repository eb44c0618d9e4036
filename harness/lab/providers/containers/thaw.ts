// With cgroup v1, a frozen process cannot die until it is thawed. runc freezes each container that it starts for a moment, so a host that
// is killed just then would never end.
import type Docker from 'dockerode';
import { findImageWithTools, runInContainer } from '../engine/engine-machine.ts';
import { runLabels } from './labels.ts';

const FREEZER = '/sys/fs/cgroup/freezer';

/** @param where a folder of cgroups, and any tests of find that select among them */
export const thawScript = (where: string): string =>
  `echo THAWED | tee $(find ${where} -name freezer.state) > /dev/null`;

/** Thaws the cgroups of one container from outside, because a container that is dying runs no command. */
export async function thawContainer(docker: Docker, id: string): Promise<void> {
  const image = await findImageWithTools(docker);
  if (image === undefined) return;
  await runInContainer(docker, { image, labels: runLabels('') }, thawScript(`/freezer -path '*${id}*'`), {
    NetworkMode: 'none',
    Mounts: [{ Type: 'bind', Source: FREEZER, Target: '/freezer' }],
  });
}
