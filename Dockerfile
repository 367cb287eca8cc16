# The exporter, with the libraries of Ceph and corosync. Build it, or take the file of a release for `docker load`.
#   docker build -t quorate .
#
# On any machine, without root. QUORATE_PVE_TOKEN has the API token of docs/02-install.md, and ca.pem is a copy of
# /etc/pve/pve-root-ca.pem that all users can read.
#   docker run -p 9921:9921 -e QUORATE_PVE_TOKEN -v "$PWD/ca.pem:/ca.pem:ro" quorate serve --pve.ca-file /ca.pem \
#     --pve.url https://pve1:8006 --pve.url https://pve2:8006 --pve.url https://pve3:8006
#
# On each node, instead of the package. It starts as root and then drops its rights, except in the process that reads corosync, QEMU
# and /etc/pve. The token is in /etc/quorate/pve-token. docs/10-exporter.md says how to create it, and the keyring of Ceph.
#   docker run --network=host --ipc=host --uts=host --user=0 \
#     -v /etc/corosync:/etc/corosync:ro -v /etc/pve:/etc/pve:ro -v /etc/quorate:/etc/quorate:ro \
#     -v /run/qemu-server:/run/qemu-server:ro -v /var/log/pve/tasks:/var/log/pve/tasks:ro \
#     -v /etc/pve/ceph.conf:/etc/ceph/ceph.conf:ro \
#     -v /etc/ceph/ceph.client.quorate.keyring:/etc/ceph/ceph.client.quorate.keyring:ro \
#     -v quorate:/state quorate serve --state.dir /state
# Restart this container after a change of ceph.conf, and after a restart of pve-cluster. It has no metrics of disks and reboots, and
# its librados 16 cannot use a key of the type aes256k.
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
