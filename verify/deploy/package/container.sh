# shellcheck shell=bash
# A container that boots a real systemd, and has only a loopback interface. Scripts source this file from the root of the
# checkout, and call `boot`. The container ends with the script.
source .ci/tools.sh

say() { printf -- '-- %s\n' "$*"; }
fail() {
    printf '%s: %s\n' "$(basename "$0")" "$*" >&2
    [ -z "$init" ] || inside journalctl --no-pager --lines 30 --unit likewise >&2
    exit 1
}

# Installs the Debian of this machine into the folder $1, with the packages in $2.
debian_system() {
    local release mirror
    # shellcheck source=/dev/null
    release=$(source /etc/os-release && echo "$VERSION_CODENAME")
    # shellcheck disable=SC2016 # apt expands it.
    mirror=$(apt-get indextargets --format '$(REPO_URI)' "Codename: $release" | sed -n 1p)
    debootstrap --variant=minbase --include="$2" "$release" "$1" "$mirror"
}

from_debian debootstrap systemd-nspawn:systemd-container
from_conda weed:seaweedfs=4.18
install_once debian_system caddy,curl,jq,nginx-light,openssl,procps,python3,systemd
system=$installed

work=$(mktemp -d)
container=
init=
groups=()
clean_up() {
    # All processes and mounts of the container end with its first process.
    [ -z "$init" ] || kill -KILL "$init" || true
    [ -z "$container" ] || { kill "$container" 2>/dev/null; wait "$container"; } || true
    for group in "${groups[@]}"; do find "$group" -depth -type d -delete; done
    rm -rf --one-file-system "$work"
}
trap 'set +e; clean_up' EXIT

inside() { nsenter --target "$init" --all env -i PATH=/usr/sbin:/usr/bin "$@"; }
copy_in() { cp "$1" "$work/root$2"; }

# This command can't answer a question of dpkg, so a question is a failure.
apt() { inside apt-get --yes "$@" </dev/null >"$work/apt.log" 2>&1 || fail "apt-get $* has failed: $(cat "$work/apt.log")"; }

# Waits until a command succeeds, for two minutes at most.
until_true() {
    for _ in $(seq 240); do
        if "$@" >/dev/null 2>&1; then return; fi
        sleep 0.5
    done
    fail "no success within two minutes: $*"
}

find_init() {
    init=$(pgrep --parent "$container" --exact systemd)
}

boot() {
    cp -a "$system" "$work/root"
    echo "127.0.0.1 localhost" >"$work/root/etc/hosts"
    # Caddy has the ports 80 and 443, until a script replaces it.
    rm "$work/root/etc/systemd/system/multi-user.target.wants/nginx.service"
    power_on
}

# Shuts the container down as a machine would, and boots it again with the same disk.
reboot() {
    inside systemctl start --no-block poweroff.target
    wait "$container"
    init=
    power_on
}

power_on() {
    local mount controllers own group
    # The hierarchies may still have the cgroups of an earlier boot.
    local name=likewise-systemd-$$-${#groups[@]} new_groups=()
    # systemd takes over the cgroup that it starts in, so it gets a new one in each hierarchy that it manages.
    while read -r mount controllers; do
        own=$(awk -F: -v controllers="$controllers" '$2 == controllers { print $3 }' /proc/self/cgroup)
        mkdir "$mount$own/$name"
        groups+=("$mount$own/$name")
        new_groups+=("$mount$own/$name")
    done < <(awk '$3 == "cgroup2" { print $2 } $4 ~ /name=systemd/ { print $2, "name=systemd" }' /proc/mounts)
    (
        for group in "${new_groups[@]}"; do echo "$BASHPID" >"$group/cgroup.procs"; done
        # The new /run hides the systemd of this machine, and takes the files of systemd-nspawn.
        exec unshare --mount sh -c 'mount -t tmpfs run /run && exec "$@"' - \
            systemd-nspawn --directory "$work/root" --boot --private-network --register=no --keep-unit \
            --link-journal=no --console=read-only
    ) </dev/null >"$work/console" 2>&1 &
    container=$!
    until_true find_init
    until_true inside systemctl is-active multi-user.target
}

likers_are() { [[ $(inside curl -fsS "http://127.0.0.1:8080/v1/posts/$1/likes") == *"\"users\":$2"* ]]; }
health_says() { [[ $(inside likewise health 2>&1 || true) == *"$1"* ]]; }
of_service() { inside systemctl show --value --property "$1" likewise; }

# Prints the name, the owner, the mode and the checksum of each file in /etc/likewise.
describe_files() { inside find /etc/likewise -type f -printf '%u:%g %m ' -exec sha256sum {} \; | sort; }

# Starts SeaweedFS with the bucket `backups`, and puts its address and keys into the package's s3.env. The secret
# has a character that a shell and systemd read alike only between single quotes.
start_s3() {
    copy_in "$(command -v weed)" /usr/bin/weed
    inside mkdir /s3
    inside tee /s3/users.json >/dev/null <<'JSON'
{"identities": [{"name": "test", "credentials": [{"accessKey": "test", "secretKey": "dummy$one"}], "actions": ["Read", "Write", "List"]}]}
JSON
    inside systemd-run --quiet --working-directory /s3 weed server -dir=. -s3 -s3.config=users.json \
        -ip=127.0.0.1 -ip.bind=127.0.0.1 -volume.port=8090 -s3.port.iceberg=0 \
        -master.telemetry=false -master.peers=none -master.volumeSizeLimitMB=64
    until_true inside curl -sS http://127.0.0.1:8333
    # The first file creates the bucket.
    until_true inside curl -fsS --upload-file /usr/bin/true http://127.0.0.1:8888/buckets/backups/ready
    inside tee --append /etc/likewise/s3.env >/dev/null <<'VARIABLES'
AWS_ENDPOINT_URL=http://127.0.0.1:8333
AWS_ACCESS_KEY_ID=test
AWS_SECRET_ACCESS_KEY='dummy$one'
VARIABLES
}
