// The scripts that let a runbook use any host of a lab as an installer uses a host: also a blank one, and one that holdfast has built.
import { SHARED_FOLDER } from '../../hosts/provider.ts';
import { POD_ROUTES_UNIT_NAME } from '../build/pod-network.ts';
import { INSTALL_CNI_PLUGINS_SCRIPT } from '../build/steps/hosts.ts';
import { KUBE_DNS_IMAGE } from '../images/index.ts';

const EQUIPMENT_FOLDER = `${SHARED_FOLDER}/equipment`;
const TOOLS_ARCHIVE = `${EQUIPMENT_FOLDER}/tools.tar`;

/** Runs on the control machine. It packs what Ansible needs on a host, the logins, and the wrapper of ssh. */
export const PACK_TOOLS_SCRIPT = `mkdir -p ${EQUIPMENT_FOLDER}
{
  dpkg -L python3-minimal python3.11-minimal libpython3.11-minimal libpython3.11-stdlib libffi8 libsqlite3-0 | grep -v '^/usr/share'
  ls -d /opt/holdfast/ssh /etc/ssh/sshd_config.d/* /etc/sudoers.d/* /vagrant
} | while read -r path; do [ -d "$path" ] && [ ! -L "$path" ] || echo "$path"; done |
  tar -c --ignore-failed-read --files-from - --file ${TOOLS_ARCHIVE} 2> /dev/null`;

/** kubeadm join asks for its own image of CoreDNS, which a cluster of holdfast never runs. */
const INSTALL_TOOLS_SCRIPT = `if [ -e ${TOOLS_ARCHIVE} ] && [ ! -e /usr/bin/ssh.real ]; then
  tar -x --skip-old-files --keep-directory-symlink -C / --file ${TOOLS_ARCHIVE}
  mv /usr/bin/ssh /usr/bin/ssh.real && ln -s /opt/holdfast/ssh /usr/bin/ssh
  sed -i '1i auth sufficient pam_permit.so' /etc/pam.d/sshd
  systemctl enable --quiet ssh && systemctl restart ssh
  kubeadm config images list --image-repository k8s.gcr.io --kubernetes-version "$(kubeadm version -o short)" | grep /coredns |
    xargs ctr --namespace k8s.io images tag --force docker.io/${KUBE_DNS_IMAGE}
fi`;

/** If the pod network is holdfast's, a blank host gets the part of the host that it replaces. */
const KEEP_POD_NETWORK_SCRIPT = `archive="${EQUIPMENT_FOLDER}/$1.tar" unit=/etc/systemd/system/${POD_ROUTES_UNIT_NAME}
if [ -e $unit ]; then
  tar -c --ignore-failed-read --file "$archive" /etc/cni/net.d/10-holdfast.conflist $unit 2> /dev/null
elif [ -e "$archive" ]; then
  tar -x -C / --file "$archive"
  ${INSTALL_CNI_PLUGINS_SCRIPT}
  systemctl enable --now --quiet ${POD_ROUTES_UNIT_NAME}
fi`;

/** $1 is the name of the host. The script is idempotent. */
export const EQUIP_HOST_SCRIPT = `mkdir -p ${EQUIPMENT_FOLDER}\n${INSTALL_TOOLS_SCRIPT}\n${KEEP_POD_NETWORK_SCRIPT}`;
