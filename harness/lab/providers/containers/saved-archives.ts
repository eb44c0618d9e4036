// An image of a container lacks its volumes, and the files that Docker manages. These scripts pack them into archives, which become part
// of a saved disk, and unpack them when a host first boots from it. Archives can also hold the whiteout files of containerd.
import { SHARED_FOLDER } from '../../../hosts/provider.ts';

const FOLDER = '/holdfast-saved';
const [VAR_ARCHIVE, ETCD_ARCHIVE] = [`${FOLDER}/var.tar`, `${FOLDER}/etcd.tar`];
const [NAMES_ARCHIVE, SHARED_ARCHIVE] = [`${FOLDER}/names.tar`, `${FOLDER}/shared.tar`];
const ETCD_FOLDERS = `${FOLDER}/etcd-folders`;
/** Exists if the archive of /var does not rely on the /var of the host's image. */
const WHOLE_MARKER = `${FOLDER}/is-whole`;
const UNPACKED_MARKER = `${SHARED_FOLDER}/is-unpacked`;
const TAR = "tar --numeric-owner --xattrs --xattrs-include='*'";

/** Most of etcd's log is empty space, which --sparse leaves out. Exit code 1 only means that a file changed while it was read. */
const pack = (words: string): string => `${TAR} --one-file-system --sparse -c ${words} || [ $? = 1 ]`;

/** Installers keep etcd's data in many places, but always in a folder of this name. */
export const LIST_ETCD_DATA_SCRIPT = `mkdir -p -m 700 ${FOLDER}
find / /var -xdev \\( -path /usr -o -name 'io.containerd.*' \\) -prune -o -type d -path '*/member/wal' -printf '%h\\n' > ${ETCD_FOLDERS} || true`;

export const PACK_ETCD_SCRIPT = `[ ! -s ${ETCD_FOLDERS} ] || ${pack(`-P -f ${ETCD_ARCHIVE} -T ${ETCD_FOLDERS}`)}`;

/** The pods of holdfast's own design need only what the image has, and kubelet creates them again. */
const PATHS_OF_PODS = [
  'containerd',
  'docker/containers',
  'dockershim',
  'kubelet/pods',
  'kubelet/*_state',
  'kubelet/plugins*',
];

/** @param isWhole whether the user's commands have built the host, so that anything may matter; only logs and caches are then left out */
export function packVarScript(isWhole: boolean): string {
  const left = isWhole
    ? ['log/journal/*', 'log/pods/*', 'log/containers/*', 'cache/apt/*.bin']
    : ['log', ...PATHS_OF_PODS.map((path) => `lib/${path}`)];
  const excluded = [...left, 'lost+found'].map((path) => `--exclude='./${path}'`).join(' ');
  return [
    `sed -n 's|^/var|.|p' ${ETCD_FOLDERS} | ${pack(`-f ${VAR_ARCHIVE} -C /var -X - ${excluded} .`)}`,
    ...(isWhole
      ? [pack(`-f ${NAMES_ARCHIVE} -C /etc hosts hostname resolv.conf`), `touch ${WHOLE_MARKER}`]
      : []),
  ].join('\n');
}

export const PACK_SHARED_FOLDER_SCRIPT = pack(`-f ${SHARED_ARCHIVE} -C ${SHARED_FOLDER} .`);

export const REMOVE_ARCHIVES_SCRIPT = `rm -rf ${FOLDER}`;

/** This shell function fills the new /var at $1, from the image and from a saved disk. */
export const FILL_VAR_FUNCTION = `fill_var() {
  [ -e ${WHOLE_MARKER} ] || cp -a /var/. "$1/"
  [ ! -e ${VAR_ARCHIVE} ] || ${TAR} -xf ${VAR_ARCHIVE} -C "$1"
}`;

/** Runs when /var is mounted. One host has the shared folder, and the others wait for it, because their units may need its files. */
export const UNPACK_SCRIPT = `if [ -e ${ETCD_ARCHIVE} ]; then
  xargs -d '\\n' rm -rf < ${ETCD_FOLDERS}
  ${TAR} -xPf ${ETCD_ARCHIVE}
fi
if [ -e ${WHOLE_MARKER} ]; then
  ${TAR} -xf ${NAMES_ARCHIVE} -C /etc
  [ ! -e ${SHARED_ARCHIVE} ] || { ${TAR} -xf ${SHARED_ARCHIVE} -C ${SHARED_FOLDER}; touch ${UNPACKED_MARKER}; }
  until [ -e ${UNPACKED_MARKER} ]; do sleep 0.1; done
fi
${REMOVE_ARCHIVES_SCRIPT}`;
