#!/usr/bin/env bash
# A nightly job for release 0.4.0: it imports joined exports, and deletes posts. cron mails whatever reaches standard error.
set -euo pipefail
trap 'echo "line $LINENO has failed" >&2' ERR

# Prints an export with the likes of the users from $1 to $2, with a byte order mark, as a spreadsheet saves it.
export_of() {
    printf '\xef\xbb\xbfid,post_id,user_id,created_at\n'
    for user in $(seq "$1" "$2"); do echo "$user,p,$user,2024-03-01 10:00:00"; done
}
likes_of() { curl -sS --noproxy '*' "$LIKEWISE_URL/v1/posts/$1" | jq .likes; }

{ export_of 1 12; export_of 13 40; } >joined.csv
likewise import joined.csv --post post_id --user user_id --at created_at
[ "$(likes_of p)" = 40 ]

# A title is above the header, and the header has a digit.
printf 'Likes,of,March\npost,user,ipv4\nq,ann,192.0.2.1\n' >report.csv
likewise import report.csv
[ "$(likes_of q)" = 1 ]

[ "$(likewise delete p --json 2>&1 | jq .deleted)" = true ]
likewise delete q --likes 2>errors
likewise delete without-likes 2>>errors
[ ! -s errors ]
