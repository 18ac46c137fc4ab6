#!/usr/bin/env bash
# Runs all checks of the project, from formatting to tests with real brokers. Takes no input.
#
#   ./check.sh [PART]...    all parts, or only those named: style package tests verify drift oracle broker
#                           tls torture sim site fuzz mbedtls docs features small tests-32 big-endian bare-metal
#                           size budgets api wide device kernel c
#   ./check.sh oldest       builds with the oldest compiler that Cargo.toml allows
#   ./check.sh coverage     fails if the tests run fewer than 97 % of the core's lines
#   ./check.sh boards       builds the firmware for the ESP32-C3 and the Raspberry Pi Pico W
#   ./check.sh slow-cluster runs a device against five brokers, with SCRAM and round trips of 400 ms
#   ./check.sh wide-all     runs the client in 100,000 random worlds, of which `wide` runs 2,000
#   ./check.sh fleet-bench  prints the cost of a sensor's wake beside MQTT, and fails if a target is missed
#   ./check.sh fleet-all    runs 10,000 sensors with power cuts on real brokers, of which `broker` runs 200
#   ./check.sh fleet-memory measures the heap and disk space that a broker needs for a producer
#   ./check.sh gateway-bench compares the client with librdkafka on a real broker, and fails if a target is missed
#   ./check.sh publish      builds the packages, and compares their API with that of the last release
#
# Runs as root on Debian or Ubuntu with rustup, and installs whatever else it needs. All parts together
# run in two rows side by side, each with its own build directory. The second row prints at the end.
set -euo pipefail
cd "$(dirname "$0")"
root=$PWD
# A folder beside the project, with more test data and tools. The checks also run without it.
shared=$root/../shared
target=${CARGO_TARGET_DIR:-$root/target}
export CARGO_TERM_COLOR=never CARGO_INCREMENTAL=0 RUST_BACKTRACE=1

# The parts of the first row share one build of the workspace with all features.
first=(package tests verify drift oracle broker tls torture sim site fuzz mbedtls c)
second=(style docs features small tests-32 big-endian bare-metal size budgets api wide device kernel)

# The crates that are published, as options for cargo.
packages=(-p kafka-codec -p kafka-codec-cli -p kafka-edge -p kafka-sim)

# The scripts that have to pass shellcheck. Add every new script.
scripts=(tools/released/{api,stores,unpack} tools/scripts/{cluster,issue-certificate} tools/simulation/slow-cluster tools/conformance/broker tools/simulation/fleet/run tools/benchmarks/gateway/run
    tools/conformance/tls/test firmware/kernel/{run.sh,host/boot} firmware/mbedtls/run.sh
    firmware/boards firmware/qemu/{run,handshakes}.sh edge-c/tests/{run,size/report,transports/run,power/run})

say() { printf '\n=== %s (%ds)\n' "$*" "$SECONDS"; }

need() { # COMMAND PACKAGE...
    command -v "$1" >/dev/null && return
    shift
    add "$@"
}

add() { # PACKAGE...
    apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq -y install "$@" >/dev/null
}

# Installs a command of cargo. With micromamba, it does not have to be compiled.
need_cargo() { # COMMAND
    command -v "$1" >/dev/null && return
    if command -v micromamba >/dev/null; then
        micromamba create -q -y -p "$HOME/.cargo/$1" -c conda-forge "$1" >/dev/null
        ln -sf "$HOME/.cargo/$1/bin/$1" "$HOME/.cargo/bin/"
    else
        cargo install -q --locked "$1"
    fi
}

# Installs the source of the standard library, for targets without a prebuilt one.
nightly_with_source() {
    rustup toolchain list | grep -q ^nightly || rustup toolchain install nightly --profile minimal
    local source
    source=$(rustc +nightly --print sysroot)/lib/rustlib/src/rust/library/core/src/lib.rs
    [ -e "$source" ] || rustup +nightly component add rust-src 2>/dev/null ||
        "$shared/tools/bare-metal-std" nightly
    cargo +nightly clippy --version >/dev/null 2>&1 || rustup +nightly component add clippy
}

