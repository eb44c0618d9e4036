# Adds programs and container images that this host lacks. Standard input is a tar archive of what fixtures/images/portable collects.
# Every new path is noted before it is written, so that restore.sh removes it.
# Variables: programs images
# shellcheck shell=sh disable=SC2154 # holdfast sets the variables
set -e
before=/var/lib/holdfast/before
folder=/opt/holdfast

# Succeeds if nothing exists at the path. It then records the path, or its topmost new parent folder, for restore.sh.
is_new() {
  [ ! -e "$1" ] && [ ! -L "$1" ] || return 1
  new=$1
  while parent=${new%/*} && [ ! -e "${parent:-/}" ]; do new=$parent; done
  [ ! -e $before ] || echo "$new" >> $before/written
}
add() { ! is_new "$2" || { mkdir -p "${2%/*}" && cp -a "$1" "$2"; }; }
adds() { case " $programs " in *" $1 "*) true ;; *) false ;; esac }

for path in bin lib cni units ld.so config.toml rsyslog.conf 10-holdfast.conf packed.tar.zst; do is_new "$folder/$path" || true; done
mkdir -p $folder
tar -C $folder --strip-components 1 --no-same-owner -xf -
$folder/lib/bsdtar -C $folder --exclude images.tar -xf $folder/packed.tar.zst

for program in $programs; do ! is_new "/usr/bin/$program" || ln -s "$folder/bin/$program" /usr/bin/; done
if [ -e $folder/cni ]; then
  # containerd looks for network plugins in one of these folders, depending on the distribution.
  for path in /usr/lib/cni /opt/cni/bin; do ! is_new $path || { mkdir -p "${path%/*}" && ln -s $folder/cni $path; }; done
fi
for unit in containerd kubelet etcd keepalived; do ! adds $unit || add $folder/units/$unit.service /etc/systemd/system/$unit.service; done
if adds rsyslogd; then
  add $folder/units/rsyslog.service /etc/systemd/system/rsyslog.service
  add $folder/rsyslog.conf /etc/rsyslog.conf
fi
if adds kubelet; then
  add $folder/10-holdfast.conf /etc/sysctl.d/10-holdfast.conf
  ! is_new /etc/modules-load.d/holdfast.conf || printf 'overlay\nbr_netfilter\n' > /etc/modules-load.d/holdfast.conf
  # modprobe may fail on a host that is a container. That is harmless if the machine has already loaded both modules.
  refusal=$(modprobe -a overlay br_netfilter 2>&1) || { grep -qw overlay /proc/filesystems && [ -d /proc/sys/net/bridge ]; } ||
    { echo "cannot load the modules overlay and br_netfilter: $refusal" >&2 && exit 1; }
  sysctl --quiet --load $folder/10-holdfast.conf 2> /dev/null || true
fi
systemctl daemon-reload
! adds kubelet || systemctl enable --quiet kubelet
! adds rsyslogd || systemctl enable --now --quiet rsyslog
if adds containerd; then
  for path in /var/lib/containerd /run/containerd; do is_new $path || true; done
  add $folder/config.toml /etc/containerd/config.toml
  systemctl enable --now --quiet containerd
fi

if [ -n "$images" ]; then
  k8s() { ctr --namespace k8s.io images "$@"; }
  [ ! -e $before ] || [ -e $before/images ] || k8s ls -q > $before/images
  $folder/lib/bsdtar -xOf $folder/packed.tar.zst images.tar | k8s import - > /dev/null
  # containerd starts each pod with the sandbox image that its configuration names, so the pause image gets that name too.
  sandbox=$(containerd config dump | sed -n "s/^ *sandbox\(_image\)* = ['\"]\(.*\)['\"]/\2/p" | head -n 1)
  [ -z "$sandbox" ] || k8s ls -q | grep -qxF "$sandbox" || k8s tag "$(k8s ls -q | grep -m 1 /pause:)" "$sandbox" > /dev/null
fi
rm $folder/packed.tar.zst
