#!/usr/bin/env bash
# A script for release 0.6.0: imports, the cached script of the elements, `$PORT`, and the port for probes.
set -euo pipefail
trap 'echo "line $LINENO has failed" >&2' ERR

get() { curl -sS --fail --noproxy '*' "$@"; }
users_of() { likewise users "$1" | sort | paste -sd ' '; }

# Numbers in `--liked` and `--deleted` match their other spellings.
printf '%s\n' post,user,rating film,ann,5.00 film,bob,1.00 film,carl,5 >ratings.csv
likewise import ratings.csv --liked rating=5
[ "$(users_of film)" = 'ann carl' ]
printf '%s\n' post,user,points answer,ann,0.00 answer,bob,1.00 >points.csv
likewise import points.csv --deleted points=0
[ "$(users_of answer)" = bob ]

# Two joined exports
printf '%s\n' post_id,user_id joined,ann post_id,user_id joined,bob >joined.csv
likewise import joined.csv
[ "$(users_of joined)" = 'ann bob' ]

get "$LIKEWISE_URL/like-button.js" --dump-header headers --output /dev/null
grep -qi '^cache-control:.*max-age=300' headers

# The node replaces `$PORT` itself, for hosts that start it without a shell.
PORT=0 likewise serve --in-memory --http "127.0.0.1:\$PORT" --monitoring 127.0.0.1:0 --log-format json >node.log 2>&1 &
trap 'kill "$!" 2>/dev/null; wait' EXIT
# The runner of the programs sets the deadline.
until monitoring=$(grep -soP '"monitoring":"\K[^"]+(?=")' node.log); do
    kill -0 "$!"
    sleep 0.05
done
get "$monitoring/readyz"
get "$monitoring/metrics" --output metrics
grep -q '^likewise_overloaded ' metrics
grep -q '^likewise_http_connections_replaced_total ' metrics
