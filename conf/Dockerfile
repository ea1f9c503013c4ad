# A node in a container, from the Debian package in dist/. docs/use/install.md shows how to run it.
#
#   scripts/package deb
#   docker build -f conf/Dockerfile -t debros dist

# The Debian release on which the package was built.
ARG DEBIAN=12
FROM debian:${DEBIAN}-slim

COPY debros_*.deb /tmp/packages/
RUN apt-get update \
    && apt-get install -y --no-install-recommends libcurl3-gnutls ca-certificates \
        "$(ls -v /tmp/packages/debros_*_"$(dpkg --print-architecture)".deb | tail -n 1)" \
    && rm -rf /tmp/packages /var/lib/apt/lists/* \
    && useradd --uid 10001 --user-group --home-dir /var/lib/debros --shell /usr/sbin/nologin debros \
    && install -d -o debros -g debros -m 700 /var/lib/debros

USER 10001:10001
ENV DEBROS_NODE=/var/lib/debros DEBROS_NODE_DATA_DIR=/var/lib/debros DEBROS_CONFIG=/etc/debros/node.yaml
VOLUME /var/lib/debros
# UDP is for QUIC, if the configuration asks for it.
EXPOSE 4001 4001/udp
ENTRYPOINT ["debros"]
CMD ["node"]
