// What counts as the user's own application in a lab.
import { isHoldfastNamespace } from './owners.ts';

const LAB_WORKLOADS = ['default/logapi', 'default/witness', 'kube-system/kube-dns', 'kube-system/kube-proxy'];

/**
 * Every workload that is not the lab's own belongs to the application, whether a manifest, a command or an operator has created it.
 * @param workload such as "shop/db"
 */
export function isUserWorkload(workload: string): boolean {
  return !LAB_WORKLOADS.includes(workload) && !isHoldfastNamespace(workload.split('/')[0] ?? '');
}

/** Whether an entry of `application.images` is the path of a tar archive rather than the name of an image. */
export function isImageArchive(image: string): boolean {
  return /\.(tar|tgz|tar\.gz)$/.test(image);
}
