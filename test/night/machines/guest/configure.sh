#!/bin/sh
set -eu
systemctl disable keepalived haproxy nginx rsyslog apt-daily.timer apt-daily-upgrade.timer
systemctl enable systemd-networkd
systemctl mask systemd-networkd-wait-online
printf '[Match]\nDriver=virtio_net\n[Network]\nDHCP=ipv4\n' > /etc/systemd/network/10-guest.network
echo '/dev/vdb none swap x-systemd.makefs 0 0' > /etc/fstab
# Timers that fire together save the emulator much work.
echo 'TimerSlackNSec=4000000' >> /etc/systemd/system.conf
ssh-keygen -A
