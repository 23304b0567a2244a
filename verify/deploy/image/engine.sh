# Sourced by verify/deploy/image/run: the image in a Docker daemon that this script starts and ends.
# shellcheck shell=bash disable=SC2154

# In its own namespaces of processes, mounts and network: they end with the first process in them, and containers,
# mounts and networks with them. Fails where the system does not allow that.
start_engine() {
    say "a Docker daemon"
    local engine=$work/engine
    mkdir -p "$engine"
    cat >"$engine/start" <<SHELL
set -e
ip link set lo up
# Hides the containerd of this machine, if there is one: the daemon would use it.
mount -t tmpfs tmpfs /run
exec dockerd --host unix://$engine/socket --data-root $engine/data --exec-root $engine/exec --pidfile $engine/pid \
    --storage-driver vfs --cgroup-parent /likewise-image-$$
SHELL
    PATH=$tools/usr/bin:$tools/usr/sbin:$PATH unshare --net --mount --pid --fork --kill-child --mount-proc \
        bash "$engine/start" >"$engine/log" 2>&1 &
    local unshared=$!
    started+=("$unshared")
    export DOCKER_HOST=unix://$engine/socket DOCKER_CONFIG=$engine/config DOCKER_BUILDKIT=1
    for _ in $(seq 150); do
        if docker version >/dev/null 2>&1; then
            inside=$(cat "/proc/$unshared/task/$unshared/children")
            inside=${inside% }
            # So that the daemon itself is told to stop, and takes its containers along.
            started=("$inside" "$unshared")
            docker version --format 'Docker {{.Server.Version}} of {{.Server.Os}}/{{.Server.Arch}}'
            return 0
        fi
        [ -d "/proc/$unshared" ] || break
        sleep 0.2
    done
    tail -n 5 "$engine/log" >&2
    return 1
}

# The client that belongs to the daemon: another one may be installed.
docker() { "$tools/usr/bin/docker" "$@"; }

# curl where the daemon publishes its ports, with the token in `token`.
engine_curl() { nsenter --target "$inside" --net curl -sS --max-time 20 --fail-with-body --oauth2-bearer "$token" "$@"; }

# Fails unless the node at the port $1 refuses a client without a token.
expect_protected() {
    local path
    for path in /v1/posts/hello /metrics; do
        expect "$path without a token" 401 \
            "$(nsenter --target "$inside" --net curl -sS --max-time 20 -o /dev/null -w '%{http_code}' "http://127.0.0.1:$1$path")"
    done
}

# Whether the log of a container names both remedies.
asks_for_access() { docker logs "$1" 2>&1 | grep -i tokens | grep -i open; }

expect() {
    [ "$2" = "$3" ] || fail "$1: expected $2, found $3"
    printf '%s: %s\n' "$1" "$3"
}

