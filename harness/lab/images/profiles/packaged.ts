// Lists the releases that conda-forge packages, for machines that cannot reach the official download site. The list has at least one
// release of every minor version since v1.29; older packages have a different format.
import { minorVersionOf } from '../../../domain/versions.ts';
import type { CondaForgeSource } from './profile.ts';

interface CondaForgeRelease {
  /** The conda build string, which is part of each package's file name. */
  readonly build: string;
  /** `server`, `node` and `client` are the SHA-256 digests of the three packages. */
  readonly server: string;
  readonly node: string;
  readonly client: string;
}

const CONDA_FORGE_RELEASES: Readonly<Record<string, CondaForgeRelease>> = {
  'v1.29.4': {
    build: 'hca7a7c1_0',
    server: '5faca8d0481bde579f00d1fda0b4a97e0b33f36526a9ea1188a75a0fbfe381d3',
    node: '1b2c35e8f021cb8aa0f98c54456645bb42dd646ad32a060bf58ab0fb7942db6b',
    client: 'ca4a46621883ace084fc4ce3ccc36850f15f0e860b1e997f04aa88b3aeb664c9',
  },
  'v1.30.3': {
    build: 'haa56f51_0',
    server: 'f56586392571c56af013cdf364167ae8dc7d7ab93acc06bab90d5133f62a60f6',
    node: 'f68ae0e802d5db2bdbdb46b512a7b64fcf3eac339c10330ce77e48ec2581595e',
    client: '88b0ac855600f255ae60a4c58a11ceee2258e520e3f9d2a90dead86ffe89f1a5',
  },
  'v1.31.4': {
    build: 'h6d84b8b_0',
    server: 'ff4ff75dcfa1b8642d89129c31eca5b10898364553d1e4a8815766a5e8a636f8',
    node: '9e274292d2ea18eafc4901e1343a4efd36bb8ed441d2cdd24498a3ec4d421006',
    client: '88cc0f8eec6115f9139d5d30ebad3f3e1c67480bb327ace3e45e1853258b5a56',
  },
  'v1.32.2': {
    build: 'h6d84b8b_0',
    server: 'bbed8b69ea99bac5f6c0319de9db88ba70c9de3bfecae2224e2b1b0c4ee24c43',
    node: 'f47bc0a3eb54bd87ba5738d12e16c98e11cd0fb1020e7e0b820fc4846e80b63e',
    client: '0ac5f836afda3a0f8e4ccd7c47fee001dba80f501e1a9957c2d7adc3835da08b',
  },
  'v1.32.3': {
    build: 'h6d84b8b_0',
    server: '2eef4c59ad4505b7b42c3e5aff72bb62fffa1d1c58f8ed8c90a339ff5f58cf6d',
    node: '063ee1d817ee574d52bc037651c96b7dcb7c832fc228fb705bc52a88fec86786',
    client: '387729132844fb0c71fce73adeb1502a05d52b1ec94299d3794b7d842e96cc0c',
  },
  'v1.33.4': {
    build: 'hc050d84_0',
    server: 'a961963d4f91b4763933e3ca79fe67572a9a3a3826b1dfea4e159d0aca2f4cb9',
    node: '9b18045f00f969cfd1691a7744bdd536e531c80b01178b73fadfc3fc181cb8aa',
    client: '70e226ee1a834aa3d9d7010cdeebc5f51f52b0c370fb34e62a8ff1c8b4af32a1',
  },
  'v1.34.0': {
    build: 'h6950dcc_0',
    server: '4c17b091d4a19ee33caf4bb0a693f200acdef2509956cbdf400f7fce4b35852a',
    node: '464c7f3aa374e023cdb066b32e1715141a8c41c71a9c4c21e3a3e31199cda5cf',
    client: 'a6ea465425d8789a5210839c2ebfc1c8fbd6af5b99c786881229ca8b8d2e579e',
  },
  'v1.34.3': {
    build: 'h6950dcc_0',
    server: '631a0431adb3dde7c9599b4dc0f8b8b2c53d2c7bb3b1dc558f66adef0024c907',
    node: 'd1f62e267993e810823d9feecd9937b0295115d285a703e345630a9df4131c16',
    client: '1d64241b9bc5bd6513094543b98e19ce80918b9df392cee6e001aebaafadcc8e',
  },
};

export const CONDA_FORGE_VERSIONS: readonly string[] = Object.keys(CONDA_FORGE_RELEASES);

/** The oldest minor version to which a lab can be upgraded. Older versions of kubeadm cannot skip phases of an upgrade. */
export const MIN_UPGRADE_TARGET_MINOR = 32;

/** Returns the newest conda-forge release to which kubeadm can upgrade a cluster of this version. */
export function nextCondaForgeVersion(version: string): string | undefined {
  const minor = minorVersionOf(version) + 1;
  if (minor < MIN_UPGRADE_TARGET_MINOR) return undefined;
  return CONDA_FORGE_VERSIONS.findLast((one) => one.startsWith(`v1.${minor}.`));
}

/** Returns the conda-forge packages of a release, or undefined if conda-forge does not have the release. */
export function condaForgeSource(version: string): CondaForgeSource | undefined {
  const release = CONDA_FORGE_RELEASES[version];
  if (!release) return undefined;
  const { build, ...digests } = release;
  const packages = Object.entries(digests).map(([part, digest]) => [
    `kubernetes-${part}-${version.slice(1)}-${build}.conda`,
    digest,
  ]);
  return { kind: 'conda-forge', packages: Object.fromEntries(packages) as CondaForgeSource['packages'] };
}
