# A machine as engineers have it: cgroup v2 with systemd's driver, AppArmor, swap and a current Docker Engine.
ARG BASE_IMAGE
ARG NEWER_IMAGE
FROM ${NEWER_IMAGE} AS newer
RUN rm -r /programs/* && unpack-programs forky docker.io

FROM ${BASE_IMAGE}
RUN install-packages linux-image-cloud-amd64 initramfs-tools zstd udev apparmor docker.io
COPY --from=newer /programs/ /
COPY load-images.sh /
COPY configure.sh /run/
RUN sh /run/configure.sh
