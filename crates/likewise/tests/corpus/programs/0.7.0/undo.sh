#!/usr/bin/env bash
# A script for release 0.7.0: it undoes an import, a deletion and an unlike, each once, with the cluster's own backup.
set -euo pipefail
trap 'echo "line $LINENO has failed" >&2' ERR

users_of() { likewise users "$1" | sort | paste -sd ' '; }

likewise backup --follow backups --interval 100ms --metrics 127.0.0.1:0 2>follower.log &
trap 'kill "$!" 2>/dev/null; wait' EXIT
# The runner of the programs sets the deadline.
until metrics=$(grep -som1 'http://127.0.0.1:[0-9]*/metrics' follower.log); do
    kill -0 "$!"
    sleep 0.05
done

# Waits for a restore point that has all changes so far, and prints the present time.
saved_time() {
    local began
    # The follower may have read the changes of the first point before this call.
    for _ in 1 2; do
        began=$(date +%s.%N)
        until curl -sS --fail --noproxy '*' "$metrics" |
            awk -v began="$began" '/^likewise_backup_last_success_timestamp_seconds/ { last = $2 } END { exit !(last > began) }'; do
            # An idle follower writes a point only once a minute.
            likewise like ticks "$(date +%s%N)" >/dev/null
            sleep 0.05
        done
    done
    date --utc +%FT%T.%3NZ
}

for post in imported deleted unliked; do likewise like "$post" ann; done
since=$(saved_time)
printf '%s\n' post,user imported,ann imported,bot >wrong.csv
likewise import wrong.csv
likewise delete deleted
likewise delete empty
likewise unlike unliked ann
until=$(saved_time)
saved_time
likewise like imported bob
period=(--backup backups --since "$since" --until "$until")

likewise undo import wrong.csv "${period[@]}" --dry-run
[ "$(users_of imported)" = 'ann bob bot' ]
likewise undo import wrong.csv "${period[@]}" --json >totals.json
jq -e '.removed == 1 and .restored == 0 and .changed == 1 and .rejected == 0' totals.json
[ "$(users_of imported)" = 'ann bob' ]

likewise undo deletions "${period[@]}" --json >totals.json
jq -e '.reopened == 2 and .restored == 1' totals.json
[ "$(users_of deleted)" = ann ]
likewise like empty ann

likewise undo unlikes unliked "${period[@]}"
[ "$(users_of unliked)" = ann ]
