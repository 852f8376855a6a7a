# The bundled drivers. Build it in a folder that holds one tarball of this package: see examples/self-service/README.md.

# Any image with Node.js 26 or later, npm, tar and a shell.
ARG BASE_IMAGE=docker.io/library/node:26-slim
FROM ${BASE_IMAGE}

USER 0
WORKDIR /opt/pulumi-cosi
COPY pulumi-cosi-*.tgz ./
# The drivers do not load Pulumi's SDKs, which are most of the dependencies.
RUN tar -xzf pulumi-cosi-*.tgz --strip-components=1 \
 && export npm_config_cache=/tmp/npm \
 && npm pkg delete scripts workspaces devDependencies peerDependencies \
      dependencies.@pulumi/pulumi dependencies.@pulumi/kubernetes \
 && npm install --ignore-scripts --no-audit --no-fund \
 && rm -r /tmp/npm ./*.tgz docs examples \
 && mkdir -p /usr/local/bin /var/lib/cosi \
 && chown 65532:65532 /var/lib/cosi \
 && chmod +x dist/drivers/*/main.js \
 && ln -s "$PWD/dist/drivers/s3/main.js" /usr/local/bin/cosi-driver-s3 \
 && ln -s "$PWD/dist/drivers/postgres/main.js" /usr/local/bin/deployment-driver-postgres

# A driver writes only its socket, so the root file system can be read-only.
VOLUME /var/lib/cosi
ENV COSI_ENDPOINT=unix:///var/lib/cosi/cosi.sock Deployment_ENDPOINT=unix:///var/lib/cosi/deployment.sock
# The user of COSI's sidecar.
USER 65532:65532
ENTRYPOINT ["cosi-driver-s3"]
