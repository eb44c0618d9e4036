# Starts an SSH server on this host that accepts only the key of holdfast, and prints its host key. systemd runs it, so it needs
# neither kubelet nor the container runtime. The host removes it after five minutes, unless holdfast has logged in by then.
# shellcheck shell=sh disable=SC2154 # holdfast sets the variables
set -eu
export PATH=/usr/sbin:/usr/bin:/sbin:/bin
folder=/var/lib/holdfast/access
unit=holdfast-access
{ sshd=$(command -v sshd) && command -v ssh-keygen > /dev/null; } || { echo 'OpenSSH is not installed on the host'; exit 1; }
umask 077
mkdir -p $folder
cat > $folder/remove.sh << END
systemctl stop $unit-expiry.timer 2> /dev/null
systemctl stop $unit.service
systemctl disable --quiet $unit.service
rm -f /etc/systemd/system/$unit.service
systemctl daemon-reload
rm -r $folder
rmdir /var/lib/holdfast 2> /dev/null || true
END
# Schedule the removal, unless an earlier "holdfast attach" has made the access permanent.
systemctl is-enabled --quiet $unit.service 2> /dev/null || {
  systemctl stop $unit-expiry.timer 2> /dev/null || true
  systemd-run --quiet --unit=$unit-expiry --on-active=300 /bin/sh $folder/remove.sh
}
# Keep the existing keys: a run from another machine still needs its own key to heal its faults.
grep -qsxF "$key" $folder/authorized_keys || echo "$key" >> $folder/authorized_keys
[ -e $folder/host_key ] || ssh-keygen -q -t ed25519 -N '' -C '' -f $folder/host_key
cat > $folder/sshd_config << END
Port $port
HostKey $folder/host_key
AuthorizedKeysFile $folder/authorized_keys
AuthenticationMethods publickey
PermitRootLogin yes
AllowUsers root
UsePAM yes
PidFile none
END
# With KillMode=process, sessions survive when the server stops. This includes the session that removes the server.
cat > /etc/systemd/system/$unit.service << END
[Unit]
Description=SSH server for holdfast, until "holdfast down"
After=network.target
[Service]
ExecStartPre=/bin/mkdir -p -m 755 /run/sshd
ExecStart=$sshd -D -e -f $folder/sshd_config
KillMode=process
Restart=always
RestartSec=3
[Install]
WantedBy=multi-user.target
END
chmod 644 /etc/systemd/system/$unit.service
systemctl daemon-reload
systemctl restart $unit.service
sleep 1
systemctl is-active --quiet $unit.service || {
  journalctl --unit=$unit.service --lines=5 --output=cat
  [ "$(cat /sys/fs/selinux/enforce 2> /dev/null)" != 1 ] ||
    echo "SELinux is enforcing, and keeps sshd from port $port and from keys in $folder: attach with an inventory and the host's own sshd"
  exit 1
}
cat $folder/host_key.pub
