# shellcheck shell=bash disable=SC2034 # .ci/run reads the lists.
# The stages of .ci/run: a function `stage_NAME` for each.
#
# Compiling takes most of the time. Cargo compiles a crate again for other features, and `-p` often changes those, so tests
# are selected by their target. `cargo test` and `cargo test --workspace` share features: see verify/harness/Cargo.toml.

# In the order in which they run.
change=(hooks dependencies lint build test examples clients clusters drills simulator)
# The stages in the first line rarely break. The others need the binary of a release, or check outside tools.
release=(
    smoke long-clusters long-drills wheels npm nextjs mirror imports s3 pages verify counts macos searches
    manifests proxies generated-clients redis-clients http2-clients benchmarks update package image kubernetes sweep
)
# These have no deadline that a busy machine could miss, so they run beside the others, with the lowest priority.
computing=(lint counts simulator macos searches sweep)

# Compiles for a stage while earlier ones run.
build_ahead() {
    case $1 in
        smoke | wheels | npm | nextjs | long-clusters | mirror | imports | long-drills | s3) use_optimized_binary ;;
        pages) use_optimized_binary && .ci/lab ;;
        proxies | generated-clients | redis-clients | http2-clients | benchmarks | package | image) use_release_binary ;;
        update) use_release_binary && .ci/previous-release && .ci/previous-release 0.2.0 ;;
        kubernetes) use_release_binary && .ci/previous-release ;;
    esac
}

# The binary of the README's test command. An optimized build would take longer than all the stages of `change` that use this one.
use_unoptimized_binary() {
    [ -n "${LIKEWISE_BINARY:-}" ] || test_workspace --no-run --test corpus
    use_binary target/debug/likewise
}

# The binary of the README's run command.
use_optimized_binary() {
    [ -n "${LIKEWISE_BINARY:-}" ] || cargo build --release --bin likewise
    use_binary target/release/likewise
}

# The binary of a release, with link-time optimization.
use_release_binary() {
    [ -n "${LIKEWISE_BINARY:-}" ] || deploy/package/binary
    use_binary target/dist/likewise
}

# Builds a program of verify/ with the features of the README's run command, to share the dependencies.
build_optimized() { cargo build --release -p likewise -p "$1" --bin "$1"; }

use_binary() {
    LIKEWISE_BINARY=$(realpath -e "${LIKEWISE_BINARY:-$1}")
    export LIKEWISE_BINARY
}

# The programs that tests of real nodes start.
install_for_nodes() {
    from_debian curl faketime ip:iproute2 mkfs.ext4:e2fsprogs redis-server strace top:procps
}

test_workspace() { cargo test --workspace --no-fail-fast "$@"; }

stage_hooks() { .ci/hooks; }

stage_dependencies() {
    from_conda cargo-deny:cargo-deny=0.19
    # Advisories change without a commit: .ci/nightly looks them up.
    cargo deny check --hide-inclusion-graph bans licenses sources
}

stage_lint() {
    local status=0
    cargo fmt --all --check || status=1
    .ci/scripts || status=1
    .ci/pages || status=1
    # The excluded packages repeat the sources of shipped crates. They are linted as dependencies, but without their tests.
    # Cargo runs one build at a time in a folder. With a folder of its own, clippy holds up no other stage.
    cargo clippy --target-dir target/clippy --workspace --exclude 'likewise-*-mistakes' --exclude 'likewise-*-schedules' \
        --all-targets --features likewise-drills/update --keep-going -- -D warnings || status=1
    return "$status"
}

# The server and the simulator are each a chain of crates that wait for each other. In one build, the two chains run side by side.
stage_build() { test_workspace --no-run --test corpus --test it --test processes --test drills --test simulator; }

stage_test() {
    install_for_nodes
    # The limit with which macOS starts a process.
    ulimit -Sn 256
    env -u LIKEWISE_BINARY cargo test --no-fail-fast
}

stage_smoke() { .ci/smoke; }

stage_examples() { use_unoptimized_binary; .ci/examples; }

stage_clients() { use_unoptimized_binary; .ci/clients; }

stage_wheels() { use_optimized_binary; .ci/wheels; }

stage_npm() { use_optimized_binary; .ci/npm; }

stage_nextjs() { use_optimized_binary; .ci/nextjs; }

# The tests of clusters that keep nodes under load for a long time, or that have so much data that they need an optimized binary.
long_tests=(gray:: histories:: partition:: choices:: memory:: large_imports:: interrupted_joins:: clicks::balancer::)

