# SPDX-License-Identifier: BSD-2-Clause
# An image with dhtd, dhtctl, dht and dht-share, and chown for the Helm chart:
#
#     podman build --format docker -t dht .      (or: docker build -t dht -f Containerfile .)
#
# container/README.md says how it is used.
ARG DEBIAN=docker.io/library/debian:13-slim
FROM ${DEBIAN} AS build
COPY . /src
WORKDIR /src/build-image
RUN ../.ci/setup container && ../bootstrap && ../configure --prefix=/usr --sysconfdir=/etc \
	&& make -j"$(nproc)" dht dht-share dhtctl dhtd \
	&& LD_LIBRARY_PATH=.libs ../container/root /image dhtd .libs/dhtctl .libs/dht .libs/dht-share \
		/usr/bin/chown \
	&& ../archive/libraries updates /image/usr/share/doc/dht/licences

FROM scratch
COPY --from=build /image /
USER 8470:8470
VOLUME /var/lib/dht
EXPOSE 8469/udp 8470/udp 8471/udp 8480/tcp
ENTRYPOINT ["/usr/bin/dhtd"]
HEALTHCHECK --interval=10s --timeout=3s --start-period=30s CMD ["/usr/bin/dhtctl", "wait", "-t", "1s"]
