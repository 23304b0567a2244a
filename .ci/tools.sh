# shellcheck shell=bash
# Installs the programs that a check needs, unless they are on PATH. Scripts source this file:
#
#   from_debian curl ip:iproute2              PROGRAM, or PROGRAM:PACKAGE; `:PACKAGE` for one without a program
#   from_conda helm:kubernetes-helm=4         the same for conda-forge, where PACKAGE may have a version
#   from_pypi ruff==0.17.9                    always these versions, in a virtual environment whose python3 is then on PATH
#   require_nodejs                            installs nothing, and fails unless Node.js is new enough
#
# Only Debian's packages change the machine, and need root or sudo. The others are kept in target/tools.

checkout=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
tools_folder=${LIKEWISE_TOOLS:-$checkout/target/tools}
mkdir -p "$tools_folder"

# npm takes only versions from before this day, so a new release of an indirect dependency cannot break a check.
# Move the day when you raise a version.
export npm_config_before=2027-01-08

as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi; }

from_debian() {
    local wanted missing=()
    for wanted in "$@"; do
        case $wanted in
            :*) [ "$(dpkg-query -Wf '${db:Status-Status}' "${wanted#:}" 2>/dev/null)" = installed ] ;;
            *) command -v "${wanted%%:*}" >/dev/null ;;
        esac || missing+=("${wanted#*:}")
    done
    [ "${#missing[@]}" != 0 ] || return 0
    require_installer apt-get "${missing[@]}"
    # The lock is for `update`, which doesn't wait for another one.
    local apt=(flock /var/lib/apt env DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=300)
    local install=("${apt[@]}" install --yes --no-install-recommends "${missing[@]}")
    # An earlier stage has usually fetched the lists of packages.
    if as_root "${install[@]}" >/dev/null 2>&1; then return; fi
    as_root "${apt[@]}" update
    as_root "${install[@]}" >/dev/null
}

from_conda() {
    local wanted missing=()
    for wanted in "$@"; do
        command -v "${wanted%%:*}" >/dev/null || missing+=("${wanted#*:}")
    done
    [ "${#missing[@]}" != 0 ] || return 0
    install_once conda_environment "${missing[@]}"
    # At the end, so that the dependencies of the packages hide no program of the machine.
    PATH=$PATH:$installed/bin
}

from_pypi() {
    install_once python_environment "$@"
    PATH=$installed/bin:$PATH
}

# Calls `$1 FOLDER PACKAGE...` unless the same call has succeeded before. Sets `installed` to the folder.
install_once() {
    installed=$tools_folder/$1-$(cksum <<<"$*" | cut -d ' ' -f 1)
    (
        flock 9
        [ ! -e "$installed/complete" ] || exit 0
        rm -rf "$installed"
        "$1" "$installed" "${@:2}" >/dev/null && touch "$installed/complete"
    ) 9>"$installed.lock"
}

conda_environment() {
    require_installer micromamba "${@:2}"
    micromamba create --yes --quiet --override-channels --channel conda-forge --prefix "$@"
}

npm_environment() { npm install --ignore-scripts --no-audit --no-fund --loglevel=error --prefix "$@"; }

python_environment() {
    python3 -c 'import ensurepip' 2>/dev/null || from_debian :python3-venv
    python3 -m venv "$1" && "$1/bin/pip" install --quiet --disable-pip-version-check "${@:2}"
}

# `install_wheels FOLDER PACKAGE...` makes a virtual environment with the Python client, the command `likewise` and these
# other packages. It builds the wheels from LIKEWISE_BINARY, unless LIKEWISE_WHEELS names a folder that has them.
install_wheels() {
    local wheels=${LIKEWISE_WHEELS:-$1/wheels}
    python_environment "$1" pip "${@:2}"
    [ -n "${LIKEWISE_WHEELS:-}" ] || PATH=$1/bin:$PATH "$checkout/deploy/package/wheels" "$wheels" >/dev/null
    without_rust "$1" pip install --quiet --disable-pip-version-check "$wheels"/*.whl
}

# `without_rust FOLDER COMMAND...` runs a command with only the programs of that virtual environment on PATH.
without_rust() { env -u LIKEWISE_BINARY PATH="$1/bin" "${@:2}"; }

require_installer() {
    command -v "$1" >/dev/null && return
    printf 'error: this check needs %s; put the programs on PATH, or install %s\n' "${*:2}" "$1" >&2
    exit 1
}

# Debian's Node.js is too old for the npm packages.
require_nodejs() {
    local oldest=26 found
    found=$(node --version 2>/dev/null) || found=none
    if [[ $found =~ ^v([0-9]+) ]] && [ "${BASH_REMATCH[1]}" -ge "$oldest" ] && command -v npm >/dev/null; then return; fi
    printf 'error: this check needs Node.js %s or later with npm, and found Node.js: %s; put both programs on PATH\n' "$oldest" "$found" >&2
    exit 1
}

install_for_manifests() {
    from_conda kubectl:kubernetes-client=1.34.3
    # Helm 3 has other messages.
    if [[ $(helm version --short 2>/dev/null) != v4.* ]]; then
        install_once conda_environment kubernetes-helm=4.2.0
        PATH=$installed/bin:$PATH
    fi
}

# Keeps helm and kubectl away from the user's cluster and plugins. $1 is a temporary folder.
isolate_helm() {
    export KUBECONFIG=$1/no-cluster HELM_CONFIG_HOME=$1/helm HELM_CACHE_HOME=$1/helm HELM_DATA_HOME=$1/helm
}
