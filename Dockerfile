# The exporter with the libraries of Ceph and corosync.
#   docker build -t quorate .
#   docker run --rm quorate --help
#
# To monitor a node, it needs the network and /dev/shm of the host, and the configuration of corosync and Ceph. It starts as root
# and then drops its rights, except in a process that reads the key of Ceph and corosync. On a node, /etc/ceph/ceph.conf is a link
# into /etc/pve, so mount the file and not its directory. docs/10-exporter.md says how to create the keyring.
#   docker run --network=host --ipc=host --user=0 \
#     -v /etc/corosync:/etc/corosync:ro \
#     -v /etc/pve/ceph.conf:/etc/ceph/ceph.conf:ro \
#     -v /etc/ceph/ceph.client.quorate.keyring:/etc/ceph/ceph.client.quorate.keyring:ro \
#     quorate
# Restart the container after a change of ceph.conf, and after a restart of pve-cluster.
#
# This container reads only corosync and Ceph: it has no metrics of HA, guests or migrations. Its librados 16 cannot use a key of the
# type aes256k. For all metrics, install the Debian package.
FROM golang:1.26-bookworm AS build
WORKDIR /src
COPY . .
# Without VERSION, the program has the version of its source.
ARG VERSION
RUN CGO_ENABLED=0 go build -trimpath -ldflags "-s -w -X github.com/prometheus/common/version.Version=${VERSION}" -o /quorate ./cmd/quorate

FROM debian:bookworm-slim
RUN apt-get update && apt-get install -y --no-install-recommends \
      ca-certificates librados2 libcmap4 libquorum5 libvotequorum8 \
    && rm -rf /var/lib/apt/lists/*
COPY --from=build /quorate /usr/bin/quorate
USER 65532:65532
EXPOSE 9921/tcp 9921/udp
ENTRYPOINT ["/usr/bin/quorate"]
CMD ["serve"]
