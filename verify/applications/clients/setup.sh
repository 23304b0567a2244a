# shellcheck shell=bash
# Installs the client packages outside the checkout. Scripts source this file in the root of the checkout.
#
# Most functions take a FOLDER for the packages of one release, which gets these parts:
#
#   source         the sources of the packages, with their tests and the manual
#   bin            the program `likewise`
#   python         a virtual environment with the Python package
#   application    an npm project with the TypeScript package
source .ci/tools.sh

# A start takes a few milliseconds on an idle machine.
start_seconds_max=120

die() {
    printf 'error: %s\n' "$*" >&2
    exit 1
}

npm_install() { npm install --ignore-scripts --no-audit --no-fund --no-package-lock --loglevel=error "$@" >/dev/null; }

# `copy_sources FOLDER [COMMIT]` copies the sources of a commit, or else those of the checkout.
copy_sources() {
    local paths=(LICENSE-APACHE LICENSE-MIT README.md clients docs)
    mkdir -p "$1/source"
    if [ -n "${2:-}" ]; then
        git cat-file -e "$2^{commit}" 2>/dev/null || die "this clone lacks the commit $2; run \`git fetch --unshallow\`"
        git archive "$2" "${paths[@]}" | tar -x -C "$1/source"
    else
        git ls-files -z --cached --others --exclude-standard "${paths[@]}" | xargs -0 cp --parents --target-directory "$1/source"
    fi
}

# `link_binary FOLDER BINARY`. The packages start their temporary nodes from PATH, so put FOLDER/bin there.
link_binary() {
    [ -x "$2" ] || die "the binary $2 is missing; run \`cargo build --release\`, or set LIKEWISE_BINARY"
    mkdir -p "$1/bin"
    ln -s "$(realpath "$2")" "$1/bin/likewise"
}

# `install_python_package FOLDER` also installs what the package's tests need.
install_python_package() {
    python_environment "$1/python" --no-compile aiohttp==3.14.5 gevent==26.9.0 gunicorn==27.0.1 pydantic==2.14.4 pytest==9.2.0 \
        "$1/source/clients/python[async]"
}

# `pack_typescript_package FOLDER` writes FOLDER/likewise-VERSION.tgz.
pack_typescript_package() (
    cd "$1/source/clients/typescript" || exit
    npm_install
    npm pack --loglevel=error --pack-destination "$1" >/dev/null
)

# `install_typescript_package FOLDER` also installs what small programs need: the compiler and Playwright.
install_typescript_package() {
    pack_typescript_package "$1"
    mkdir "$1/application"
    echo '{ "type": "module" }' >"$1/application/package.json"
    npm_install --prefix "$1/application" "$1"/likewise-*.tgz typescript@7.1.2 @types/node@26.6.13 playwright-core@1.66.1
}

# `install_react_native PROJECT` adds the class URL of React Native to the TypeScript tests, which need none of its many dependencies.
install_react_native() (
    cd "$1" || exit
    tar -xzf "$(npm pack --silent react-native@0.89.1)" --one-top-level=react-native --strip-components 3 \
        --wildcards 'package/Libraries/Blob/URL*.js'
)

# `compile_program PROJECT FILE` compiles one TypeScript file of an npm project.
compile_program() {
    env --chdir "$1" node_modules/.bin/tsc --strict --skipLibCheck --target es2026 --module nodenext --types node "$2"
}

# `wait_for_url PID LOG` waits until a node is ready, and prints the node's URL.
wait_for_url() {
    local deadline=$((SECONDS + start_seconds_max))
    until grep -qs 'ready in' "$2" && grep -om1 'http://127.0.0.1:[0-9]*' "$2"; do
        kill -0 "$1" 2>/dev/null || die "the node has exited; its output was: $(cat "$2")"
        [ "$SECONDS" -lt "$deadline" ] || die "the node is not ready after $start_seconds_max s; its output was: $(cat "$2")"
        sleep 0.05
    done
}
