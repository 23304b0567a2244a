#!/usr/bin/env bash
# Copies likes from Redis into Likewise. Change the next three settings, and see docs/building/migration.md#from-redis.
# Arguments, such as --dry-run, are passed to `likewise import`.
pattern='likes:*'           # must match the keys of posts, and no other keys of the same type
type='set'                  # or 'zset', for sorted sets whose scores are the times of the likes
connection=(-h 127.0.0.1)   # the flags of redis-cli, such as -p, -n or --tls

set -eo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'echo "Nothing was imported, because the export from Redis has failed." >&2; exit 1' ERR

# Reads about 1,000 members of one key, so that Redis is never busy for long.
read_page='
local key, cursor, wanted_type = KEYS[1], ARGV[1], ARGV[2]
local key_type = redis.call("TYPE", key).ok
if key_type ~= wanted_type then
  return {"skipped " .. key_type, "end"}
end

local has_times = key_type == "zset"
local page = redis.call(has_times and "ZSCAN" or "SSCAN", key, cursor, "COUNT", 1000)
local next_cursor, items = page[1], page[2]
local lines = {}
for index = 1, #items, has_times and 2 or 1 do
  local like = {post = key, user = items[index]}
  if has_times then
    like.at = items[index + 1]
    local score = tonumber(like.at)
    if score ~= 0 and score < 100000000 then
      return redis.error_reply("ERR the scores of " .. key .. " are not times; narrow the pattern")
    end
  end
  table.insert(lines, cjson.encode(like))
end
if next_cursor ~= "0" then
  local escaped_key = key:gsub(".", function(character) return string.format("\\x%02x", character:byte()) end)
  table.insert(lines, string.format("more \"%s\" %s", escaped_key, next_cursor))
end
table.insert(lines, "end")
return lines'
script=$(redis-cli -e "${connection[@]}" SCRIPT LOAD "$read_page")

# Each line of `pending` has a key in quotes, and the cursor of the key's next page.
redis-cli --scan --pattern "$pattern" --no-raw "${connection[@]}" | sed 's/$/ 0/' > "$work/pending"
touch "$work/likes" "$work/skipped"
export LC_ALL=C
while [ -s "$work/pending" ]; do
  sed "s/.*/EVALSHA $script 1 & $type/" "$work/pending" | redis-cli --raw "${connection[@]}" > "$work/replies" 2>&1
  # redis-cli exits with 0 even if some commands have failed, so count the complete replies.
  if [ "$(grep -cx end "$work/replies")" -ne "$(wc -l < "$work/pending")" ]; then
    echo "Nothing was imported, because Redis has not returned all likes:" >&2
    grep -m 5 -vE '^([{]|more |skipped |end$|$)' "$work/replies" >&2
    exit 1
  fi
  sed -n '/^{/p' "$work/replies" >> "$work/likes"
  sed -n '/^skipped /p' "$work/replies" >> "$work/skipped"
  sed -n 's/^more //p' "$work/replies" > "$work/pending"
done
sort "$work/skipped" | uniq -c >&2

mv "$work/likes" redis-likes.ndjson
trap - ERR
likewise import redis-likes.ndjson --post post --user user --ids exact "$@"
