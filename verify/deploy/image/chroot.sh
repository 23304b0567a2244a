# Sourced by verify/deploy/image/run: the image by Buildah, and what is in it run in a chroot.
# shellcheck shell=bash disable=SC2154

buildah_here() { buildah --root "$work/buildah/root" --runroot "$work/buildah/run" --storage-driver vfs "$@"; }

build_by_buildah() {
    say "build by Buildah"
    buildah_here build --quiet --pull-never --isolation chroot --format docker --target prebuilt --file deploy/Dockerfile --tag likewise "$work/context"
    local container
    container=$(buildah_here from --pull-never localhost/likewise)
    root=$(buildah_here mount "$container")
    buildah_here inspect --type image localhost/likewise | python3 -c '
import json, sys
config = json.load(sys.stdin)["Docker"]["config"]
assert config["User"] == "65532:65532", config
assert config["Entrypoint"] == ["/likewise"] and config["Cmd"] == ["serve"], config
assert config["Healthcheck"]["Test"] == ["CMD", "/likewise", "health"], config
assert config["Healthcheck"]["StartPeriod"] >= 2 * 3600 * 10**9, "a long restore makes the container unhealthy"
assert config["Labels"]["org.opencontainers.image.title"] == "likewise", config
assert "/data" in config["Volumes"], config'
    local size
    size=$(du --bytes --summarize "$root" | cut -f 1)
    [ "$size" -le "$size_max" ] || fail "the image has $size bytes, more than $size_max"
    [ "$(stat -c %u:%g "$root/data")" = 65532:65532 ] || fail "/data belongs to $(stat -c %u:%g "$root/data")"
    diff -r "$work/licenses" "$root/usr/share/doc/likewise" || fail "the image lacks licenses"
    printf 'size: %s bytes\n' "$size"
}

# Runs a command in the image as its user, with a root that it can't write to, as the first process of a namespace.
# The first argument is the folder for /data.
in_chroot() {
    local data=$1
    shift
    # shellcheck disable=SC2016
    exec unshare --mount --pid --net --fork --kill-child bash -c '
        set -euo pipefail
        root=$1 data=$2 && shift 2
        ip link set lo up
        # What every engine gives to a container.
        mkdir -p "$root/dev" && touch "$root/dev/random" "$root/dev/urandom"
        mount --bind "$root" "$root" && mount -o remount,bind,ro "$root"
        for device in random urandom; do mount --bind "/dev/$device" "$root/dev/$device"; done
        mount --bind "$data" "$root/data"
        exec chroot --userspec=65532:65532 "$root" "$@"' in-chroot "$root" "$data" "$@"
}

run_in_chroot() {
    say "in a chroot: read-only root, first process of its namespace"
    local data=$work/chroot-data node inside
    install -d -o 65532 -g 65532 "$data"
    for round in 1 2; do
        (LIKEWISE_HTTP=0.0.0.0:8080 LIKEWISE_DATA=/data LIKEWISE_TOKENS=$token_line in_chroot "$data" /likewise serve) 2>"$work/node.log" &
        node=$!
        started+=("$node")
        chroot_curl() {
            inside=$(tr -d ' ' <"/proc/$node/task/$node/children") && nsenter --target "$inside" --net curl -sS --fail --oauth2-bearer "$token" "$@"
        }
        until_true chroot_curl http://127.0.0.1:8080/readyz
        inside=$(tr -d ' ' <"/proc/$node/task/$node/children")
        grep -q '^NSpid:.*[[:space:]]1$' "/proc/$inside/status" || fail "the node is not the first process"
        if [ "$round" = 1 ]; then chroot_curl -X PUT http://127.0.0.1:8080/v1/posts/p/likes/ann; fi
        [ "$(chroot_curl http://127.0.0.1:8080/v1/posts/p)" = '{"post":"p","likes":1}' ] || fail "round $round: the like is not there"
        nsenter --target "$inside" --net chroot --userspec=65532:65532 "$root" /likewise health
        kill -TERM "$inside"
        wait "$node" || fail "the node ended with $? after SIGTERM"
        unset 'started[-1]'
    done
    echo "stopped well twice, and the like is still there"
}
