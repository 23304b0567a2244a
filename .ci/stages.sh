# shellcheck shell=bash disable=SC2034 # .ci/run reads the lists.
# The stages of .ci/run: a function `stage_NAME` for each.
#
# Compiling takes most of the time. Cargo compiles a crate again for other features, and `-p` often changes those, so tests
# are selected by their target. `cargo test` and `cargo verify` share features: see .cargo/config.toml.

# In the order in which they run.
change=(dependencies tidy lint build test counterparts examples clients drills hiccups simulator)
# These stages take long, rarely break, need the binary of a release, or check outside tools.
release=(
    smoke clusters backups long-clusters long-drills wheels npm nextjs wordpress mirror imports s3 browser firefox history fuzz harness
    counts macos model schedules manifests proxies generated-clients redis-clients http2-clients bench update compatibility package
    image kubernetes cluster-guide long-simulator
)
# These have no deadline that a busy machine could miss, so they run beside the others, with the lowest priority.
computing=(lint counts simulator macos model schedules long-simulator)

# Compiles for a stage while earlier ones run.
build_ahead() {
    case $1 in
        smoke | wheels | npm | nextjs | long-clusters | mirror | imports | long-drills | s3 | firefox) use_optimized_binary ;;
        wordpress) use_optimized_binary ;;
        browser) use_optimized_binary && .ci/lab ;;
        proxies | generated-clients | redis-clients | http2-clients | bench | image | cluster-guide) use_release_binary ;;
        update | compatibility | package | kubernetes) use_release_binary && .ci/previous-release ;;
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
    from_debian curl faketime ip:iproute2 mkfs.ext4:e2fsprogs strace top:procps
}

test_workspace() { cargo verify --no-fail-fast "$@"; }

stage_dependencies() {
    from_conda cargo-deny:cargo-deny=0.19
    # Advisories change without a commit: .ci/nightly looks them up.
    cargo deny check --hide-inclusion-graph bans licenses sources
}

stage_lint() { .ci/lint; }

stage_tidy() { cargo test -p likewise-tidy; }

# The server and the simulator are each a chain of crates that wait for each other. In one build, the two chains run side by side.
stage_build() { test_workspace --no-run --test corpus --test it --test counterparts --test drills --test backups --test simulator; }

stage_test() {
    # The limit with which macOS starts a process.
    ulimit -Sn 256
    env -u LIKEWISE_BINARY cargo test --no-fail-fast
}

stage_counterparts() {
    from_debian curl jq
    # Whatever the machine has under this name, which may be Valkey.
    install_once conda_environment redis-server=7.0.12
    # shellcheck disable=SC2154 # install_once has set it.
    PATH=$installed/bin:$PATH
    use_unoptimized_binary
    test_workspace --test counterparts
}

stage_smoke() { verify/applications/smoke/run; }

stage_examples() { use_unoptimized_binary; verify/applications/examples/run; }

stage_clients() { use_unoptimized_binary; verify/applications/clients/run; }

stage_wheels() { use_optimized_binary; verify/deploy/wheels/run; }

stage_npm() { use_optimized_binary; verify/deploy/npm/run; }

stage_nextjs() { use_optimized_binary; verify/applications/nextjs/run; }

stage_wordpress() { use_optimized_binary; verify/applications/wordpress/run; }

# The tests of clusters and backups that keep nodes under load for a long time, or that have so much data that they need an optimized binary.
long_tests=(
    gray:: histories:: partition:: choices:: memory:: large_imports:: interrupted_joins:: clicks::balancer::
    images:: moving:: shards:: mixed::deletions:: _follow_the_model
    own_backup::seeded:: own_backup::disks::a_node_with_a_full_disk own_backup::disks::a_node_with_too_little_memory
    own_backup::disks::a_node_restores_deleted_floods
)

stage_clusters() {
    install_for_nodes
    use_unoptimized_binary
    test_workspace --test clusters -- "${long_tests[@]/#/--skip=}"
}

stage_backups() {
    install_for_nodes
    use_unoptimized_binary
    test_workspace --test backups -- --skip=own_backup::hiccups:: "${long_tests[@]/#/--skip=}"
}

stage_long_clusters() {
    install_for_nodes
    from_debian nginx:nginx-light :libnginx-mod-stream
    use_optimized_binary
    test_workspace --test clusters --test backups -- "${long_tests[@]}"
}

