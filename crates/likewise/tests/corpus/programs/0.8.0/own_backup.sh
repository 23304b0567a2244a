#!/usr/bin/env bash
# A script for release 0.8.0: a node keeps its own backup, and restores that backup on an empty and on an older disk.
set -euo pipefail
trap 'echo "line $LINENO has failed" >&2' ERR

http() { curl -sS --fail --noproxy '*' "$LIKEWISE_URL$1"; }
users_of() { likewise users "$1" | sort | paste -sd ' '; }
metric() { http /metrics | awk -v name="likewise_backup_$1{" 'index($1, name) == 1 { print $NF + 0 }'; }

# Starts a node with these flags, and lets the commands use that node. The runner of the programs sets the deadline.
start() {
    : >node.log
    likewise serve --http 127.0.0.1:0 "$@" >>node.log 2>&1 &
    node=$!
    until grep -q 'ready in' node.log; do
        kill -0 "$node"
        sleep 0.05
    done
    LIKEWISE_URL=$(grep -om1 'http://127.0.0.1:[0-9]*' node.log | head -n 1)
    until http /readyz; do sleep 0.05; done
}

stop() {
    kill "$node"
    wait "$node"
}

trap 'kill "$node" 2>/dev/null; wait' EXIT
mkdir target

# The claim is the upgrade step of 0.10.0.
LIKEWISE_BACKUP_CLAIM=$(date -u +%F) start --data first --backup target --backup-keep 12h
likewise like p ann
likewise like p bob
until [[ $(metric last_success_timestamp_seconds) =~ ^[1-9] ]]; do sleep 0.05; done
until [[ $(metric last_full_timestamp_seconds) =~ ^[1-9] ]]; do sleep 0.05; done
[ "$(metric cluster_lacks_likes)" = 0 ]
while http /v1/cluster/check | jq -e 'any(.findings[]; .name == "no-backup")'; do sleep 0.05; done
stop

# A clean stop has saved all writes, and an empty disk gets them before the node serves.
LIKEWISE_BACKUP=target LIKEWISE_BACKUP_KEEP=12h start --data second
[ "$(users_of p)" = 'ann bob' ]
likewise unlike p bob
likewise like p cid
stop

# The first disk is now older than the backup.
start --data first --backup target
[ "$(users_of p)" = 'ann cid' ]
stop

# The commands can use the target too.
likewise restore --check target
start --data staging
likewise restore target
[ "$(users_of p)" = 'ann cid' ]