# Installs what a part needs besides Rust. Called for all parts first, as apt-get cannot run twice at once.
prepare() { # PART
    case $1 in
    style | wide)
        cargo clippy --version >/dev/null 2>&1 || rustup component add clippy rustfmt
        need shellcheck shellcheck
        ;;
    api)
        need jq jq
        # A shallow clone fails now, not after all other parts.
        tools/released/unpack >/dev/null
        ;;
    package) need_cargo cargo-deny ;;
    coverage)
        need_cargo cargo-llvm-cov
        [ -x "$(rustc --print target-libdir)/../bin/llvm-cov" ] || rustup component add llvm-tools
        ;;
    publish)
        need_cargo cargo-deny
        prepare api
        ;;
    big-endian)
        need qemu-s390x qemu-user
        need s390x-linux-gnu-gcc gcc-s390x-linux-gnu libc6-dev-s390x-cross
        rustup -q target add s390x-unknown-linux-gnu
        ;;
    tests-32) [ -e /usr/include/gnu/stubs-32.h ] || add gcc-multilib ;;
    size)
        need llvm-size llvm
        need python3 python3
        ;;
    budgets) need valgrind valgrind ;;
    drift | oracle | broker | slow-cluster) need mvn maven ;;
    fleet-*)
        need mvn maven
        need jcmd default-jdk-headless
        need openssl openssl
        [ "$1" != fleet-bench ] || need mosquitto_passwd mosquitto
        ;;
    gateway-bench)
        cargo clippy --version >/dev/null 2>&1 || rustup component add clippy
        need mvn maven
        need make make
        need c++ build-essential
        ;;
    torture)
        need mvn maven
        need python3 python3
        need ss iproute2
        ;;
    sim)
        need mvn maven
        need go golang-go
        python3 -c 'import ensurepip' 2>/dev/null || add python3-venv
        ;;
    device)
        need mvn maven
        need javac default-jdk-headless
        need qemu-system-arm qemu-system-arm
        need openssl openssl
        need size binutils
        python3 -c 'import ensurepip' 2>/dev/null || add python3-venv
        [ -x "$target/ruff/bin/ruff" ] || {
            python3 -m venv "$target/ruff" && "$target/ruff/bin/pip" -q --disable-pip-version-check install ruff
        }
        command -v defmt-print >/dev/null || cargo install -q --locked --debug defmt-print
        ;;
    boards)
        cargo clippy --version >/dev/null 2>&1 || rustup component add clippy
        need openssl openssl
        need size binutils
        ;;
    kernel)
        need mvn maven
        need javac default-jdk-headless
        need qemu-system-x86_64 qemu-system-x86
        need objdump binutils
        ;;
    mbedtls)
        cargo clippy --version >/dev/null 2>&1 || rustup component add clippy
        need mvn maven
        need openssl openssl
        need cmake cmake make
        need clang clang
        compgen -G '/usr/lib/llvm-*/lib/libclang.so' >/dev/null || add libclang-dev
        ;;
    c)
        cargo clippy --version >/dev/null 2>&1 || rustup component add clippy rustfmt
        rustup -q target add thumbv7em-none-eabihf
        need mvn maven
        need javac default-jdk-headless
        need openssl openssl
        need cmake cmake make
        need c++ g++
        need clang-format clang-format
        need qemu-system-arm qemu-system-arm
        need arm-none-eabi-gcc gcc-arm-none-eabi
        [ "$(arm-none-eabi-gcc -print-file-name=nano.specs)" != nano.specs ] || add libnewlib-arm-none-eabi
        [ -e /usr/include/mbedtls/ssl.h ] || add libmbedtls-dev
        ;;
    tests) need openssl openssl ;;
    tls)
        need mvn maven
        need go golang-go
        need openssl openssl
        ;;
    site)
        need npm nodejs npm
        need chromium chromium
        ;;
    fuzz) cargo fuzz --version >/dev/null 2>&1 || cargo install -q --locked --debug cargo-fuzz ;;
    esac
    case $1 in
    tests-32 | bare-metal | size | device | kernel | site | fuzz) nightly_with_source ;;
    esac
}

# Prints all features of the crate in the current directory, except for those named.
features() { # [FEATURE]...
    local all
    all=$(sed -n '/^\[features\]/,/^\[dep/s/^\([a-z0-9-]*\) =.*/\1/p' Cargo.toml)
    printf '%s\n' $all | grep -vxF -e default "${@/#/-e}"
}

# Builds all programs as the tests are built, so that the core is not compiled again. Without --examples,
# the dependencies of the tests are left out, which changes features of those that the core has.
build_programs() {
    cargo build -q --workspace --all-features --bins --examples
}

part_style() {
    cargo fmt --all -- --check
    local apart
    for apart in fuzz firmware/{app,esp32-c3,kernel,mbedtls,pico-w,qemu} tools/benchmarks/{gateway,peers,size} tools/simulation/worlds; do
        cargo fmt --manifest-path "$apart/Cargo.toml" -- --check
    done
    shellcheck "${scripts[@]}"
    cargo clippy --workspace --all-targets --all-features -- -D warnings
}

# The licences of the dependencies, and the manifests and files of the packages.
part_package() {
    cargo deny --workspace check licenses bans sources
    cargo package -q --allow-dirty --no-verify "${packages[@]}"
}

# The public API is compatible with the last release. The tool is compiled here and not in `prepare`, where both
# rows would wait for it.
part_api() {
    tools/released/api
}

# Builds the packages as users get them.
part_publish() {
    cargo deny --workspace check
    cargo package --allow-dirty "${packages[@]}"
    part_api
}

