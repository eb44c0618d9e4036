# A host with what CentOS and its successors have besides Debian: the real firewalld and NetworkManager, keepalived's unit as in its RPM,
# no user tcpdump, and only those options of systemd's commands that version 219 has.
ARG HOST_IMAGE
FROM ${HOST_IMAGE}
# udev would handle the devices of the machine.
RUN install-packages firewalld network-manager && userdel tcpdump \
 && systemctl enable firewalld NetworkManager NetworkManager-dispatcher \
 && systemctl mask systemd-udevd.service systemd-udevd-control.socket systemd-udevd-kernel.socket systemd-udev-trigger.service systemd-hostnamed.service
COPY etc/ /etc/
COPY of-219 /usr/local/sbin/systemctl
RUN cd /usr/local/sbin && ln -s systemctl systemd-run && ln -s systemctl journalctl
