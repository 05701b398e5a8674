# Holdfast as a container: docs/how-to/container.md. A release's image comes from deploy/oci/build, with the same settings.
#
# BUILD_IMAGE: whatever ./dev build can run in. It is left alone where agent/target/holdfast has been built already, so that an
#              engine without access to anything can make the image too.
# BASE_IMAGE:  whatever has bash, coreutils, util-linux and a C library at least as new as the build's.
ARG BUILD_IMAGE=debian:trixie
ARG BASE_IMAGE=debian:trixie-slim

FROM ${BUILD_IMAGE} AS build
COPY . /src
WORKDIR /src
RUN [ -x agent/target/holdfast/bin/holdfast ] || ./dev build \
 && mkdir -p /out/usr/lib /out/usr/bin /out/etc/holdfast /out/run/holdfast /out/var/lib/holdfast \
 && cp -a agent/target/holdfast /out/usr/lib/ \
 && cp deploy/oci/entrypoint deploy/oci/healthcheck /out/usr/lib/holdfast/lib/ \
 && ln -s ../lib/holdfast/bin/holdfast /out/usr/bin/holdfast

FROM ${BASE_IMAGE}
COPY --from=build /out /
ENV LANG=C.UTF-8 HOLDFAST_CONTAINER=1
HEALTHCHECK --interval=30s --timeout=20s --start-period=30s --retries=2 CMD ["/usr/lib/holdfast/lib/healthcheck"]
ENTRYPOINT ["/usr/lib/holdfast/lib/entrypoint"]
CMD ["run", "-c", "/etc/holdfast/holdfast.conf"]
STOPSIGNAL SIGTERM
