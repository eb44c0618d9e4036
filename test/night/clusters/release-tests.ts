// Tests a cluster of an official release, made from a mirror, and runs the program in docs/library.md on it with the installed package.
import { execFile } from 'node:child_process';
import { existsSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { runResultSchema } from '../../../harness/judge/result/result.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { releaseFilePath } from '../../../harness/lab/images/release/layout.ts';
import { documentedProgram } from '../../support/documented-program.ts';
import { installPackage } from '../../support/npm-package.ts';
import { type Ended } from '../../support/holdfast-command.ts';

const VERSION = DEFAULT_PROFILE.kubernetesVersion;
export const RELEASE = ['--profile', 'release', '--kubernetes', VERSION] as const;

interface ReleaseCluster {
  readonly holdfast: (...words: readonly string[]) => Promise<Ended>;
  /** State folder of holdfast. */
  readonly state: string;
  readonly reports: string;
  /** Folder from which the cluster was made. */
  readonly mirror: string;
}

export function testRelease({ holdfast, state, reports, mirror }: ReleaseCluster): void {
  test('has the version and the programs of the release', async () => {
    const version = await holdfast('exec', 'master1', '--', 'kubectl', 'version', '--output=json');
    expect(JSON.parse(version.stdout)).toMatchObject({ serverVersion: { gitVersion: VERSION } });
    const kubelet = await holdfast('exec', 'master1', '--', 'sha256sum', '/usr/bin/kubelet');
    const published = readFileSync(join(mirror, `${releaseFilePath(VERSION, 'kubelet')}.sha256`), 'utf8');
    expect(kubelet.stdout).toBe(`${published}  /usr/bin/kubelet\n`);
  });

  test('passes a run by a program, with all reports and an unchanged cluster', async () => {
    const project = await installPackage();
    onTestFinished(() => rmSync(project, { recursive: true, force: true }));
    symlinkSync(reports, join(project, 'reports'));
    const profile = `profile: 'release', kubernetes: '${VERSION}', retries: 0`;
    writeFileSync(join(project, 'program.js'), documentedProgram().replace('run({ ', `run({ ${profile}, `));
    const env = { ...process.env, HOLDFAST_STATE_DIR: state };
    // Rejects if the exit code is not 0.
    const { stdout } = await promisify(execFile)(process.execPath, ['program.js'], { cwd: project, env });
    expect(stdout).toMatch(/^power-off-vip-holder: pass\nreport: reports\/.*\/report\.html\n$/);

    const folder = join(reports, 'latest');
    const result = runResultSchema.parse(JSON.parse(readFileSync(join(folder, 'result.json'), 'utf8')));
    expect(result).toMatchObject({ cleanliness: 'clean', run: { profile: `release-${VERSION}` } });
    // On a busy machine, the third host may have the VIP before the second.
    const moves = result.scenarios[0]?.vip.moves ?? [];
    const holders = [moves[0]?.from, ...moves.map(({ to }) => to)];
    expect(holders.join().replaceAll(/10-10-102-|\.master/g, '')).toMatch(/^91,(93,)?92,91$/);
    const files = ['report.html', 'report.md', 'junit.xml', 'hosts/10-10-102-92.master/keepalived.log'];
    for (const file of files) {
      expect(existsSync(join(folder, file)), file).toBe(true);
    }
    // The lines from before the power cut may be lost with the other unsynced writes.
    const journal = readFileSync(join(folder, 'hosts/10-10-102-91.master/journal.log'), 'utf8');
    expect(journal).toContain('Journal started');
  });
}
