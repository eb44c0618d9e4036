# Runs in a persistent pod on a host that has no shell, OpenSSH or systemd. holdfast logs in to the pod, which shares the processes, network
# and files of the host, and runs the timers that undo faults. The script prints its SSH host key. The pod stops accepting logins after five
# minutes, unless holdfast has logged in by then.
# shellcheck shell=sh disable=SC2154 # holdfast sets the variables
set -eu
export PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
for program in sshd ssh-keygen setsid flock pgrep ip iptables ping curl; do
  command -v $program > /dev/null || { echo "the image has no $program"; exit 1; }
done
folder=/var/lib/holdfast/access
umask 077
mkdir -p /host$folder /usr/local/bin /run/holdfast-units /run/systemd /var/lib
mkdir -p -m 755 /run/sshd
for path in /system /etc/kubernetes /var/log /var/lib/etcd /var/lib/kubelet /var/lib/holdfast; do
  [ -L $path ] || [ ! -e /host$path ] || { rm -rf $path && ln -s /host$path $path; }
done
printf %s "$units" | tee /usr/local/bin/systemctl > /usr/local/bin/systemd-run
chmod +x /usr/local/bin/systemctl /usr/local/bin/systemd-run
! grep -qzE '^(container=|PLATFORM=container)' /proc/1/environ || echo other > /run/systemd/container

cat > $folder/remove.sh << END
systemctl stop holdfast-access-expiry.timer
rm -r $folder
rmdir /host/var/lib/holdfast/undo /host/var/lib/holdfast 2> /dev/null || true
END
[ -e $folder/kept ] || systemd-run --unit=holdfast-access-expiry --on-active=300 sh $folder/remove.sh

# Undo timers die with the pod, so a new pod immediately undoes the faults that are left.
for undo in /var/lib/holdfast/undo/*.sh; do
  [ ! -e "$undo" ] || systemd-run "--unit=${undo##*/}" sh -c "until [ ! -e $undo ] || sh $undo; do sleep 3; done"
done
end() {
  for undo in /var/lib/holdfast/undo/*.sh; do [ ! -e "$undo" ] || sh "$undo" || true; done
  [ -e $folder/kept ] || [ ! -e $folder/remove.sh ] || sh $folder/remove.sh
  exit 0
}
trap end TERM

echo "$key" > $folder/authorized_keys
[ -s $folder/host_key ] || ssh-keygen -q -t ed25519 -N '' -C '' -f $folder/host_key
sync $folder/*
"$(command -v sshd)" -D -e -f /dev/null -p "$port" -h $folder/host_key -o AuthorizedKeysFile=$folder/authorized_keys \
  -o AuthenticationMethods=publickey -o PermitRootLogin=yes -o AllowUsers=root -o StrictModes=no -o PidFile=none -o LogLevel=ERROR &
sleep 1
kill -0 $! 2> /dev/null
cat $folder/host_key.pub
wait $!
