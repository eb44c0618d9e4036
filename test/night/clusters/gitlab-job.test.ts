// The job of the GitLab component as its runner performs it: in a privileged container with nothing mounted. The container has no Docker,
// no image and no download yet, so this is also a first build without any cache.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import Docker from 'dockerode';
import { expect, onTestFinished, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { ANY_EXIT_CODE, type RunResult } from '../../../harness/hosts/host.ts';
import { runLocal } from '../../../harness/hosts/local.ts';
import { ensureImagesByName } from '../../../harness/lab/images/ensure-images.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { privilegedHostConfig } from '../../../harness/lab/providers/engine/capabilities.ts';
import { readMachineFacts } from '../../../harness/lab/providers/engine/machine-facts.ts';
import { imageLogFolder } from '../../../harness/run/labs/prepare-images.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { proxyEnvVariables } from '../../../harness/util/proxy.ts';
import { expectPassed } from '../../support/clusters/expect-passed.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { NODE_FILES } from '../../support/node-files.ts';
import { packPackage } from '../../support/npm-package.ts';
import { CHECKOUT, type Inputs, withInputs } from '../release/ci-services.ts';

const SCENARIO = 'power-off-vip-holder';
const CERTIFICATES = '/etc/ssl/certs/ca-certificates.crt';
/** What --privileged does beyond the capabilities. That flag itself fails on a machine that lacks a capability. */
const AS_PRIVILEGED = `apt-get -qq update && apt-get -qq install -y mount
mount -o remount,rw /sys
for path in $(grep -o ' /sys/fs/cgroup[^ ]*' /proc/self/mounts); do mount -o remount,bind,rw $path; done
mknod /dev/kmsg c 1 11; mknod /dev/fuse c 10 229; mknod /dev/loop-control c 10 237`;

/** Starts Debian with this machine's Node and certificates, because the registry of the image node may be out of reach. */
async function startJobContainer(): Promise<string> {
  const docker = new Docker();
  const options = { docker, profile: DEFAULT_PROFILE, logDir: imageLogFolder(), progress: silentProgress };
  const [image] = await ensureImagesByName(options, ['debian']);
  const machine = await readMachineFacts(docker);
  if (!machine) throw new Error('the machine of the engine cannot be read');
  const container = await docker.createContainer({
    Image: image,
    Cmd: ['sleep', '3600'],
    WorkingDir: '/builds',
    Env: Object.entries({ ...proxyEnvVariables(), NODE_EXTRA_CA_CERTS: '/certificates.crt' }).map((pair) =>
      pair.join('='),
    ),
    HostConfig: {
      ...privilegedHostConfig(machine),
      Mounts: [],
      DeviceCgroupRules: ['a *:* rwm'],
      Init: true,
    },
  });
  onTestFinished(() => container.remove({ force: true }));
  await container.start();
  const copy = (from: string, to: string): Promise<unknown> =>
    runLocal(['docker', 'cp', '--follow-link', from, `${container.id}:${to}`], { timeoutMs: 120_000 });
  for (const [from, to] of NODE_FILES) await copy(from, to);
  await copy(join(process.execPath, '../../lib/node_modules/npm'), '/usr/local/lib/npm');
  await copy(CERTIFICATES, '/certificates.crt');
  await copy(await packPackage(), '/holdfast.tgz');
  return container.id;
}

function jobScript(): string {
  const [spec, jobs] = parseAllDocuments(readFileSync(join(CHECKOUT, 'templates/run.yml'), 'utf8'));
  const { inputs } = (spec?.toJS() as { spec: { inputs: Inputs } }).spec;
  const [job] = Object.values(jobs?.toJS() as Record<string, { script: string[]; variables: object }>);
  const variables = Object.entries(job?.variables ?? {}).map(([name, text]) => `export ${name}='${text}'`);
  const chosen = { package: '/holdfast.tgz', scenarios: SCENARIO, arguments: '--retries 0' };
  return withInputs(
    [...variables, ...(job?.script ?? [])].join('\n'),
    /\$\[\[ inputs\.(\w+) \]\]/g,
    inputs,
    chosen,
  );
}

test(
  'doctor names what a container lacks, and the job passes in a privileged one',
  { timeout: 1_800_000 },
  async () => {
    const [id, kept] = [await startJobContainer(), keptFolder('gitlab-job')];
    const inJob = (script: string): Promise<RunResult> =>
      runLocal(['docker', 'exec', id, 'bash', '-eo', 'pipefail', '-c', `exec 2>&1\n${script}`], {
        acceptExitCodes: ANY_EXIT_CODE,
        timeoutMs: 1_500_000,
      });
    await inJob(
      'for name in npm npx; do ln -s /usr/local/lib/npm/bin/$name-cli.js /usr/local/bin/$name; done',
    );
    const doctor = await inJob('npx --yes --package /holdfast.tgz holdfast doctor');
    expect(doctor.stdout).toMatch(/storage .*overlayfs, and there are no loop devices/);
    expect(doctor.exitCode).toBe(4);

    expect(await inJob(AS_PRIVILEGED)).toMatchObject({ exitCode: 0 });
    // A pipeline that builds images gives every job this variable.
    const { exitCode, stdout } = await inJob(`export DOCKER_HOST=tcp://docker:2375\n${jobScript()}`);
    writeFileSync(join(kept, 'job.log'), stdout);
    await runLocal(['docker', 'cp', `${id}:/builds/holdfast-reports`, kept], {
      acceptExitCodes: ANY_EXIT_CODE,
    });
    expectPassed({ exitCode, stderr: stdout }, join(kept, 'holdfast-reports'), [SCENARIO]);
    const engineLog = await inJob('cat $(find /root /var/lib/holdfast -name dockerd.log 2> /dev/null)');
    expect(engineLog.stdout).toMatch(/(graphdriver\(s\)|storage-driver)=overlay2/);
    expect(await inJob('losetup --list | grep disk.img')).toMatchObject({ stdout: '' });
  },
);
