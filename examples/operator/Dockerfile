ARG BASE=node:26-alpine
FROM ${BASE}
COPY operator.mjs /srv/
USER 65534:65534
ENTRYPOINT ["node", "/srv/operator.mjs"]