part_coverage() {
    export CARGO_TARGET_DIR=$target/coverage
    source <(cargo llvm-cov show-env --sh)
    cargo llvm-cov clean --workspace
    # Some tests run examples.
    cargo build -q -p kafka-codec --all-features --examples
    cargo test -p kafka-codec --all-features --tests
    cargo llvm-cov report --fail-under-lines 97
}

part_oldest() {
    local version
    version=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)
    rustup toolchain install "$version" --profile minimal
    cargo "+$version" check --all-features -p kafka-codec -p kafka-codec-cli -p kafka-sim
    cargo "+$version" check -p kafka-edge-c --profile c
    # smoltcp needs a newer compiler.
    cargo "+$version" check -p kafka-edge --features "$(cd edge && features embassy-net | xargs)"
}

part_tests() {
    cargo test --workspace --all-features
}

# Each feature compiles by itself, without warnings.
part_features() {
    local feature
    for feature in "" $(features); do
        say "feature: ${feature:-none}"
        RUSTFLAGS="-D warnings" cargo check -q -p kafka-codec --lib --features "$feature"
    done
    # Names in errors and checksums by hardware hide what there is without them.
    say "tests without features"
    cargo check -q -p kafka-codec --all-targets
    cargo test -p kafka-codec --lib -- --skip linear::
}

# Small targets have code paths of their own. This tests them on the host.
part_small() {
    RUSTFLAGS="--cfg kafka_codec_small -D warnings" cargo test -p kafka-codec --all-features --lib \
        --test bad_input --test capture --test encoder --test transcode --test trailing \
        --test skip --test patch --test pinned --test session --test record_in_place --test zstd -- --skip linear::
}

# Lengths and counts that overflow a `usize` of 32 bits. Checksums by the small table are tested here too.
part_tests-32() {
    [ "$(uname -m)" = x86_64 ] || { echo "needs x86_64"; return 1; }
    cargo +nightly test -Zbuild-std=std,panic_abort,panic_unwind,test \
        --target i686-unknown-linux-gnu -p kafka-codec \
        --features "$(features crc-hardware crc-table-large | xargs)" \
        --test bad_input --test capture --test lengths --test record_hostile --test record_captures
}

part_big-endian() {
    CARGO_TARGET_S390X_UNKNOWN_LINUX_GNU_LINKER=s390x-linux-gnu-gcc \
        CARGO_TARGET_S390X_UNKNOWN_LINUX_GNU_RUNNER="qemu-s390x -L /usr/s390x-linux-gnu" \
        cargo test --target s390x-unknown-linux-gnu -p kafka-codec --features "$(features crc-hardware | xargs)" \
        --lib --test bad_input --test record_captures -- --skip linear::
}

part_docs() {
    # Without features, a link to something that a feature adds is broken.
    RUSTDOCFLAGS="-D warnings" cargo doc -p kafka-codec --no-deps
    RUSTDOCFLAGS="-D warnings" cargo doc --workspace --no-deps --all-features
}

# Nothing needs an operating system, or atomics that a target lacks. With these features there are also all
# dependencies that the codec has without features.
part_bare-metal() {
    local target
    for target in thumbv7em-none-eabihf thumbv6m-none-eabi riscv32imc-unknown-none-elf x86_64-unknown-none; do
        say "$target"
        cargo +nightly check -q -Zbuild-std=core --target "$target" -p kafka-codec \
            --features "$(features std proptest crc-hardware crc-table-large | xargs)"
    done
    # The inspector and its reader of captures run in browsers.
    say "wasm32-unknown-unknown"
    cargo +nightly check -q -Zbuild-std=std,panic_abort --target wasm32-unknown-unknown \
        -p kafka-codec-cli --lib
    say "thumbv6m-none-eabi without features"
    cargo +nightly build -q -Zbuild-std=core --target thumbv6m-none-eabi -p kafka-codec
}

part_size() {
    tools/benchmarks/size/report
}

