# The exporter, with the libraries of Ceph and corosync. Build it, or take the file of a release for `docker load`.
#   docker build -t quorate .
# See "Run the exporter in a container" in docs/guides/containers.md.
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
# For --state.dir. It is not the default, because without a volume a new container would forget a request that hangs on a node.
# A new volume gets the owner of the directory on which it is mounted.
RUN install -d -o 65532 -g 65532 -m 0700 /state
# For the volumes into which examples/compose writes the files of its other programs.
RUN install -d -o 65532 -g 65532 /generated/prometheus /generated/alertmanager /generated/grafana
# Docker forwards a published port to the container's address, not to its localhost. The flag --web.listen-address overrides this.
ENV QUORATE_LISTEN_ADDRESS=:9921
USER 65532:65532
EXPOSE 9921/tcp 9921/udp
HEALTHCHECK --timeout=15s CMD ["/usr/bin/quorate", "container", "health"]
ENTRYPOINT ["/usr/bin/quorate"]
CMD ["serve"]
