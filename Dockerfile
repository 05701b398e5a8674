# Builds the Holdfast container image, including the released one. See docs/how-to/install.md.
ARG BUILD_IMAGE=maven:3.10-eclipse-temurin-25
ARG BASE_IMAGE=debian:trixie-slim

FROM ${BUILD_IMAGE} AS build
WORKDIR /src

# Download the dependencies in a separate layer, which stays cached until a POM changes.
COPY .mvn .mvn
COPY maven pom.xml ./
COPY agent/pom.xml agent/
COPY lab/pom.xml lab/
COPY swarm-heal/pom.xml swarm-heal/
COPY vrrp-core/pom.xml vrrp-core/
RUN ./maven --batch-mode --quiet -pl agent -am dependency:go-offline

COPY . .
RUN ./maven --batch-mode --quiet -pl agent -am -Dmaven.test.skip package

FROM ${BASE_IMAGE}
# Install curl, because hooks and track scripts often use it, and ip, which restores a quarantine after a boot.
RUN { command -v curl && command -v ip; } \
 || { apt-get update && apt-get install -y --no-install-recommends ca-certificates curl iproute2 && rm -rf /var/lib/apt/lists/*; }
COPY --from=build /src/agent/target/holdfast /usr/lib/holdfast
COPY deploy/oci/entrypoint deploy/oci/healthcheck /usr/lib/holdfast/lib/
# Remove the image's time zone files. Java reads the zone from the target name of the /etc/localtime symlink, so it
# would otherwise ignore a time zone that is mounted from the host.
RUN mkdir -p /etc/holdfast /run/holdfast /var/lib/holdfast \
 && rm -f /etc/localtime /etc/timezone \
 && ln -s ../lib/holdfast/bin/holdfast /usr/bin/holdfast \
 && holdfast version

ARG VERSION=dev
ARG REVISION
ARG SOURCE
LABEL org.opencontainers.image.title="Holdfast" \
      org.opencontainers.image.description="High-availability agent for Docker Swarm: virtual IP failover and quorum recovery" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.source="${SOURCE}"
ENV LANG=C.UTF-8 HOLDFAST_CONTAINER=1
HEALTHCHECK --interval=30s --timeout=20s --start-period=30s --retries=2 CMD ["/usr/lib/holdfast/lib/healthcheck"]
ENTRYPOINT ["/usr/lib/holdfast/lib/entrypoint"]
CMD ["run"]