part_verify() {
    build_programs
    local tool=$target/debug/kafka-codec-verify
    "$tool" tests/data/vectors.jsonl tests/data/captures.jsonl
    "$tool" --verdicts tests/data/verdicts.jsonl
    # The full sets, from which those files are chosen, if they are there.
    [ ! -d "$shared/vectors" ] || {
        "$tool" "$shared"/vectors/{smallest,default,random}.jsonl "$shared"/captures/*.jsonl
        "$tool" --verdicts "$shared/vectors/verdicts.jsonl"
    }
}

part_drift() {
    build_programs
    "$target/debug/kafka-codec-drift" 3.9.2
    "$target/debug/kafka-codec-drift" 4.4.0
}

part_budgets() {
    cargo build -q --release -p kafka-codec-benches
    "$target/release/kafka-codec-benches" --check
    # Fails if hostile records take more for each byte the more there are.
    "$target/release/kafka-codec-benches" --growth --instructions hostile >/dev/null
}

# A device in QEMU whose power fails.
part_device() {
    "$target/ruff/bin/ruff" check -q --no-cache firmware/qemu
    firmware/boards qemu
    firmware/qemu/run.sh 300
}

part_boards() {
    firmware/boards
}

# The codec in a kernel in QEMU.
part_kernel() {
    (cd firmware/kernel && cargo +nightly clippy -q --locked --release --all-features -- -D warnings)
    firmware/kernel/run.sh
}

# The connector for Mbed TLS, on a real broker.
part_mbedtls() {
    firmware/mbedtls/run.sh
    cargo clippy -q --locked --manifest-path firmware/mbedtls/Cargo.toml --all-targets -- -D warnings
}

# The library for C: on this machine with sanitizers and Mbed TLS, and on a Cortex-M4 in QEMU.
part_c() {
    find edge-c -regex '.*\.\(c\|cpp\|h\)' ! -name kafka_edge.h -exec clang-format --dry-run -Werror {} +
    rustfmt --check --edition 2024 edge-c/tests/size/baseline.rs
    edge-c/tests/run
}

part_fuzz() {
    build_programs
    "$target/debug/examples/seeds"
    # Without `unsafe`, a sanitizer finds nothing, and the build takes longer with it.
    cargo +nightly fuzz build --sanitizer none
    local name
    for name in $(cargo +nightly fuzz list); do
        say "fuzz: $name"
        cargo +nightly fuzz run --sanitizer none "$name" -- \
            -max_total_time="${FUZZ_SECONDS:-5}" -timeout=20 -rss_limit_mb=2048 -verbosity=0 -print_funcs=0
    done
}

# The client in random worlds: truth, progress and cost.
part_wide() {
    cargo clippy -q --manifest-path tools/simulation/worlds/Cargo.toml -- -D warnings
    run_wide 0..2000
}

part_wide-all() {
    run_wide 0..100000 --jobs "$(nproc)"
}

run_wide() { # ARGUMENT...
    cargo run -q --release --manifest-path tools/simulation/worlds/Cargo.toml -- "$@"
}

part_oracle() {
    tools/conformance/oracle/compare
}

part_broker() {
    tools/conformance/broker
}

# Devices and hosts accept real certificates, and name the cause for the others.
part_tls() {
    test -z "$(gofmt -l tools/conformance/tls)"
    go vet tools/conformance/tls/front.go
    tools/conformance/tls/test
}

part_slow-cluster() {
    tools/simulation/slow-cluster
}

part_fleet-bench() {
    tools/simulation/fleet/run bench
    tools/simulation/fleet/run tls
}

part_fleet-all() {
    tools/simulation/fleet/run changes
    tools/simulation/fleet/run cuts
}

part_fleet-memory() {
    tools/simulation/fleet/run memory
}

# Clippy runs here and not in `style`, since librdkafka takes minutes to build. With --release, it is built only once.
part_gateway-bench() {
    cargo clippy -q --release --manifest-path tools/benchmarks/gateway/Cargo.toml -- -D warnings
    tools/benchmarks/gateway/run
}

# The client and real brokers are killed, frozen and cut off.
part_torture() {
    build_programs
    tools/simulation/torture --seconds "${TORTURE_SECONDS:-60}"
}

# The simulated cluster is like a real one: part_broker checks the answers with which it is compared.
part_sim() {
    cargo test --workspace --all-features --test probes
    tools/conformance/clients/test
    # README shows it.
    build_programs
    "$target/debug/examples/demo" | grep 'the device obeys "cool"'
}

# The reference as web pages, with the decoder that runs in them.
part_site() {
    build_programs
    cli/wasm/build "$target/decoder.wasm"
    cli/tests/site/test "$target/debug/kafka-codec" "$target/decoder.wasm"
}

run() { # PART...
    for part in "$@"; do
        say "$part"
        "part_$part"
    done
    part=
}

part=
output=$(mktemp)
clean_up() {
    [ -z "$part" ] || say "failed: $part"
    [ -z "${second_row-}" ] || kill -- "-$second_row" 2>/dev/null || true
    rm -f "$output"
}
trap clean_up EXIT

[ $# -eq 0 ] || {
    for part in "$@"; do prepare "$part"; done
    run "$@"
    say "passed: $*"
    exit
}

for part in "${first[@]}" "${second[@]}"; do prepare "$part"; done
CARGO_TARGET_DIR=$target/second setsid ./check.sh "${second[@]}" >"$output" 2>&1 &
second_row=$!
run "${first[@]}"
status=0
wait "$second_row" || status=$?
second_row=
cat "$output"
[ "$status" -eq 0 ]
say "all parts passed"
