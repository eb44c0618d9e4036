ARG BASE=node:26-alpine
FROM ${BASE}
COPY checkout.mjs /srv/
USER 65534:65534
ENTRYPOINT ["node", "/srv/checkout.mjs"]
