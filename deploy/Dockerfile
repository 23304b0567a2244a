# The Likewise image: the binary, its C libraries, licenses and an empty data folder. It has no shell, because software
# that is not in the image needs no updates and can't be exploited. Build it in the repository:
#
#     docker build -f deploy/Dockerfile -t likewise .
#
# The node listens on all addresses, so it starts only with access control, such as LIKEWISE_TOKENS, or with
# LIKEWISE_OPEN=true. docs/operating/installing.md#docker has the commands.
#
# With an existing binary, or without access to base images:
#
#     LIKEWISE_BINARY=target/dist/likewise deploy/package/image-files FOLDER
#     docker build -f deploy/Dockerfile --target prebuilt -t likewise FOLDER
#
# The image has no shell. To inspect a running container:
#
#     docker exec NAME /likewise members                          members of the cluster
#     docker cp NAME:/data - | tar t                              data files, also of a stopped container
#     docker run --rm -it --pid container:NAME --network container:NAME --cap-add SYS_PTRACE busybox
#
# In busybox, run `ls -l /proc/1/root/data /proc/1/fd`. In Kubernetes:
#
#     kubectl debug -it POD --image busybox --target likewise --profile=restricted

ARG RUST_IMAGE=rust:1.100-slim-bookworm
# Any other base must have glibc 2.34 or later and libgcc_s, as Debian 12 does.
ARG BASE_IMAGE=scratch

# Shared by both variants. It is the first stage, so that no builder runs a stage that it does not need.
FROM ${BASE_IMAGE} AS base
ARG VERSION=0.11.0
ARG REVISION=unknown
LABEL org.opencontainers.image.title="likewise" \
      org.opencontainers.image.description="A leaderless likes service: exactly once, durable, no coordination." \
      org.opencontainers.image.licenses="MIT OR Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
ENV LIKEWISE_HTTP=0.0.0.0:8080 \
    LIKEWISE_DATA=/data
USER 65532:65532
EXPOSE 8080/tcp 9293/tcp 9293/udp
STOPSIGNAL SIGTERM
# A node is ready after it has read its disk or restored its backup, and synced with a peer. That can take hours.
# Failures during the start period don't count, and the period ends as soon as the node is ready.
HEALTHCHECK --interval=10s --timeout=5s --start-period=24h --retries=3 CMD ["/likewise", "health"]
ENTRYPOINT ["/likewise"]
CMD ["serve"]

# With an existing binary.
FROM base AS prebuilt
COPY --chown=65532:65532 data /data/
# The pattern makes `root` optional: a static binary needs no libraries.
COPY likewise root* /
VOLUME /data

FROM ${RUST_IMAGE} AS builder
WORKDIR /build
COPY . .
# Named by `likewise --version`.
ARG REVISION
ARG BASE_IMAGE
RUN --mount=type=cache,target=/usr/local/cargo/registry,sharing=locked \
    --mount=type=cache,target=/build/target,sharing=locked \
    LIKEWISE_COMMIT=$REVISION deploy/package/image-files /image

FROM base
COPY --from=builder --chown=65532:65532 /image/data /data/
COPY --from=builder /image/likewise /image/root /
# After the copies, so that a new volume starts as a copy of this folder, which the user can write to.
VOLUME /data
