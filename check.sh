#!/usr/bin/env bash
# Runs the checks of the project, and prints the result and the time of each part.
#
#   ./check.sh             runs the tests. Needs Rust, a C compiler, bash and openssl, and installs nothing
#   ./check.sh GROUP...    runs the parts for a change in one folder
#   ./check.sh PART...     runs single parts
#
# Groups and parts first install the tools that they need, which may need root.

# shellcheck disable=SC2317 # The parts are called by name.
set -euo pipefail
cd "$(dirname "$0")"
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
export CARGO_TERM_COLOR=never CARGO_INCREMENTAL=0 RUST_BACKTRACE=1

# Two rows run side by side, so that one compiles while the other waits for a broker. Cargo locks its build directory,
# so the second row, whose parts build with other compilers or flags anyway, has its own.
first=(tests verify thorough broker style docs links api wide sensor package drift oracle other-brokers rebalances tls torture sim site fuzz semver)
second=(bare-metal size opt-levels device gateway-image gateway-firmware defmt features no-std small tests-32 big-endian hosts wycheproof budgets kernel mbedtls c sensor-firmware boards)

# The tests and doctests of the workspace, which include the released stores and the recorded traffic.
part_tests() {
    # Many tests wait for a timeout or a child process, so there are more threads than cores.
    RUST_TEST_THREADS=${RUST_TEST_THREADS:-$((2 * $(getconf _NPROCESSORS_ONLN)))} \
        cargo test --locked --workspace --all-features --no-fail-fast
}

# The golden vectors, which Kafka's Java classes have written, and the frames of real clients.
part_verify() {
    cargo build -q --locked --workspace --all-features --bin kafka-codec-verify --examples
    local verify=$CARGO_TARGET_DIR/debug/kafka-codec-verify
    "$verify" tests/data/vectors.jsonl tests/data/captures.jsonl
    "$verify" --verdicts tests/data/verdicts.jsonl
    [ -n "${FULL_TEST_DATA-}" ] || { echo "skipped: the full vectors, since FULL_TEST_DATA is not set"; return; }
    "$verify" "$FULL_TEST_DATA"/vectors/{smallest,default,random}.jsonl "$FULL_TEST_DATA"/captures/*.jsonl
    "$verify" --verdicts "$FULL_TEST_DATA/vectors/verdicts.jsonl"
}

source tools/scripts/parts.sh

declare -A groups=()
group() { # NAME DESCRIPTION PART...
    groups[$1]=${*:3}
    group_lines+=("$(printf '  %-18s %s' "$1" "$2")")
}
source tools/scripts/groups.sh

# Runs parts one after another, and writes their results to the folder $results.
run_row() { # BUILD_DIRECTORY PART...
    local part start verdict
    export CARGO_TARGET_DIR=$1
    set +e
    for part in "${@:2}"; do
        printf '\n=== %s\n' "$part"
        start=$SECONDS verdict=passed
        # A condition such as `||` would switch off `set -e` within the part.
        (set -e; "part_$part") 2>&1 </dev/null | tee "$results/$part.log"
        [ "${PIPESTATUS[0]}" = 0 ] || verdict=FAILED
        printf '%-14s %s %5d s\n' "$part" "$verdict" $((SECONDS - start)) | tee "$results/$part"
        sed -n 's/^skipped: /    &/p' "$results/$part.log" >>"$results/$part"
    done
}

usage() { # STATUS
    sed -n '2,/^$/s/^# \{0,1\}//p' check.sh
    printf "\nGroups, whose parts tools/scripts/groups.sh lists:\n"
    printf '%s\n' "${group_lines[@]}" ""
    echo "Parts:"
    # Each part is described by the first sentence of its comment.
    awk '/^# / { text = text substr($0, 2); next }
        /^part_/ { sub(/\. .*|\.$/, "", text); printf "  %-17s %s\n", substr($1, 6, length($1) - 7), text }
        { text = "" }' check.sh tools/scripts/parts.sh
    cat <<END

Variables:
  FULL_TEST_DATA     a folder with vectors/ and captures/, the full sets from which tests/data was chosen
  INSTALL_RUST_SRC   a program that gives a toolchain the standard library's source, if rustup cannot
  FUZZ_SECONDS       the time for each fuzz target, by default 5
  TORTURE_SECONDS    the time for the part torture, by default 60
END
    exit "$1"
}

[ $# -gt 0 ] || set -- tests verify
parts=() here=() beside=()
for argument in "$@"; do
    case $argument in -h | --help) usage 0 ;; '') usage 2 >&2 ;; esac
    read -ra named <<<"${groups[$argument]-$argument}"
    for part in "${named[@]}"; do
        declare -F "part_$part" >/dev/null || { echo "There is no group or part '$part'."; usage 2; } >&2
        # Groups overlap.
        [[ " ${parts[*]} " != *" $part "* ]] || continue
        parts+=("$part")
        if [[ " ${second[*]} " == *" $part "* ]]; then beside+=("$part"); else here+=("$part"); fi
    done
done

export PATH=$target/tools/bin:$PATH
tools/scripts/install "$target/tools" "${parts[@]}"
installed=$SECONDS results=$(mktemp -d)
# Each row gets a process group, so that an interrupt ends all that it has started.
clean_up() {
    for row in $(jobs -rp); do kill -- "-$row"; done
    wait
    rm -rf "$results"
}
trap clean_up EXIT
set -m
RUSTC_WORKSPACE_WRAPPER=$PWD/tools/scripts/optimize-libraries run_row "$target" "${here[@]}" &
if [ ${#here[@]} = 0 ]; then
    run_row "$target/second" "${beside[@]}" &
else
    run_row "$target/second" "${beside[@]}" >"$results/second-row" &
fi
set +m
wait

[ ! -e "$results/second-row" ] || cat "$results/second-row"
printf '\n=== %d s in total, of which %d s to install\n' "$SECONDS" "$installed"
failed=()
for part in "${parts[@]}"; do
    cat "$results/$part"
    grep -q "^$part  *passed" "$results/$part" || failed+=("$part")
done
[ ${#failed[@]} = 0 ] || { echo "Failed: ${failed[*]}"; exit 1; }
echo "No part has failed."