stage_clusters() {
    install_for_nodes
    use_unoptimized_binary
    test_workspace --test processes -- "${long_tests[@]/#/--skip=}"
}

stage_long_clusters() {
    install_for_nodes
    from_debian nginx:nginx-light :libnginx-mod-stream
    use_optimized_binary
    test_workspace --test processes -- "${long_tests[@]}"
}

stage_mirror() {
    from_debian :postgresql :pgbouncer
    use_optimized_binary
    test_workspace --test mirror
}

stage_imports() {
    from_debian :postgresql sqlite3
    from_pypi pandas==3.1.2 duckdb==2.0.1
    use_optimized_binary
    test_workspace --test imports -- --nocapture
}

stage_drills() {
    install_for_nodes
    use_unoptimized_binary
    test_workspace --test drills -- --rounds 1 kill- disk closed-shard damage malformed wrong-key
}

stage_long_drills() {
    install_for_nodes
    use_optimized_binary
    test_workspace --test drills
}

stage_s3() {
    from_conda weed:seaweedfs=4.18
    use_optimized_binary
    test_workspace --test s3 -- --test-threads 2 --nocapture
}

stage_update() {
    install_for_nodes
    use_release_binary
    LIKEWISE_PREVIOUS_BINARY=$(.ci/previous-release)
    LIKEWISE_0_2_BINARY=$(.ci/previous-release 0.2.0)
    export LIKEWISE_PREVIOUS_BINARY LIKEWISE_0_2_BINARY
    test_workspace --features likewise-drills/update --test processes mixed::update -- --test-threads 3
}

stage_pages() {
    install_for_nodes
    from_debian chromium chromedriver:chromium-driver :fonts-dejavu-core :fonts-noto-color-emoji
    use_optimized_binary
    .ci/lab
    test_workspace --test pages
}

stage_verify() {
    local status=0 programs program
    from_debian jq
    test_workspace --test verify || status=1
    # The unit tests in verify/. `--lib` would also repeat those of the shipped crates.
    programs=$(cargo test --workspace --no-run --message-format json-render-diagnostics | jq -r --arg folder "$(pwd -P)/verify/" \
        'select(.profile.test and .target.kind != ["test"] and (.manifest_path | startswith($folder))).executable')
    while read -r program; do "$program" --quiet || status=1; done <<<"$programs"
    return "$status"
}

stage_benchmarks() {
    install_for_nodes
    from_debian :postgresql nginx:nginx-light openssl
    from_conda valkey-server
    use_release_binary
    # PostgreSQL runs under an account of its own, which may have no access to the checkout.
    export LIKEWISE_BENCH_FOLDER=${LIKEWISE_BENCH_FOLDER:-/var/tmp}
    # Compiled like the tests, which have the same dependencies.
    test_workspace --bench service --bench repair --bench convergence -- --quick
}

stage_counts() {
    from_debian valgrind
    build_optimized likewise-counts
    target/release/likewise-counts
}

# The slow tests of the simulator's own tools: its measurements, and its sweeps with several threads.
simulator_tools=(scaling:: output_does_not_depend_on_threads)

stage_simulator() { test_workspace --test simulator -- --nocapture "${simulator_tools[@]/#/--skip=}"; }

stage_searches() { test_workspace --test searches; }

stage_sweep() {
    test_workspace --test simulator -- "${simulator_tools[@]}"
    # The tests' simulator is optimized too.
    target/debug/likewise-sim --runs 4000
    target/debug/likewise-sim --runs 1000 --scenario moving
    target/debug/likewise-sim --runs 1000 --scenario copies
    target/debug/likewise-sim --runs 1000 --scenario health
    target/debug/likewise-sim --runs 1000 --scenario clicks
    target/debug/likewise-sim --runs 1000 --scenario marks
}

stage_macos() { .ci/macos; }
stage_manifests() { .ci/manifests; }
stage_proxies() { use_release_binary; .ci/proxies; }
stage_generated_clients() { use_release_binary; .ci/generated-clients; }
stage_redis_clients() { use_release_binary; .ci/redis-clients; }
stage_http2_clients() { use_release_binary; .ci/http2-clients; }
stage_package() { .ci/package; }
stage_image() { .ci/image; }
stage_kubernetes() { use_release_binary; .ci/kubernetes; }
