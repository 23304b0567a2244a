#!/usr/bin/env bash
# A script for release 0.1.0: likes, counts and lists, backups, sets of Redis, settings and tokens.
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
like=/v1/posts/hello/likes/ann
expect '["hello","ann",true,1,true,1]' json '[.post, .user, .liked, .version, .changed, .likes]' http PUT $like
expect '[false,2]' json '[.liked, .version]' http DELETE "$like?seen=1"
expect '[false,false]' json '[.liked, .changed]' http PUT "$like?seen=0&consistency=local"
expect '[false,2]' json '[.liked, .version]' http GET $like
lines=$'{"post":"a/1","user":"ann"}\n{"post":"a/1","user":"bob","seen":0}\n{"post":"a/1"}\n{"post":"a/1","user":"ann","kind":"star"}'
expect '[3,3,1,3]' json '[.accepted, .changed, .rejected, .errors[0].line]' http POST /v1/likes --data-binary "$lines"
expect '["a/1",2]' json '[.post, .likes]' http GET /v1/posts/a%2F1
expect '[2,1]' json '[.kinds.like, .kinds.star]' http GET /v1/posts/a%2F1/reactions
cursor=$(json '.next | @uri' http GET '/v1/posts/a%2F1/likes?limit=1')
expect '[["bob"],null]' json '[.users, .next]' http GET "/v1/posts/a%2F1/likes?cursor=$cursor"
expect '[2,true] [0,false]' json '.posts[] | [.likes, .liked]' post /v1/query '{"posts":["a/1","none"],"user":"bob"}'
expect '["a/1",2]' json '.posts[] | [.post, .likes]' http GET '/v1/top?limit=1'
expect '[false,2]' json 'select(.post == "hello") | [.liked, .seen]' http GET /v1/export
expect '[true,"string"]' json '[.members[0].self, (.digest | type)]' http GET /v1/cluster
post /like '{"post":"classic","user":"ann"}' >/dev/null
expect 1 json .likes http GET '/likes?post=classic' -H 'Accept: application/json'
for path in /livez /readyz /openapi.json /like-button.js /ui/ /problems/invalid-id; do http GET $path --fail >/dev/null; done
first_count() { grep -m1 '^data:.*"likes"' < <(http GET "$1" --no-buffer --max-time 20 2>/dev/null) | cut -d : -f 2-; }
expect '[2,true]' json '[.likes, .liked]' first_count '/v1/posts/a%2F1/events?changes=false&user=ann'

# Problems
problem='[.status, .type]'
expect '[400,"/problems/unknown-parameter"]' json "$problem" http PUT "$like?sean=1"
expect '[400,"/problems/invalid-parameter"]' json "$problem" http PUT "$like?seen=x"
expect '[400,"/problems/invalid-body"]' json "$problem" post /v1/query '{'
expect '[400,"/problems/no-voters"]' json "$problem" http PUT "$like?consistency=quorum"
expect '[404,"/problems/not-found"]' json "$problem" http GET /v1/nothing
expect '[405,"/problems/method-not-allowed"]' json "$problem" http POST $like
expect '[409,"/problems/seen-too-far"]' json "$problem" http PUT "$like?seen=5000"

# Commands
expect '[true,1]' json '[.liked, .version]' likewise like cli ann --seen 0 --json
likewise like cli bob --kind star --url "$LIKEWISE_URL" >/dev/null
expect '["cli",1]' json '[.post, .likes]' likewise count cli --kind star --expect 1 --json
expect 'ann bob' likewise users a/1
expect false json .liked likewise unlike cli ann --json
expect a/1 json .post likewise top --once --limit 1 --json
expect 1 json .accepted likewise import - --json <<<'{"post":"imported","user":"ann"}'
expect 1 json '.members | length' likewise members --json
expect 2 exit_code likewise like
expect 1 exit_code likewise like cli ann --seen 5000

# Redis
expect 2 redis SADD set ann bob
expect 1 redis SREM set bob
expect '1 0' redis SMISMEMBER set ann bob
expect '1 1 ann set 1 PONG' redis <<<$'SISMEMBER set ann\nSCARD set\nSMEMBERS set\nTYPE set\nEXISTS set\nPING'
expect '0 ann' redis SSCAN set 0 COUNT 10

# Metrics
expect 1 metric likewise_ready
expect 1 metric likewise_writable
expect 0 metric likewise_files_stale
expect 1 metric 'likewise_redis_commands_total{command="sadd"}'

# A second node with settings from a file, variables and flags gets the likes of the first one.
likewise export likes.ndjson
likewise backup likes.backup
likewise backup likes.backup --force --json >/dev/null
likewise restore --check likes.backup
likewise keygen cluster.key
likewise keygen cluster.key --keep
likewise token admin --name operator >admin.token 2>tokens
likewise token read >read.token 2>>tokens
cat >likewise.toml <<'END'
http = "127.0.0.1:0"
data = "./second"
durability = "always"
cluster-name = "shop"
connections-max = 100
cors-origins = ["https://shop.example"]
trusted-proxies = ["10.0.0.0/8"]
drain-delay = "0s"
log = "info"
END
LIKEWISE_NAME=a LIKEWISE_TOKENS_FILE=tokens start_node --config likewise.toml --cluster 127.0.0.1:0 --cluster-key-file cluster.key \
    --voters a --rate-limit 1000 --rate-limit-burst 1000 --access-log=true --connection-age-max 10m
expect '[401,"/problems/missing-token"]' json "$problem" http GET /v1/posts/hello
expect '[403,"/problems/forbidden"]' json "$problem" http PUT $like -H "Authorization: Bearer $(cat read.token)"
export LIKEWISE_TOKEN_FILE=admin.token
likewise restore likes.backup
likewise import likes.ndjson
expect 2 json .likes likewise count a/1 --consistency linearizable --timeout 20s --json
expect 'ann bob' env -u LIKEWISE_TOKEN_FILE LIKEWISE_TOKEN="$(cat read.token)" likewise users a/1
likewise leave --token-file admin.token
wait "$!"
trap - EXIT
