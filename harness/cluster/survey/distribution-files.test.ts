// MicroK8s and k3s keep settings in files, where other distributions use command-line flags.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { FakeHost } from '../../../test/support/hosts/fake-host.ts';
import { workbench } from '../../../test/support/hosts/stubbed-programs.ts';
import { hasProgram } from './components.ts';
import { type HostSurvey, surveyHost } from './host-survey.ts';
import { detectClusterTimers } from './timers.ts';

const CONTROL_PLANE = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;

describe('settings that are in no command line', () => {
  /** Surveys this machine, with files as if it were such a host. */
  async function surveyWith(files: Readonly<Record<string, string>>): Promise<HostSurvey> {
    const bench = workbench();
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(bench.folder, path)), { recursive: true });
      writeFileSync(join(bench.folder, path), text);
    }
    bench.program('systemctl', 'exit 3');
    bench.program('pgrep', 'exit 1');
    const host = new FakeHost('cp-1').when('sh -s', ({ stdin }) => {
      const script = stdin.replaceAll(
        /\/(var\/snap|var\/lib\/rancher|etc\/rancher)\//g,
        `${bench.folder}/$1/`,
      );
      const { status, stdout } = bench.shell(`set +eu\n${script}`);
      return { exitCode: status ?? 1, stdout: stdout.replaceAll(bench.folder, '') };
    });
    return surveyHost(host);
  }
  const ARGS = '/var/snap/microk8s/current/args';

  test('of MicroK8s are in files of flags', async () => {
    const files = {
      [`${ARGS}/kube-apiserver`]: `--secure-port=16443\n# a comment\n--tls-cert-file=\${SNAP_DATA}/certs/server.crt\n--etcd-servers="unix://x"\n`,
    };
    const { programs } = await surveyWith(files);
    expect(programs['kube-apiserver']?.words).toEqual([
      'kube-apiserver',
      '--secure-port=16443',
      '--tls-cert-file=/var/snap/microk8s/current/certs/server.crt',
      '--etcd-servers=unix://x',
    ]);
    const lock = { '/var/snap/microk8s/current/var/lock/clustered.lock': '' };
    expect((await surveyWith({ ...files, ...lock })).programs).toEqual({});
  });

  test('of k3s can switch its apiserver off', async () => {
    const config =
      'disable-apiserver: true\ndisable-scheduler: false\ndisable-controller-manager: "true" # etcd only\n';
    const survey = { ...(await surveyWith({ '/etc/rancher/k3s/config.yaml': config })), units: ['k3s'] };
    expect(CONTROL_PLANE.filter((name) => hasProgram(survey, name))).toEqual(['kube-scheduler']);
  });

  test("of k3s's etcd are in its configuration file", async () => {
    const config = 'name: cp-1-abc\nelection-timeout: 5000\n';
    const survey = await surveyWith({ '/var/lib/rancher/k3s/server/db/etcd/config': config });
    const { timers, unknown } = detectClusterTimers([{ ...survey, units: ['k3s'] }], {
      version: 'v1.34.3',
      leaseSeconds: {},
    });
    expect(timers.etcdElection?.value).toBe(5_000);
    // Its flags for controller-manager can be anywhere.
    expect(unknown.join()).toContain('no process of kube-controller-manager on cp-1 was found');
  });
});
