#!/bin/bash
# Lays out the real programs of a Kubernetes release as their makers publish them: publish-release.sh VERSION PACKAGE…
# It runs in holdfast's host image, which has containerd, etcd and CoreDNS, with the stand-in's folder at /internet. The packages are
# those of conda-forge. It prints each image as its name, its archive and its entry point.
set -euo pipefail
version=$1
shift
sites=/internet/sites work=$(mktemp -d) arch=$(dpkg --print-architecture)
cd "$work"
install-packages gnupg >&2
for package; do bsdtar -xOf "$package" 'pkg-*' | bsdtar -xf - --no-same-owner bin; done

programs=$sites/dl.k8s.io/release/$version/bin/linux/$arch
mkdir -p "$programs"
for name in kubeadm kubelet kubectl kube-apiserver kube-controller-manager kube-scheduler; do
  cp bin/$name "$programs"
  sha256sum < bin/$name | cut -c 1-64 > "$programs/$name.sha256"
done
printf %s "$version" | tee $sites/dl.k8s.io/release/stable{,-1}.txt > "$sites/dl.k8s.io/release/stable-$(echo "$version" | cut -c 2- | cut -d . -f 1,2).txt"

export GNUPGHOME=/internet/gnupg
[ -d $GNUPGHOME ] || { mkdir -m 700 $GNUPGHOME && gpg --batch --quiet --passphrase '' --quick-generate-key packages rsa2048 sign never; }

# package FOLDER NAME VERSION FIELDS: packs the files in ./NAME. Units start as Debian's helpers would start them.
package() {
  mkdir -p "$1" "$2/DEBIAN"
  printf 'Package: %s\nVersion: %s\nArchitecture: %s\nMaintainer: tests\n%bDescription: %s\n' "$2" "$3" "$arch" "${4:-}" "$2" > "$2/DEBIAN/control"
  [ ! -d "$2/etc" ] || (cd "$2" && find etc -type f -printf '/%p\n' > DEBIAN/conffiles)
  for unit in "$2"/usr/lib/systemd/system/*.service; do
    [ -e "$unit" ] || continue
    printf '#!/bin/sh\nsystemctl daemon-reload && systemctl enable %s && systemctl restart %s\n' "${unit##*/}" "${unit##*/}" > "$2/DEBIAN/postinst"
    chmod 755 "$2/DEBIAN/postinst"
  done
  dpkg-deb -Znone --build "$2" "$1/${2}_${3}_$arch.deb" > /dev/null
}
# index ROOT PACKAGES RELEASE: lists the packages below ROOT, and signs the list.
index() (
  cd "$1"
  mkdir -p "$(dirname "$3/$2")"
  find . -name '*.deb' -printf '%P\n' | while read -r file; do
    dpkg-deb --field "$file"
    printf 'Filename: %s\nSize: %s\nSHA256: %s\n\n' "$file" "$(stat -c %s "$file")" "$(sha256sum < "$file" | cut -c 1-64)"
  done > "$3/$2"
  printf 'Date: %s\nSHA256:\n %s %s %s\n' "$(date -Ru)" "$(sha256sum < "$3/$2" | cut -c 1-64)" "$(stat -c %s "$3/$2")" "$2" |
    gpg --batch --clearsign > "$3/InRelease"
)

repository=$sites/pkgs.k8s.io/core:/stable:/${version%.*}/deb
for name in kubeadm kubelet kubectl; do install -D bin/$name $name/usr/bin/$name; done
mkdir -p kubelet/usr/lib/systemd/system kubelet/etc/{default,kubernetes/manifests} kubeadm/usr/lib/systemd/system/kubelet.service.d kubernetes-cni/{opt/cni,etc/cni/net.d}
sed '/^#\|^Condition/d' /etc/systemd/system/kubelet.service > kubelet/usr/lib/systemd/system/kubelet.service
sed '/^#\|AWS_/d' /etc/systemd/system/kubelet.service.d/10-kubeadm.conf > kubeadm/usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf
echo KUBELET_EXTRA_ARGS= > kubelet/etc/default/kubelet
cp -r /usr/lib/cni kubernetes-cni/opt/cni/bin
package "$repository/$arch" kubernetes-cni 1.1.1-1.1
package "$repository/$arch" kubelet "${version#v}-1.1" 'Depends: iptables, kubernetes-cni, conntrack, ethtool\n'
package "$repository/$arch" kubectl "${version#v}-1.1"
# Debian has no crictl, so there is one only if the test has put it here.
if [ -e /internet/crictl ]; then
  install -D /internet/crictl cri-tools/usr/bin/crictl
  package "$repository/$arch" cri-tools "$(echo "$version" | cut -c 2- | cut -d . -f 1,2).0-1.1"
fi
package "$repository/$arch" kubeadm "${version#v}-1.1" "$([ ! -e /internet/crictl ] || echo 'Depends: cri-tools\n')"
index "$repository" Packages .
gpg --export --armor > "$repository/Release.key"

repository=$sites/download.docker.com/linux/debian
mkdir -p containerd.io/{usr/bin,usr/lib/systemd/system,etc/containerd}
cp /usr/bin/{containerd,containerd-shim-runc-v2,ctr} /usr/sbin/runc containerd.io/usr/bin
cp /usr/lib/systemd/system/containerd.service containerd.io/usr/lib/systemd/system
echo 'disabled_plugins = ["cri"]' > containerd.io/etc/containerd/config.toml
package "$repository/pool" containerd.io "$(containerd --version | grep -oE '[0-9]+\.[0-9]+\.[0-9]+' | head -n 1)-1" \
  'Conflicts: containerd, runc\nReplaces: containerd, runc\nProvides: containerd, runc\n'
for suite in bookworm trixie; do index "$repository" "stable/binary-$arch/Packages" dists/$suite; done
gpg --export --armor > $repository/gpg

snapshot_with() { find /opt/holdfast/containerd/snapshots -path "*/$1" -type f | head -n 1 | sed "s|/$1\$||"; }
mkdir -p "/internet/layers/$version"
for image in $(bin/kubeadm config images list --kubernetes-version "$version") registry.k8s.io/pause:3.{6,8,9,10}; do
  name=${image##*/} entrypoint=
  name=${name%%:*}
  mkdir -p "root-$name/usr/local/bin"
  case $name in
    pause) cp /usr/bin/catatonit root-pause/pause && entrypoint='/pause -P' ;;
    coredns) cp -a "$(snapshot_with coredns)/." "$(snapshot_with start)/." root-coredns && entrypoint=/start ;;
    etcd) cp -a "$(snapshot_with usr/bin/etcd)/." root-etcd ;;
    # The image of the hosts' own release has what these programs need beside them.
    *) cp -a "$(snapshot_with "usr/local/bin/$name")/." "root-$name" && cp "bin/$name" "root-$name/usr/local/bin" ;;
  esac
  tar -C "root-$name" -cf "/internet/layers/$version/$name.tar" .
  echo "${image#*/} layers/$version/$name.tar $entrypoint"
done