stage_mirror() {
    from_debian :postgresql :pgbouncer
    use_optimized_binary
    test_workspace --test mirror
    verify/applications/examples/mariadb
}

stage_imports() {
    from_debian :postgresql sqlite3 curl jq nginx:nginx-light
    from_pypi pandas==3.1.2 duckdb==2.0.1
    use_optimized_binary
    test_workspace --test imports -- --nocapture
}

stage_drills() {
    install_for_nodes
    use_unoptimized_binary
    test_workspace --test drills -- --rounds 1 kill- disk closed-shard damage-rejoin malformed wrong-key
}

# A sample of the runs, unless LIKEWISE_HICCUPS names others.
stage_hiccups() {
    use_unoptimized_binary
    test_workspace --test backups own_backup::hiccups:: -- --nocapture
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
    export LIKEWISE_PREVIOUS_BINARY
    test_workspace --features likewise-processes/update --test clusters --test backups -- mixed::update own_backup::update:: --test-threads 3
}

stage_compatibility() { use_release_binary; verify/applications/compatibility/run; }

stage_browser() {
    install_for_nodes
    from_debian caddy chromium chromedriver:chromium-driver :fonts-dejavu-core :fonts-noto-color-emoji
    use_optimized_binary
    .ci/lab
    cargo test --no-fail-fast -p likewise-browser
}

stage_firefox() { use_optimized_binary; verify/applications/clients/firefox; }

stage_history() { test_workspace --test history; }

stage_fuzz() { test_workspace --test fuzz; }

# The unit tests of the packages in verify/, bench/ and lab/. `--lib` would also repeat those of the shipped crates.
stage_harness() {
    local status=0 programs program
    from_debian jq
    programs=$(cargo verify --no-run --message-format json-render-diagnostics | jq -r --arg root "$(pwd -P)/" \
        'select(.profile.test and .target.kind != ["test"] and (.manifest_path | ltrimstr($root) | test("^(verify|bench|lab)/"))).executable')
    while read -r program; do "$program" --quiet || status=1; done <<<"$programs"
    return "$status"
}

stage_bench() {
    install_for_nodes
    from_debian :postgresql nginx:nginx-light redis-server
    from_conda valkey-server
    use_release_binary
    # PostgreSQL runs under an account of its own, which may have no access to the checkout.
    export LIKEWISE_BENCH_FOLDER=${LIKEWISE_BENCH_FOLDER:-/var/tmp}
    # Compiled like the tests, which have the same dependencies.
    test_workspace --test bench
    test_workspace --bench service --bench repair --bench convergence -- --quick
    bench/packages/run 1
}

stage_counts() {
    from_debian strace valgrind
    build_optimized likewise-counts
    target/release/likewise-counts
}

# The slow tests of the simulator: those of its own tools.
long_simulations=(scaling:: output_does_not_depend_on_threads the_kind_of_trace)

stage_simulator() { test_workspace --test simulator -- --nocapture "${long_simulations[@]/#/--skip=}"; }

stage_model() { cargo test --no-fail-fast -p likewise-model; }

stage_schedules() { cargo test --no-fail-fast -p likewise-schedules; }

stage_long_simulator() {
    test_workspace --test simulator -- "${long_simulations[@]}"
    # The tests' simulator is optimized too.
    target/debug/likewise-sim --runs 4000
    for scenario in moving one-copy one-copy-moving copies health clicks marks joins voters slips load; do target/debug/likewise-sim --runs 1000 --scenario "$scenario"; done
}

stage_macos() { .ci/macos; }
stage_manifests() { test_workspace --test manifests; verify/deploy/manifests/run; }
stage_proxies() { use_release_binary; verify/interop/proxies/run; }
stage_generated_clients() { use_release_binary; verify/interop/generated-clients/run; }
stage_redis_clients() { use_release_binary; verify/interop/redis-clients/run; }
stage_http2_clients() { use_release_binary; verify/interop/http2-clients/run; }
stage_package() { verify/deploy/package/run; }
stage_cluster_guide() { use_release_binary; verify/deploy/cluster-guide/run; }
stage_image() { verify/deploy/image/run; }
stage_kubernetes() { use_release_binary; verify/deploy/kubernetes/run; }
