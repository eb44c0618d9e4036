// Leftovers on a reused host that make kubeadm fail, and the cleanup steps of the reference document (chapter 3.3.2).
import { scenario } from '../harness/index.ts';
import { reproducePreflightErrors } from '../harness/scenario-helpers.ts';

export default scenario({
  hypothesis:
    "kubeadm's preflight checks detect leftover files in /etc/kubernetes and /var/lib/etcd and a port in use " +
    'before anything is changed, and they pass after the cleanup steps of the reference document.',
  faults: {},
  needs: ['own build', 'own design'],
  checks: ['demands-kept'],
  otherChanges: [
    "kubeadm's preflight checks run on the last control-plane node, in separate namespaces that contain the pitfalls",
  ],
  async body({ cluster, demand, hosts, observe }) {
    const master = (await hosts('masters')).at(-1) ?? '';
    await observe(1_000);
    for (const { what, check, errors } of await reproducePreflightErrors(cluster.testbed.host(master))) {
      const says = (moment: keyof typeof errors, wanted: boolean): (() => Promise<string | undefined>) => {
        const found = errors[moment].includes(check);
        return () =>
          Promise.resolve(found === wanted ? undefined : `errors: ${errors[moment].join(', ') || 'none'}`);
      };
      await demand(`no ${check} error on a clean host`, 0, says('before', false));
      await demand(`${check} error where ${what}`, 0, says('laid', true));
      await demand(`no ${check} error after the cleanup`, 0, says('cleared', false));
    }
  },
});
