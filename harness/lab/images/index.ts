// The public interface of harness/lab/images.
export { HAPROXY_IMAGE, KUBE_DNS_IMAGE, LOGAPI_IMAGES, type HostImage } from './catalogue.ts';
export { ensureImages, missingImages, type EnsureImagesOptions, type ImageSet } from './ensure-images.ts';
export { ensureBox, removeBoxes } from './box.ts';
export { kubeVipArchive } from './kube-vip-image.ts';
export { openHostFiles } from './portable.ts';
export { haproxyArchive, workloadArchives } from './workload-archives.ts';
export { defaultProfile } from './default-profile.ts';
export { ImageBuildError } from './build-log.ts';
export { pushImages } from './push-images.ts';
export { imageRegistry, repositoryFrom } from './registry.ts';
export { obtainRelease, type ObtainedRelease } from './obtain-release.ts';
export { newestVersion, releaseFolder } from './release/index.ts';
export {
  listImages,
  removeBuildRemains,
  removeImages,
  type ImageListing,
  type RemovedImages,
} from './manage-images.ts';
