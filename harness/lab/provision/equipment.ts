// The scripts that let a runbook use any host of a lab as an installer uses a host: also a blank one, and one that holdfast has built.
import { SHARED_FOLDER } from '../../hosts/provider.ts';
import { POD_ROUTES_UNIT_NAME } from '../build/pod-network.ts';
import { GATEWAY_FOLDER } from './routes.ts';

const EQUIPMENT_FOLDER = `${SHARED_FOLDER}/equipment`;
const TOOLS_ARCHIVE = `${EQUIPMENT_FOLDER}/tools.tar`;

/** Runs on the control machine. It packs what Ansible needs on a host, the logins, and the wrappers of kubeadm and ssh. */
export const PACK_TOOLS_SCRIPT = `mkdir -p ${EQUIPMENT_FOLDER}
{
  dpkg -L python3-minimal python3.11-minimal libpython3.11-minimal libpython3.11-stdlib libffi8 libsqlite3-0 | grep -v '^/usr/share'
  ls -d ${GATEWAY_FOLDER}/* /etc/ssh/sshd_config.d/* /etc/sudoers.d/* /etc/apt/trusted.gpg.d/holdfast-* /usr/local/share/ca-certificates/* /vagrant
} | while read -r path; do [ -d "$path" ] && [ ! -L "$path" ] || echo "$path"; done |
  tar -c --ignore-failed-read --files-from - --file ${TOOLS_ARCHIVE} 2> /dev/null`;

const INSTALL_TOOLS_SCRIPT = `if [ ! -d ${GATEWAY_FOLDER}/real ]; then
  tar -x --skip-old-files --keep-directory-symlink -C / --file ${TOOLS_ARCHIVE}
  mkdir ${GATEWAY_FOLDER}/real
  for name in kubeadm ssh; do mv /usr/bin/$name ${GATEWAY_FOLDER}/real/ && ln -s ${GATEWAY_FOLDER}/$name /usr/bin/$name; done
  cat /usr/local/share/ca-certificates/holdfast-* >> /etc/ssl/certs/ca-certificates.crt
  sed -i '1i auth sufficient pam_permit.so' /etc/pam.d/sshd
  systemctl enable --quiet ssh && systemctl restart ssh
fi`;

/** The pod network and kubelet's settings for a container are the lab's, so a blank host gets those of the host that it replaces. */
const KEEP_LAB_FILES_SCRIPT = `archive="${EQUIPMENT_FOLDER}/$1.tar"
if [ ! -e "$archive" ]; then
  tar -c --ignore-failed-read --file "$archive" /etc/holdfast/kubelet.d /etc/cni/net.d/10-holdfast.conflist \\
    /etc/systemd/system/${POD_ROUTES_UNIT_NAME} 2> /dev/null
elif [ ! -e /etc/holdfast/is-equipped ]; then
  tar -x -C / --file "$archive"
  [ ! -e /etc/systemd/system/${POD_ROUTES_UNIT_NAME} ] || systemctl enable --now --quiet ${POD_ROUTES_UNIT_NAME}
fi
mkdir -p /etc/holdfast && touch /etc/holdfast/is-equipped`;

/** $1 is the name of the host. The script is idempotent. */
export const EQUIP_HOST_SCRIPT = `mkdir -p ${EQUIPMENT_FOLDER}\n${INSTALL_TOOLS_SCRIPT}\n${KEEP_LAB_FILES_SCRIPT}`;
