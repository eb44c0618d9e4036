// test/fixtures/kubeadm/newer-releases.json has the images and flags that kubeadm v1.35 to v1.37 wrote for the topology "kubeadm".
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { parseKubeadmConfig } from '../../cluster/inspection/kubeadm-config.ts';
import { parseCommandLineFlags } from '../../cluster/survey/manifests.ts';
import { loadTopology } from '../../config/read-topology.ts';
import { flagsLostOnRewrite } from '../../domain/kubeadm-flags.ts';
import { describePlan } from '../../domain/topology/topology.ts';
import { releaseProfile } from '../images/profiles/index.ts';
import { firstMasterPlan } from './context.ts';
import { initConfiguration } from './kubeadm.ts';
import { neededImages } from './steps/hosts.ts';

interface Written {
  readonly release: string;
  readonly hasNewerEtcd: boolean;
  readonly pods: Readonly<Record<string, { readonly image: string; readonly flags: string }>>;
}

const WRITTEN = JSON.parse(
  readFileSync(new URL('../../../test/fixtures/kubeadm/newer-releases.json', import.meta.url), 'utf8'),
) as readonly Written[];
const BAKE_SCRIPT = readFileSync(
  new URL('../../../fixtures/images/host-system/bake-container-images', import.meta.url),
  'utf8',
);

describe.each(WRITTEN)(
  'kubeadm $release, with its own etcd: $hasNewerEtcd',
  ({ release, hasNewerEtcd, pods }) => {
    const { programs, ...settings } = releaseProfile(release);
    const { wanted } = programs.etcd;
    const etcd = hasNewerEtcd ? { wanted, source: { version: wanted, sha256: '' } } : programs.etcd;
    const profile = { ...settings, programs: { ...programs, etcd } };
    const topology = describePlan({ ...loadTopology('kubeadm').topology, kubernetesVersion: release });

    test('names images that the hosts have', () => {
      const images = Object.values(pods).map(({ image }) => image);
      expect(neededImages({ profile, topology })).toEqual(expect.arrayContaining(images));
    });

    test('gives etcd 3.5 no flag of 3.6 that its image does not translate', () => {
      const newer = pods['etcd']?.flags.match(/--(feature-gates=\S+|watch-progress-notify-interval=)/g) ?? [];
      expect(newer.length > 0).toBe(hasNewerEtcd || release !== 'v1.35.0');
      for (const flag of newer) expect(BAKE_SCRIPT).toContain(flag);
    });

    test('writes no flag that lint would take for an edit by hand', () => {
      const documents = initConfiguration(topology, firstMasterPlan(topology), profile, {
        bootstrapToken: '',
        certificateKey: '',
      });
      const config = parseKubeadmConfig(documents.split('---\n')[1] ?? '');
      const lost = Object.entries(pods).flatMap(([name, { flags }]) =>
        flagsLostOnRewrite(
          { host: 'a', name, flags: parseCommandLineFlags(flags.split(' ')), isRunning: true },
          config,
        ),
      );
      expect(lost).toEqual([]);
    });
  },
);
