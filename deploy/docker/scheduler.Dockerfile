# syntax=docker/dockerfile:1
# API and engine; also `migrate` and the whole `celeriac` command. Build from the repository's root:
#   docker build -f deploy/docker/scheduler.Dockerfile -t celeriac-scheduler .
# The commands of the build are those of docs/operations, "Without containers"; test/deploy compares and runs them.
ARG NODE_IMAGE=node:24-bookworm-slim

FROM ${NODE_IMAGE} AS build
WORKDIR /opt/celeriac
COPY . .
RUN --mount=type=cache,target=/root/.npm npm ci --ignore-scripts
RUN npm run build
RUN --mount=type=cache,target=/root/.npm npm ci --ignore-scripts --omit=dev --workspace @celeriac/cli

FROM ${NODE_IMAGE}
LABEL org.opencontainers.image.title="celeriac-scheduler" \
      org.opencontainers.image.description="Celeriac: REST API and DAG engine" \
      org.opencontainers.image.licenses="Apache-2.0"
# `celeriac backup` needs pg_dump, which refuses servers newer than itself. Debian 12 has version 15, Debian 13 has 17.
# Any other version, such as 18, comes from apt.postgresql.org.
ARG POSTGRES_CLIENT_VERSION=
# The base image has no ca-certificates, which programs other than Node.js need to verify a server.
# hadolint ignore=DL3008
RUN apt-get update \
    && apt-get install --yes --no-install-recommends ca-certificates postgresql-client \
    && if [ -n "$POSTGRES_CLIENT_VERSION" ]; then \
         apt-get install --yes --no-install-recommends postgresql-common \
         && /usr/share/postgresql-common/pgdg/apt.postgresql.org.sh -y \
         && apt-get install --yes --no-install-recommends "postgresql-client-$POSTGRES_CLIENT_VERSION"; \
       fi \
    && rm -rf /var/lib/apt/lists/*
# A fresh volume inherits this owner and mode. Any other user id runs in group 0, as on OpenShift, and can write too.
RUN install --directory --owner=node --group=root --mode=0770 /var/lib/celeriac
WORKDIR /opt/celeriac
COPY --from=build /opt/celeriac ./
ENV NODE_ENV=production \
    PATH=/opt/celeriac/node_modules/.bin:$PATH \
    CELERIAC_DATA_DIR=/var/lib/celeriac \
    CELERIAC_HTTP_HOST=0.0.0.0 \
    CELERIAC_HTTP_PORT=8780
# `node`, by number: Kubernetes' runAsNonRoot checks numbers only.
USER 1000
VOLUME /var/lib/celeriac
EXPOSE 8780
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s --retries=3 \
    CMD ["node", "deploy/docker/ready.mjs"]
# Node is the only process and handles SIGTERM itself: it finishes its batch and leaves its partitions to the others.
STOPSIGNAL SIGTERM
ENTRYPOINT ["celeriac"]
CMD ["scheduler"]