build_by_docker() {
    say "build"
    local commit
    commit=$(git rev-parse HEAD)
    docker build --quiet --tag toolchain "$toolchain"
    docker build --quiet --network none --build-arg RUST_IMAGE=toolchain --build-arg "REVISION=$commit" \
        --file deploy/Dockerfile --tag likewise .
    docker build --quiet --target prebuilt --build-arg "REVISION=$commit" --file deploy/Dockerfile --tag likewise:prebuilt "$work/context"
    local size
    size=$(docker image inspect --format '{{.Size}}' likewise)
    [ "$size" -le "$size_max" ] || fail "the image has $size bytes, more than $size_max"
    printf 'size: %s bytes\n' "$size"
    of_image() { docker image inspect --format "{{json .Config$1}}" "${2:-likewise}"; }
    expect "both ways lead to the same image" "$(of_image '' | sed 's/"Image":"[^"]*"//')" "$(of_image '' likewise:prebuilt | sed 's/"Image":"[^"]*"//')"
    expect user '"65532:65532"' "$(of_image .User)"
    expect entrypoint '["/likewise"]' "$(of_image .Entrypoint)"
    expect command '["serve"]' "$(of_image .Cmd)"
    expect check '["CMD","/likewise","health"]' "$(of_image .Healthcheck.Test)"
    expect volumes '{"/data":{}}' "$(of_image .Volumes)"
    expect ports '{"8080/tcp":{},"9293/tcp":{},"9293/udp":{}}' "$(of_image .ExposedPorts)"
    expect version "$(docker run --rm likewise --version)" \
        "likewise $(docker image inspect --format '{{index .Config.Labels "org.opencontainers.image.version"}}' likewise) (${commit:0:12})"
    local unpacked=$work/unpacked container
    mkdir "$unpacked"
    container=$(docker create likewise)
    docker export "$container" | tar -x -C "$unpacked" --numeric-owner --same-owner
    docker rm -v "$container" >/dev/null
    expect "owner of /data" "65532:65532 755" "$(stat -c '%u:%g %a' "$unpacked/data")"
    expect "owner of /likewise" "0:0 755" "$(stat -c '%u:%g %a' "$unpacked/likewise")"
    diff -r "$work/context/root/usr" "$unpacked/usr" || fail "the builder stage collects other licenses"
    grep -q '^======== foca ' "$unpacked/usr/share/doc/likewise/THIRD-PARTY-LICENSES" || fail "the image lacks licenses"
    # A folder with only a static binary and `data` is enough too.
    mkdir -p "$work/static/data"
    cp "$tools/bin/busybox" "$work/static/likewise"
    docker build --quiet --target prebuilt --file deploy/Dockerfile "$work/static"
}

healthy() { [ "$(docker inspect --format '{{.State.Health.Status}}' "$1")" = healthy ]; }

run_container_of_manual() {
    say "a container stops without tokens, and takes a like after the steps of the manual"
    docker run --detach --name bare likewise >/dev/null
    until_true asks_for_access bare
    [ "$(timeout 60 "$tools/usr/bin/docker" wait bare)" -gt 0 ] || fail "a node without tokens has not failed"
    docker rm --volumes bare >/dev/null

    mkdir "$work/manual"
    run_block_of_manual "$work/manual" "docker run"
    until_true healthy likes
    expect_protected 8080
    run_block_of_manual "$work/manual" "curl -X PUT" | grep '"liked":true'
    docker rm --force --volumes likes >/dev/null
}

run_one_container() {
    say "one container: read-only root, no rights, a volume"
    local hardened=(--read-only --cap-drop ALL --security-opt no-new-privileges)
    docker run --detach --name one "${hardened[@]}" --volume one:/data --publish 127.0.0.1:8080:8080 --health-interval 1s \
        --env "LIKEWISE_TOKENS=$token_line" likewise >/dev/null
    until_true healthy one
    docker top one -o pid,uid,args | tail -n 1
    expect "processes" 1 "$(docker top one -o pid | tail -n +2 | wc -l)"
    expect "a like" '{"post":"p","user":"ann","liked":true,"version":1,"changed":true,"likes":1,"at":"(now)"}' \
        "$(engine_curl -X PUT http://127.0.0.1:8080/v1/posts/p/likes/ann | sed 's/"at":"[^"]*"/"at":"(now)"/')"
    # A name from /etc/hosts. The nodes of Compose find each other through DNS.
    docker exec one /likewise health --url http://localhost:8080
    expect "a name that does not exist" 3 "$(docker exec one /likewise health --url http://nowhere.invalid:1 2>/dev/null; echo $?)"
    stop_well one
    docker start one >/dev/null
    until_true healthy one
    expect "after a restart" '{"post":"p","likes":1}' "$(engine_curl http://127.0.0.1:8080/v1/posts/p)"
    docker rm --force --volumes one >/dev/null
    docker run --rm "${hardened[@]}" --network none --entrypoint /likewise likewise keygen | grep -q '^key [0-9a-f]\{64\}$' || fail "no key"
}

run_container_with_backup() {
    say "one container with a backup, and a new volume at each start"
    local disk=$work/backup-disk
    install -d -o 65532 -g 65532 "$disk" "$disk/likes"
    start_saved() {
        docker run --detach --name saved --read-only --cap-drop ALL --volume "$disk:/backup" --env LIKEWISE_BACKUP=/backup/likes \
            --env "LIKEWISE_TOKENS=$token_line" --publish 127.0.0.1:8080:8080 --health-interval 200ms "$@" likewise >/dev/null
    }
    start_saved --env "LIKEWISE_BACKUP_CLAIM=$(date -u +%F)"
    until_true healthy saved
    engine_curl -o /dev/null -X PUT http://127.0.0.1:8080/v1/posts/p/likes/ann
    stop_well saved
    docker rm --volumes saved >/dev/null

    # Without its target, the empty node stays unready, as in a long restore. Docker keeps the last five checks.
    mv "$disk/likes" "$disk/away"
    start_saved
    until_true has_five_checks saved
    expect "health of a waiting node" starting "$(docker inspect --format '{{.State.Health.Status}}' saved)"
    mv "$disk/away" "$disk/likes"
    until_true healthy saved
    expect "on a new volume" '{"post":"p","likes":1}' "$(engine_curl http://127.0.0.1:8080/v1/posts/p)"
    docker rm --force --volumes saved >/dev/null
}

has_five_checks() { [ "$(docker inspect --format '{{len .State.Health.Log}}' "$1")" = 5 ]; }

# SIGTERM to the first process of a container: it exits with 0, and soon, because it has no open requests.
stop_well() {
    local begun=$SECONDS took
    docker stop --time 30 "$1" >/dev/null
    took=$((SECONDS - begun))
    expect "exit code of $1 after SIGTERM, in $took s" 0 "$(docker inspect --format '{{.State.ExitCode}}' "$1")"
    [ "$took" -le 7 ] || fail "$1 took $took s to stop"
}

run_compose() {
    say "three nodes and Prometheus by Compose"
    prometheus_image
    export LIKEWISE_IMAGE=likewise:latest PROMETHEUS_IMAGE=prometheus:debian
    # A copy, because the steps of the manual add files.
    local copy=$work/checkout node
    mkdir "$copy"
    git ls-files -z Makefile deploy | xargs -0 cp --parents --target-directory "$copy"
    # Compose v1 does not know the key `name`.
    sed -i '/^name:/d' "$copy/deploy/compose/compose.yaml"
    local files=(--file deploy/compose/compose.yaml)
    compose() { env --chdir "$copy" /usr/bin/docker-compose --project-name likewise "${files[@]}" "$@"; }
    compose up --detach --no-build key likes-1 2>/dev/null
    until_true asks_for_access likewise_likes-1_1
    compose down 2>/dev/null
    LIKEWISE_OPEN=true compose_up
    engine_curl -X PUT http://127.0.0.1:8081/v1/posts/hello/likes/ann
    expect " arrives" '{"post":"hello","likes":1}' "$(engine_curl 'http://127.0.0.1:8083/v1/posts/hello?consistency=linearizable&timeout=10s')"
    docker exec likewise_likes-1_1 /likewise members
    for node in 1 2 3; do stop_well "likewise_likes-${node}_1"; done
    # The key is made once; the nodes come back with other addresses, and with everything they held.
    compose down 2>/dev/null

    say "make compose leads to a first like, and Prometheus reads nodes that have tokens"
    make_compose "$copy" >"$work/made"
    token=$(<"$copy/compose.token")
    compose_up
    expect_protected 8081
    nsenter --target "$inside" --net env --chdir "$copy" bash -c "$(sed -n 's/^Like a post: //p' "$work/made")" | grep '"liked":true'
    scraped
    expect "after another up" '{"post":"hello","likes":1}' "$(engine_curl 'http://127.0.0.1:8082/v1/posts/hello?consistency=linearizable&timeout=10s')"

    say "the steps of the manual lead to a passing check"
    run_block_of_manual "$copy" "--add-to deploy/compose"
    compose_up
    expect_protected 8082
    # The daemon reaches no S3, so the backup goes to a folder, as the comment in the file describes.
    local disk=$work/compose-disk
    install -d -o 65532 -g 65532 "$disk" "$disk"/likes-{1,2,3}
    sed -i "s|# volumes: .\"/mnt/backup/likes|volumes: [\"$disk|" "$copy/deploy/compose/compose.backup.yaml"
    echo BACKUP_PREFIX=/backup >>"$copy/deploy/compose/.env"
    touch "$copy/deploy/compose/s3.env"
    files+=(--file deploy/compose/compose.backup.yaml)
    compose_up
    until_true run_block_of_manual "$copy" "likewise check"

    say "the likes come back after all volumes were deleted"
    compose down --volumes 2>/dev/null
    compose_up
    expect "on new volumes" '{"post":"hello","likes":1}' \
        "$(token=$(<"$copy/web.token") engine_curl http://127.0.0.1:8082/v1/posts/hello)"
    compose down --volumes 2>/dev/null
}

# Runs `make compose` in the folder $1. The images exist already, and compose_up starts all services but Grafana.
make_compose() {
    cat >"$work/docker-for-make" <<'SHELL'
#!/usr/bin/env bash
case " $* " in
    *" build "* | *" up "*) ;;
    *) exec /usr/bin/docker-compose --project-name likewise "${@:2}" ;;
esac
SHELL
    chmod +x "$work/docker-for-make"
    make --directory "$1" compose DOCKER="$work/docker-for-make"
}

