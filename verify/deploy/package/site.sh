# shellcheck shell=bash
# Caddy and the visitors of a site in the container. Scripts source this file after container.sh.
from_debian jq openssl

# Gives Caddy the sites $1, for which Caddy signs the certificates itself.
write_caddyfile() { printf '{\nlocal_certs\nskip_install_trust\n}\n%s\n' "$1" | inside tee /etc/caddy/Caddyfile >/dev/null; }

# Sends a request to Caddy.
https() {
    inside curl -fsS --connect-to :443:127.0.0.1: --cacert /var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt "$@"
}

base64url() { basenc --base64url --wrap 0 | tr -d =; }

# Signs a JWT for the user ann and the given posts, as the site would.
sign_jwt() {
    local key claims content
    # The key is base64url without padding, which basenc does not accept.
    key=$(inside cat /etc/likewise/jwks.json | jq -r '.keys[0].k | . + "==="[:(4 - length % 4) % 4]' |
        basenc --decode --base64url | basenc --base16 --wrap 0)
    claims=$(jq -nc '{sub: "ann", iss: "https://shop.example", aud: "likes", exp: (now + 600 | floor), posts: $ARGS.positional}' --args "$@")
    content=$(printf '{"alg":"HS256"}' | base64url).$(printf %s "$claims" | base64url)
    echo "$content.$(printf %s "$content" | openssl dgst -sha256 -mac HMAC -macopt "hexkey:$key" -binary | base64url)"
}

# Prints the id and the token of a visitor, for the form $1 of `likewise init` and the post $2.
new_visitor() {
    if [ "$1" = blog ]; then
        https -X POST https://likes.example/v1/visitors | jq -r '.user + " " + .token'
    else
        echo "ann $(sign_jwt "$2")"
    fi
}
