#!/usr/bin/env bash
# Runs the checks of the project, and prints the result and the time of each part.
#
#   ./check.sh                  runs the tests of all crates. Needs Rust, a C compiler, bash and openssl, and installs nothing
#   ./check.sh GROUP...         runs the parts of groups, such as those for a change in one folder
#   ./check.sh PART...          runs single parts
#   ./check.sh --list GROUP...  only prints their parts
#
# Groups and parts first install the tools that they need, which may need root.

set -euo pipefail
cd "$(dirname "$0")"
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
export CARGO_TERM_COLOR=never CARGO_INCREMENTAL=0 RUST_BACKTRACE=1

source tools/scripts/parts.sh
source tools/scripts/table.sh

# Runs parts one after another, and writes their results to the folder $results.
run_row() { # BUILD_DIRECTORY PART...
    local part verdict real user system TIMEFORMAT='%0R %0U %0S'
    export CARGO_TARGET_DIR=$1
    set +e
    for part in "${@:2}"; do
        printf '\n=== %s\n' "$part"
        verdict=passed
        # A condition such as `||` would switch off `set -e` within the part.
        { time (set -e; "part_$part") 2>&1 </dev/null | tee "$results/$part.log"; } 2>"$results/$part.time"
        [ "${PIPESTATUS[0]}" = 0 ] || verdict=FAILED
        read -r real user system < <(tail -n 1 "$results/$part.time")
        printf '%-16s %s %5d s, %5d s of CPU\n' "$part" "$verdict" "$real" $((user + system)) | tee "$results/$part"
        sed -n 's/^skipped: /    &/p' "$results/$part.log" >>"$results/$part"
    done
}

usage() { # STATUS
    sed -n '2,/^$/s/^# \{0,1\}//p' check.sh
    printf "\nGroups, whose parts tools/scripts/parts.txt lists:\n"
    for group in "${!group_texts[@]}"; do printf '  %-18s %s\n' "$group" "${group_texts[$group]}"; done | sort
    printf '\nParts:\n'
    # Each part is described by the first sentence of its comment.
    awk '/^# / { text = text substr($0, 2); next }
        /^part_/ { sub(/\. .*|\.$/, "", text); printf "  %-17s %s\n", substr($1, 6, length($1) - 7), text }
        { text = "" }' tools/scripts/parts.sh
    cat <<END

Variables:
  FULL_TEST_DATA     a folder with vectors/ and captures/, the full sets from which tests/data was chosen
  INSTALL_RUST_SRC   a program that gives a toolchain the standard library's source, if rustup cannot
  NIGHTLY            a toolchain to use in place of the nightly Rust in tools/scripts/versions.sh
  SKIP_CODEC_TESTS   if set, the part tests leaves the codec to 'cargo test', except for its checksums. Needs jq
  UPDATE_CEILINGS    if set, the parts in the group ceilings record their sizes in place of failing
  WORLDS             the number of seeds in the parts wide and sensor, by default 2000
  FUZZ_SECONDS       the time for each fuzz target in each variant, by default 5
  TORTURE_SECONDS    the time for the part torture, by default 60
END
    exit "$1"
}

only_lists=false
[ "${1-}" != --list ] || { only_lists=true; shift; }
[ $# -gt 0 ] || set -- default
parts=() here=() beside=() needed=()
for argument in "$@"; do
    case $argument in -h | --help) usage 0 ;; '') usage 2 >&2 ;; esac
    read -ra named <<<"${groups[$argument]-$argument}"
    for part in "${named[@]}"; do
        declare -F "part_$part" >/dev/null || { echo "There is no group or part '$part'. See ./check.sh --help."; exit 2; } >&2
        # Groups overlap.
        [[ " ${parts[*]} " != *" $part "* ]] || continue
        parts+=("$part")
        if [ "${rows[$part]}" = 2 ]; then beside+=("$part"); else here+=("$part"); fi
        read -ra its_tools <<<"${tools[$part]}"
        needed+=("${its_tools[@]}")
    done
done
if $only_lists; then
    printf '%s\n' "${parts[@]}"
    exit
fi
[[ $worlds =~ ^[1-9][0-9]*$ ]] || { echo "WORLDS must be a positive number, not '$worlds'." >&2; exit 2; }

export PATH=$target/tools/bin:$PATH
tools/scripts/install "$target/tools" "${needed[@]}"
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