compose_up() {
    local node
    compose up --detach --no-build key likes-1 likes-2 likes-3 prometheus 2>/dev/null
    for node in 1 2 3; do until_true healthy "likewise_likes-${node}_1"; done
    together
}

# Runs the block of commands that contains $2 in the folder $1, where the daemon publishes its ports.
run_block_of_manual() {
    local commands
    commands=$(awk -v RS='```' -v part="$2" 'sub(/^sh\n/, "") && index($0, part)' docs/operating/installing.md)
    [ -n "$commands" ] || fail "docs/operating/installing.md has no command $2"
    nsenter --target "$inside" --net env --chdir "$1" "PATH=$work/context:$tools/usr/bin:$PATH" bash -euc "$commands"
}

# Each node has found the others by their names.
together() {
    for port in 8081 8082 8083; do until_true alive_three "$port"; done
    echo "all three see three"
}
alive_three() {
    grep -q '^likewise_cluster_members{state="alive"} 3$' <<<"$(engine_curl "http://127.0.0.1:$1/metrics")"
}

# Prometheus, as Debian built it, in an image.
prometheus_image() {
    local folder=$work/prometheus library
    mkdir -p "$folder/root/bin" "$folder/empty"
    cp "$tools/usr/bin/prometheus" "$folder/root/bin/"
    for library in $(ldd "$tools/usr/bin/prometheus" | grep -o '/[^ ]*'); do
        mkdir -p "$folder/root$(dirname "$library")"
        cp --dereference "$library" "$folder/root$library"
    done
    printf 'FROM scratch\nCOPY root /\nCOPY --chown=65534:65534 empty /prometheus/\nUSER 65534\nENTRYPOINT ["/bin/prometheus"]\n' >"$folder/Dockerfile"
    docker build --quiet --tag prometheus:debian "$folder"
}

