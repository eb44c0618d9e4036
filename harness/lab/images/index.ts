// The public interface of harness/lab/images.
export {
  etcdImageOf,
  etcdImageTagOf,
  HAPROXY_IMAGE,
  KUBE_DNS_IMAGE,
  LOGAPI_IMAGES,
  type HostImage,
} from './catalogue.ts';
export {
  ensureImages,
  ensureImagesByName,
  missingImages,
  type EnsureImagesOptions,
  type LabImageSet,
} from './ensure-images.ts';
export { ensureVagrantBox, removeBoxes } from './box.ts';
export { kubeVipArchive } from './kube-vip-image.ts';
export { openPortableHostFiles } from './portable.ts';
export { logapiImageArchives, podImageArchive } from './workload-archives.ts';
export { defaultProfile } from './default-profile.ts';
export { ImageBuildError } from './build-log.ts';
export { pushImages } from './push-images.ts';
export { imageRegistry, parseImageRepository } from './registry.ts';
export { obtainRelease, type ObtainedRelease } from './obtain-release.ts';
export { fetchNewestVersion, releaseStoreFolder } from './release/index.ts';
export {
  listImages,
  removeBuildLeftovers,
  removeImages,
  type ImageListing,
  type RemovedImages,
} from './manage-images.ts';
