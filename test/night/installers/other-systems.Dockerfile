# Debian with what Ubuntu and the RHEL family have: systemd-resolved, firewalld, NetworkManager, the programs of SELinux, and their quirks.
ARG DEBIAN_IMAGE
FROM ${DEBIAN_IMAGE}
RUN apt-get -qq update \
 && DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends systemd-resolved firewalld network-manager selinux-utils sudo > /dev/null \
 && sed -i 's|^Defaults.*secure_path.*|Defaults    secure_path = /sbin:/bin:/usr/sbin:/usr/bin|' /etc/sudoers \
 && chmod 000 /etc/shadow && rm -r /boot
