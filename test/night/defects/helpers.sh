#!/bin/bash
# What the scripts of defects and remedies use on a host. Each change notes how it is taken back.
set -euo pipefail
export KUBECONFIG=/etc/kubernetes/admin.conf
cd /etc/kubernetes
undos=/root/defect-undo

undo() { echo "$*" >> $undos; }
at() { getent hosts "$1" | cut -d ' ' -f 1; }

# keep FILE…
keep() {
  for file; do
    if [ -e "$file" ]; then
      copy=$(mktemp -p /root) && cp -p "$file" "$copy" && undo "cp -p $copy $file && rm $copy"
    else
      undo "rm -f $file"
    fi
  done
}

# edit FILE SED-SCRIPT: kubelet would read the temporary file of sed -i.
edit() { keep "$1" && text=$(sed -E "$2" "$1") && echo "$text" > "$1"; }
add() { keep "$1" && echo "$2" >> "$1"; }
drop() { iptables -I "$@" -j DROP && undo "iptables -D $* -j DROP"; }
apply() { echo "$1" | kubectl create -f - && undo "echo '$1' | kubectl delete --cascade=foreground -f -"; }
eventually() { for _ in $(seq 150); do if "$@" 2> /dev/null; then return; fi && sleep 1; done && "$@"; }

# flag PROGRAM NAME VALUE
flag() { set_flag "$@" && restart "$1"; }
set_flag() { edit "manifests/$1.yaml" "/- --$2=/d; s|^( *- )$1$|&\n\1--$2=$3|"; }

# certificate NAME AUTHORITY SUBJECT [NAMES]: an empty authority makes it sign itself.
certificate() {
  keep "pki/$1.crt"
  openssl req -x509 -key "pki/$1.key" -days 365 -subj "$3" -addext basicConstraints=CA:FALSE ${4:+-addext "subjectAltName=$4"} \
    ${2:+-CA "pki/$2.crt" -CAkey "pki/$2.key"} -out "pki/$1.crt"
}

# pin NAMESPACE CONFIGMAP: to cp-a.
pin() { replace "$@" "$VIP" "$(at cp-a)" && undo "replace $* $(at cp-a) $VIP"; }
replace() { kubectl -n "$1" get configmap "$2" -o yaml | sed "s/$3:/$4:/; /resourceVersion/d" | kubectl replace -f -; }

ask_etcd() { etcdctl --cacert pki/etcd/ca.crt --cert pki/etcd/peer.crt --key pki/etcd/peer.key "$@"; }

pids() { pgrep -f "^$1 -"; }
is_ready() { kubectl --server "https://$(at "$(hostname)"):6443" --insecure-skip-tls-verify get --raw /readyz; }

# restart PROGRAM: now, and after the defect is taken out. A new pod has no back-off.
restart() {
  echo "$1" >> $undos.restarts
  [ -e "manifests/$1.yaml" ] || { systemctl restart "$1" && return; }
  mv "manifests/$1.yaml" /root/
  sed -i "/^    restarted: /d; s/^  labels:/&\n    restarted: at-$(date +%s%N)/" "/root/$1.yaml"
  for _ in 1 2 3; do sleep 1 && { pids "$1" | xargs -r kill -9 || true; }; done
  mv "/root/$1.yaml" manifests/
  eventually pids "$1"
  [ "$1" != kube-apiserver ] || eventually is_ready
}

take_out() {
  touch $undos $undos.restarts
  eval "$(tac $undos)"
  programs=$(sort -u $undos.restarts)
  for program in $programs; do restart "$program"; done
  rm $undos $undos.restarts
}
