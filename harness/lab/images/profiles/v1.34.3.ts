// Kubernetes v1.34.3 from conda-forge, for machines that do not reach the official download site.
import { packagedSource } from './packaged.ts';
import type { Profile } from './profile.ts';
import { releaseProfile } from './release.ts';

const version = 'v1.34.3';
const release = releaseProfile(version);

export const v1_34_3: Profile = {
  ...release,
  name: version,
  summary: 'the programs that conda-forge packages; needs no registry',
  source: packagedSource(version) ?? release.source,
};
