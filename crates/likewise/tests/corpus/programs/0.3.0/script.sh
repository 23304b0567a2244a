#!/usr/bin/env bash
# A script for release 0.3.0: kinds, totals, the change feed, imports with a plan, visitors and transactions.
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

# An import of votes
printf 'type,item,voter,score,hidden,note\nphoto,1,ann,1,false,a\nphoto,1,bob,-1,false,b\nphoto,1,eve,1,true,c\n' >votes.csv
votes=(votes.csv --post '{type}/{item}' --user voter --kind score --map '1=vote:up,-1=vote:down' --deleted hidden --ignore note)
likewise import "${votes[@]}" --dry-run
likewise import "${votes[@]}"
likewise import "${votes[@]}" --verify
expect '[1,1]' json '[.kinds["vote:up"], .kinds["vote:down"]]' http GET '/v1/posts/photo%2F1?kind=vote:'

# HTTP
http PUT '/v1/posts/ann%2F1/likes/bob?kind=%F0%9F%8E%89' >/dev/null
http PUT '/v1/posts/ann%2F1/likes/bob?kind=vote:up' >/dev/null
http PUT '/v1/posts/ann%2F1/likes/bob?kind=vote:down' >/dev/null
expect vote:down json .choice http GET '/v1/posts/ann%2F1/likes/bob?kind=vote:'
expect '[2,1]' json '[.likes, .kinds["🎉"]]' http GET '/v1/posts/ann%2F1?kind=*'
expect '[true,"bob"]' json '.posts[0].kinds["🎉"] | [.liked, .newest[0].user]' \
    post /v1/query '{"posts":["ann/1",7],"user":"bob","kind":"*","newest":1}'
expect '[2,1]' json '[.likes, .posts]' http GET '/v1/total?prefix=ann/&kind=*'
expect '["ann/1","bob","vote:down"]' json '.likes[] | [.post, .user, .kind]' http GET '/v1/likes?prefix=ann/&kind=vote:&order=oldest&since=1h'
expect 2 json '[.steps[].likes] | add' http GET '/v1/posts/ann%2F1/history?kind=*&step=1w&tz=Europe/Berlin'
expect '["string","boolean"]' json '[.next, .more] | map(type)' http GET '/v1/changes?after=now&limit=10&only=counts'
http GET /readyz/reads --fail >/dev/null
problem='[.status, .type]'
expect '[400,"/problems/invalid-cursor"]' json "$problem" http GET '/v1/changes?after=nonsense'

# Commands
expect 2 json .likes likewise total ann/ --kind '*' --json
expect bob json .user likewise received ann/ --kind 🎉 --oldest --json
expect ann/1 json .post likewise likes bob --prefix ann/ --kind vote: --since 1h --json
likewise history ann/1 --since 7d --step 1d --tz Europe/Berlin --json >/dev/null
likewise shard list --json >/dev/null

# A consumer skips the changes that it does not want, and later reads only the new ones.
likewise changes --cursor-file cursor >/dev/null
likewise like news eve
expect '["news","eve",true]' json 'select(.type == "like") | [.post, .user, .liked]' likewise changes --cursor-file cursor

# The import names its columns. One user has liked the post twice, from two devices.
devices=(ios web)
{
    echo id,post_id,user_id,created_at,device
    for row in $(seq 10 49); do echo "$row,7,1$row,2024-03-01 10:$row:00,${devices[row % 2]}"; done
    echo '50,7,111,2024-03-02 09:00:00,ios'
} >repeated.csv
likewise import repeated.csv --post post_id --user user_id --at created_at
expect 40 json .likes likewise count 7 --json

# A few rows also say when the author got an email.
{
    echo id,post_id,user_id,created_at,emailed_at
    for row in $(seq 10 49); do
        emailed=
        if [ $((row % 5)) = 0 ]; then emailed="2024-03-02 08:$row:00"; fi
        echo "$row,8,1$row,2024-03-01 10:$row:00,$emailed"
    done
} >emailed.csv
likewise import emailed.csv --post post_id --user user_id --at created_at
expect 40 json .likes likewise count 8 --json

# A backup undoes a deletion.
likewise backup likes.backup
likewise delete 7
likewise delete 7 --reopen
likewise restore likes.backup --anew --post 7
expect 40 json .likes likewise count 7 --json

# Redis
expect 'OK QUEUED QUEUED 1 1' redis <<<$'MULTI\nSADD set ann\nSCARD set\nEXEC'
expect '-1 OK' redis <<<$'TTL set\nREADONLY'

# Metrics
expect 0 metric likewise_memory_full
expect 0 metric likewise_behind

# A second node for a blog without a back end
LIKEWISE_KEEP_CHANGES=1h start_node --http 127.0.0.1:0 --data second --public counts --anonymous --anonymous-per-day 5 \
    --visitor-prefixes blog/ --kinds like --kinds vote: --private-kinds vote: --memory-max 1GiB --buffers-max 32MiB
visitor=$(http POST /v1/visitors)
like=/v1/posts/blog%2F1/likes/$(jq -r '.user | @uri' <<<"$visitor")
token="Authorization: Bearer $(jq -r .token <<<"$visitor")"
expect true json .liked http PUT "$like" -H "$token"
expect '[400,"/problems/unlisted-kind"]' json "$problem" http PUT "$like?kind=star" -H "$token"
expect 1 json .likes http GET /v1/posts/blog%2F1
kill "$!"
wait "$!"
trap - EXIT
likewise data check second --json >/dev/null
likewise data salvage second salvaged.backup
