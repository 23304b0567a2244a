#!/usr/bin/env bash
# A script for release 0.7.0: `merge`, `check` with its route, temporary backups, and the new metrics.
set -euo pipefail
trap 'echo "line $LINENO has failed" >&2' ERR

http() { curl -sS --fail --noproxy '*' -X "$1" "$LIKEWISE_URL$2" "${@:3}"; }
users_of() { likewise users "$1" | sort | paste -sd ' '; }
metric() { http GET /metrics | awk -v name="$1" '$1 == name { print $2 + 0 }'; }
has_finding() { [ "$(http GET /v1/cluster/check | jq --arg name "$1" 'any(.findings[]; .name == $name)')" = true ]; }

# A merge counts a user once, keeps the later vote, and leaves the old id open.
printf '%s\n' post,user,kind,at old,ann,like,2024-03-01T08:00:00Z old,bob,like,2024-03-01T08:00:00Z \
    new,bob,like,2024-03-02T08:00:00Z old,cid,vote:down,2024-03-02T08:00:00Z new,cid,vote:up,2024-03-01T08:00:00Z >likes.csv
likewise import likes.csv
likewise merge post old new --dry-run
[ "$(users_of old)" = 'ann bob' ]
likewise merge post old new
[ "$(users_of new)" = 'ann bob' ]
[ "$(users_of old)" = '' ]
[ "$(http GET '/v1/posts/new/likes/cid?kind=vote:' | jq -r .choice)" = vote:down ]
likewise like old dan
printf '%s\n' old,new old,new-2 | likewise merge post --file -
[ "$(users_of new-2)" = dan ]
printf '%s\n' new,reason,old anna,renamed,ann >users.csv
likewise merge user --file users.csv
[ "$(users_of new)" = 'anna bob' ]

# A chain is refused before any change.
if printf '%s\n' new,second second,third | likewise merge post --file -; then false; fi
[ "$(users_of new)" = 'anna bob' ]

# A vote without `seen` gets a greater version than the previous vote.
first=$(http PUT '/v1/posts/poll/likes/ann?kind=vote:down' | jq .version)
[ "$(http PUT '/v1/posts/poll/likes/ann?kind=vote:up' | jq .version)" -gt "$first" ]

# The check fails for a node without a backup, unless the findings are accepted.
status=0
likewise check --json >check.json || status=$?
[ "$status" = 1 ]
jq -e '.findings[] | select(.name == "no-backup") | .question == "backup" and .accepted == false and (.nodes | length) == 1' check.json
jq -e 'all(.findings[] | .problem, .harm, .remedy; type == "string")' check.json
jq -e '["nodes", "clicks", "failover", "access", "backup", "room"] - [.questions[].name] == []' check.json
jq -e '.questions[] | select(.name == "backup") | .state == "finding"' check.json
jq -e '[.cluster, .node, .unknown | type] == ["string", "string", "array"]' check.json
likewise check --accept "$(jq -r '[.findings[].name] | unique | join(",")' check.json)"

# Only a download that is kept counts as a backup.
http GET /v1/backup -H 'Likewise-Temporary: true' --output temporary.backup
has_finding no-backup
likewise backup likes.backup
# The runner of the programs sets the deadline.
while has_finding no-backup; do sleep 0.05; done

http DELETE /v1/posts/deleted
[ "$(metric likewise_deleted_posts)" = 1 ]
[ "$(metric likewise_clicks_dropped_total)" = 0 ]
[ "$(metric 'likewise_check_finding{finding="no-backup"}')" = 0 ]
