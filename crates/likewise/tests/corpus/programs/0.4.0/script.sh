#!/usr/bin/env bash
# A script for release 0.4.0: replaced votes, the history of a prefix, several URLs, and copies.
set -euo pipefail
trap 'echo "line $LINENO has failed" >&2' ERR

# `expect TEXT COMMAND...` compares the output of a command, with its lines joined by spaces.
expect() {
    local found
    found=$("${@:2}" | paste -sd ' ')
    [ "$found" = "$1" ] || { echo "${*:2}: expected $1, found $found" >&2; exit 1; }
}
# `json FILTER COMMAND...` passes the output of a command through jq.
json() { "${@:2}" | jq -rc "$1"; }
exit_code() { if "$@" >/dev/null 2>&1; then echo 0; else echo $?; fi; }
http() { curl -sS --noproxy '*' -X "$1" "$LIKEWISE_URL$2" "${@:3}"; }
post() { http POST "$1" -H 'Content-Type: application/json' -d "$2"; }
redis() { redis-cli -p "$REDIS_PORT" --raw "$@"; }
metric() { http GET /metrics | awk -v name="$1" '$1 == name { print $2 + 0 }'; }

# Starts another node with these flags, and sends all further requests there.
start_node() {
    : >node.log
    likewise serve "$@" >node.log 2>&1 &
    trap 'kill "$!" 2>/dev/null; wait' EXIT
    for _ in $(seq 400); do
        if LIKEWISE_URL=$(grep -om1 'http://127.0.0.1:[0-9]*' node.log) && likewise health >/dev/null 2>&1; then return; fi
        sleep 0.05
    done
    cat node.log >&2
    exit 1
}

# HTTP
like=/v1/posts/ann%2F1/likes/bob
http PUT "$like?kind=vote:up" >/dev/null
expect vote:up json .replaced http PUT "$like?kind=vote:down"
expect '[false,"vote:down"]' json '[.liked, .replaced]' http DELETE "$like?kind=vote:"
expect 1 json .accepted post '/v1/likes?anew=all' '[{"post":"ann/1","user":"bob","seen":0}]'
expect '["ann/",1]' json '[.prefix, ([.steps[].likes] | add)]' http GET '/v1/history?prefix=ann/&since=7d&step=1d'
expect 1 json .likes http GET '/v1/users/bob?prefix=ann/'
expect '[400,"/problems/invalid-parameter"]' json '[.status, .type]' http GET '/v1/history?step=never'
http GET '/v1/backup?rescue=true' --fail --output rescued.backup

# Commands
expect 2 json .likes likewise like ann/1 eve --url "$LIKEWISE_URL,$LIKEWISE_URL" --json
expect false json .liked likewise unlike ann/1 eve --kind vote: --json
printf 'post_id,user_id,created_at,deleted_at\n8,1,2024-03-01 10:00:00,\n8,2,2024-03-01 11:00:00,2024-03-02 10:00:00\n' >likes.csv
expect 1 json .accepted likewise import likes.csv --json
likewise changes --cursor-file cursor --only counts >counts.ndjson
expect 1 json 'select(.type == "count" and .post == "8") | .likes' cat counts.ndjson

# Redis
expect '1 0 1 0' redis <<<$'SADD set ann\nWAIT 1 100\nWAITAOF 1 0 100'

# A second node, whose start script restores a backup if there is one
LIKEWISE_ZONE=rack-1 start_node --http 127.0.0.1:0 --data second --cluster 127.0.0.1:0 --min-copies 1
expect 1 metric likewise_copies_min
expect 1 metric likewise_copies_zones
likewise restore missing.backup --if-exists
likewise restore rescued.backup --if-exists
expect bob likewise users ann/1
