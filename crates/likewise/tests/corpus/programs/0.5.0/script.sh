#!/usr/bin/env bash
# A script for release 0.5.0: writes without effect, the end of an export, health, tokens and keys.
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
http() { curl -sS --noproxy '*' -X "$1" "$LIKEWISE_URL$2" "${@:3}"; }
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
like=/v1/posts/poll/likes/bob
http PUT "$like?kind=vote:up&seen=0" >/dev/null
http PUT "$like?kind=vote:down" >/dev/null
expect '[false,"vote:down"]' json '[.liked, .choice]' http PUT "$like?kind=vote:up&seen=0"
http PUT /v1/posts/cleared/likes/bob >/dev/null
http DELETE /v1/posts/cleared/likes >/dev/null
expect '[false,true]' json '[.liked, .void]' http PUT '/v1/posts/cleared/likes/bob?seen=0'
http GET /v1/export -H 'Accept: application/x-ndjson;end-mark=true' --fail --output likes.ndjson
expect '{"end":true}' tail -n 1 likes.ndjson

# A single node is current, and does not mark its answers.
expect 1 metric 'likewise_health{state="current"}'
expect 0 metric 'likewise_health{state="unsure"}'
expect 0 metric likewise_journal_damaged_snapshots_total
expect 200 http GET /v1/posts/poll --dump-header headers --output /dev/null --write-out '%{http_code}'
expect '' sed -n '/^likewise-stale:/Ip' headers

# A second node, with two tokens in one file and a key for JWTs
likewise token admin --name admin --add-to tokens >admin.token
likewise token read --name reader --add-to tokens >reader.token
likewise keygen --jwt jwks.json
expect 1 json '.keys | length' cat jwks.json
start_node --http 127.0.0.1:0 --data second --tokens-file tokens \
    --jwks-file jwks.json --jwt-issuer https://shop.example --jwt-audience likes
expect 1 json .likes likewise like hello ann --token-file admin.token --json
expect ann likewise users hello --token-file reader.token
expect 403 json .status http PUT /v1/posts/hello/likes/bob -H "Authorization: Bearer $(cat reader.token)"
expect 401 json .status http GET /v1/posts/hello
