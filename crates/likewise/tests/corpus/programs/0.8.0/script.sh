#!/usr/bin/env bash
# A script for release 0.8.0: rankings by score, lists of redirects, dry runs of a restore, kept backups, and notes.
set -euo pipefail
trap 'echo "line $LINENO has failed" >&2' ERR

http() { curl -sS --fail --noproxy '*' -X "$1" "$LIKEWISE_URL$2" "${@:3}"; }
users_of() { likewise users "$1" | sort | paste -sd ' '; }

# A ranking by score has the posts with an upvote, and a score can be negative.
printf '%s\n' post,user,kind good,ann,vote:up bad,ann,vote:up bad,bob,vote:down bad,cid,vote:down \
    unwanted,bob,vote:down | likewise import -
http GET '/v1/top?kind=vote:up&minus=vote:down' |
    jq -e '[.posts[] | [.post, .likes, .score]] == [["good", 1, 1], ["bad", 1, -1]]'

# The addresses in each sort of list get the ids of the buttons. A pattern and a temporary redirect are skipped.
for page in netlify nginx apache csv temporary; do likewise like "blog/$page" ann; done
printf '%s\n' '/netlify /new/caf%C3%A9/ 301' '/news/* /posts/:splat' '/temporary /elsewhere 302' >netlify.txt
likewise merge post --page blog/ --file netlify.txt --dry-run
[ "$(users_of blog/netlify)" = ann ]
likewise merge post --page blog/ --file netlify.txt
echo '/nginx/ /new/nginx/index.html;' | likewise merge post --page blog/ --file -
echo 'Redirect 301 /apache /new/apache' | likewise merge post --page blog/ --file -
printf '%s\n' source,target /csv,/new/csv | likewise merge post --page blog/ --file -
for page in new/café new/nginx new/apache new/csv temporary; do [ "$(users_of "blog/$page")" = ann ]; done
for page in netlify nginx apache csv elsewhere; do [ "$(users_of "blog/$page")" = '' ]; done
likewise merge post --page blog/ /new/csv/ /last/
[ "$(users_of blog/last)" = ann ]

# A file with too many lines is refused before any change.
if printf '%s\n' old,new blog/last,a b,c d,e | likewise merge post --file - --lines-max 2; then false; fi
[ "$(users_of blog/last)" = ann ]

# An answer of the check can name a weakness, such as that a single node has no stand-in.
http GET /v1/cluster/check | jq -e '.questions[] | select(.name == "failover") | .state == "ok" and .note == true'

# The backup of another node has a like that this node lacks.
likewise serve --http 127.0.0.1:0 --data other-node >other-node.log 2>&1 &
trap 'kill "$!"; wait' EXIT
# The runner of the programs sets the deadline.
until grep -qs 'ready in' other-node.log; do
    kill -0 "$!"
    sleep 0.05
done
other=$(grep -om1 'http://127.0.0.1:[0-9]*' other-node.log)
likewise like lacking ann --url "$other"
likewise backup likes.backup --url "$other"

# A dry run counts that like, and merges nothing.
http POST '/v1/restore?dry_run=true' -H 'Content-Type: application/vnd.likewise.backup' --data-binary @likes.backup |
    jq -e '.changed == 1'
[ "$(users_of lacking)" = '' ]

# `--force` keeps such a backup under another name.
likewise backup likes.backup --force
likewise restore likes.backup.kept-*
[ "$(users_of lacking)" = ann ]
