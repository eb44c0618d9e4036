# The system of a lab's host, with what a machine has and a container lacks: a kernel, udev and its own network configuration.
ARG HOST_IMAGE
FROM ${HOST_IMAGE}
RUN install-packages linux-image-cloud-amd64 initramfs-tools zstd udev
COPY console.service /etc/systemd/system/
RUN systemctl enable console systemd-networkd && systemctl mask systemd-networkd-wait-online serial-getty@ttyS0