# What Prometheus makes of the nodes, the alerts and the dashboard.
scraped() {
    query() { engine_curl http://127.0.0.1:9090/api/v1/query --data-urlencode "query=$1"; }
    # shellcheck disable=SC2317 # until_true calls it.
    is() { query "$1" | grep -q "\"value\":\[[^]]*,\"$2\"\]"; }
    until_true is 'count(up{job="likewise"} == 1)' 3
    # Two rounds later there are rates.
    until_true is 'count(rate(likewise_journal_commits_total[20s]) >= 0)' 3
    engine_curl http://127.0.0.1:9090/api/v1/rules | python3 -c '
import json, sys
rules = [rule for group in json.load(sys.stdin)["data"]["groups"] for rule in group["rules"]]
bad = [(rule["name"], rule["health"], rule.get("lastError")) for rule in rules if rule["health"] not in ("ok", "unknown")]
firing = [rule["name"] for rule in rules if rule.get("state") == "firing"]
assert rules and not bad and not firing, (len(rules), bad, firing)
print(len(rules), "rules are read, and none fires")'
    local answered=0 empty=0 answer
    while IFS= read -r line; do
        answer=$(query "$line") || fail "Prometheus refuses: $line: $answer"
        # These nodes have no shards.
        if [[ $answer == *'"result":[]'* && $line != *likewise_shard_* ]]; then
            empty=$((empty + 1))
            printf 'nothing to show yet: %s\n' "$line"
        fi
        answered=$((answered + 1))
    done <"$work/queries"
    printf '%s queries of the dashboard answered, %s of them with nothing\n' "$answered" "$empty"
    [ "$empty" -le 4 ] || fail "too many panels of the dashboard are empty"
    engine_curl http://127.0.0.1:8081/metrics >"$work/metrics"
    promtool check metrics <"$work/metrics"
}
