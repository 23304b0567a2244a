#!/usr/bin/env bash
# Asks a site where each liked page has moved, and prints the old and the new address as a line of CSV.
#
#   bash ask-site.sh https://example.com blog/ > moved.csv
#
# Needs curl and jq. The guide is docs/building/recipes.md#ask-the-site-for-its-redirects.
set -euo pipefail
export LC_ALL=C
site=${1%/} prefix=$2

# Prints the same text for all spellings of an address, and nothing for the home page.
page_of() {
    local path=${1#"$site"}
    path=${path%%[?#]*}
    path=${path%/index.html}
    path=${path%/}
    printf '%b' "${path//%/\\x}"
}

# Follows up to 10 permanent redirects on the site, and stops at the home page. Prints the last status and address.
follow() {
    local url=$1 status next
    for _ in {1..10}; do
        read -r status next < <(curl -q -sS --globoff -m 30 -o /dev/null -w '%{http_code} %{redirect_url}\n' "$url")
        [[ $status == 30[18] && $next == "$site"/* ]] || break
        url=$next
        [[ $(page_of "$url") ]] || break
    done
    echo "$status $url"
}

likewise export - | jq 'select(.liked) | .post' | sort -u |
    jq -r --arg prefix "$prefix" 'select(startswith($prefix)) | ltrimstr($prefix) | split("")
        | map(if test("[/@:,;=&+$]") then . else @uri end) | join("")' |
    while read -r path; do
        # Visitors can make up ids, such as a/../b, whose address would stand for another page.
        case ${path:+/$path/} in
            *//* | */./* | */../* | */index.html/ | *%[01]*) echo "skipped /$path: no page has this id" >&2; continue ;;
        esac
        missing=$(follow "$site/$path/../no-such-page")
        old=$site${path:+/$path} new='' answers=" [$missing]" is_clear=true
        for url in "$old" "$old/" "$old/index.html"; do
            answer=$(follow "$url")
            answers+=" [$answer]"
            case $answer in
                "$missing") ;;
                200*)
                    new=${new:-${answer#* }}
                    [[ $(page_of "$new") == "$(page_of "${answer#* }")" ]] || is_clear=false ;;
                404* | 410* | "${missing%% *}"*) ;;
                *) is_clear=false ;;
            esac
        done
        if [[ -z $new || $is_clear == false || $missing =~ ^(000|429|5) ]]; then
            echo "skipped /$path:$answers" >&2
        elif [[ $(page_of "$new") != "$(page_of "$old")" ]]; then
            echo "$old $new"
        fi
    done | sed 's/"/%22/g; s/\$/%24/g; s/\*/%2A/g; s/,/%2C/g; s/;/%3B/g; s/{/%7B/g; s|/:|/%3A|g; s/ /,/'
