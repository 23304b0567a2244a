#!/usr/bin/env bash
# A script for release 0.2.0: times, the likes of a user, deletions, imports of tables and sorted sets.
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
lines='[{"post":7,"user":"ann","at":"2024-03-01T10:00:00Z"},{"post":"7","user":"bob","at":"2024-03-02T12:00:00+02:00"}]'
expect 2 json .accepted post /v1/likes "$lines"
expect 2024-03-01T10:00:00Z json .at http GET /v1/posts/7/likes/ann
expect '["bob","2024-03-02T10:00:00Z"]' json '.likes[0] | [.user, .at]' http GET '/v1/posts/7/likes?order=newest'
expect '["ann",1]' json '[.user, .likes]' http GET /v1/users/ann
expect '["7",null]' json '[.likes[].post, .next]' http GET /v1/users/ann/likes
expect '[1,1,["bob"]]' json '.posts[0] | [.version, .among.likes, .among.users]' \
    post /v1/query '{"posts":["7"],"user":"ann","among":["bob","eve"]}'
http PUT /v1/posts/photo%2F1/likes/ann >/dev/null
expect photo/1 json '.posts[].post' http GET '/v1/top?since=24h&prefix=photo/'
expect 1 json '[.steps[].likes] | add' http GET '/v1/posts/photo%2F1/history?since=7d&step=1d'

# Deletions and their problems
problem='[.status, .type]'
expect 1 json .removed http DELETE /v1/posts/photo%2F1/likes
expect '[true,true]' json '[.deleted, .changed]' http DELETE /v1/posts/old
expect '[410,"/problems/post-deleted"]' json "$problem" http PUT /v1/posts/old/likes/eve
expect false json .deleted http PUT /v1/posts/old
expect true json .liked http PUT /v1/posts/old/likes/eve
expect '[true,1]' json '[.erased, .removed]' http DELETE /v1/users/eve
expect '[410,"/problems/user-erased"]' json "$problem" http PUT /v1/posts/old/likes/eve
expect false json .erased http PUT /v1/users/eve
expect 0 json .removed http DELETE /v1/users/eve/likes
expect '[400,"/problems/nothing-accepted"]' json "$problem" post /v1/likes '[{"post":"7"}]'

# Commands
printf 'post_id,user_id,created_at\n8,1,2024-03-01 10:00:00\n8,2,2024-03-02 10:00:00\n' | likewise import -
expect 2 json .likes likewise count 8 --json
printf 'article;reader;day\n9;1;03/04/2024\n' >likes.csv
expect 1 json .accepted likewise import likes.csv --post article --user reader --at day --dates day-first --json
expect 2024-04-03T00:00:00Z json 'select(.post == "9") | .at' likewise likes 1 --json
expect '2 1' json 'if type == "object" then .user else . end' likewise users 8 --newest --json
expect 9 json .post likewise top --since 2024-04-01T00:00:00Z --json
expect 2 json .removed likewise delete 8 --likes --json
likewise delete 9
expect 1 exit_code likewise like 9 ann
likewise delete 9 --undo
likewise erase bob --likes
likewise erase bob
likewise erase bob --undo
expect true json .liked likewise like 9 bob --json
likewise completions bash >/dev/null

# Redis
expect 2 redis ZADD sorted 1700000000 ann 1700000100 bob
expect 'bob 1700000100' redis ZREVRANGE sorted 0 0 WITHSCORES
expect '1700000000 2 1 1' redis <<<$'ZSCORE sorted ann\nZCARD sorted\nZRANK sorted bob\nZCOUNT sorted 0 1700000050'
expect ann redis SINTER sorted 7
expect bob redis SDIFF sorted 7
expect sorted redis --scan --pattern 'sor*'
expect 1 redis DEL sorted

# Metrics
expect 1 metric likewise_ready
expect 1 metric 'likewise_redis_commands_total{command="zadd"}'

# A second node with the new settings
LIKEWISE_ERASE_WITHIN=12h start_node --http 127.0.0.1:0 --data second --idle-timeout 90s
expect 1 json .likes likewise like hello ann --json
