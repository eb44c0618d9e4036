# The holdfast command in a container: docs/release.md. build.sh provides node_modules.
ARG BASE=node:26-bookworm-slim
FROM ${BASE}
RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates conntrack curl iproute2 iptables iputils-ping openssh-client \
    openssh-server procps tcpdump tini \
 && rm -rf /var/lib/apt/lists/* /etc/ssh/ssh_host_*
COPY node_modules /opt/holdfast/node_modules
COPY entrypoint /usr/local/bin/
RUN ln -s /opt/holdfast/node_modules/.bin/holdfast /usr/local/bin/
WORKDIR /work
ENTRYPOINT ["tini", "-s", "--", "entrypoint"]
