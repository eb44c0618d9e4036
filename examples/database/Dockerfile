ARG BASE=debian:bookworm-slim
FROM ${BASE}
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends patroni python3-kubernetes postgresql-15 \
 && rm -rf /var/lib/apt/lists /var/lib/postgresql/15
ENV PATH=/usr/lib/postgresql/15/bin:$PATH
USER postgres
