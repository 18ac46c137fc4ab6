#!/usr/bin/env bash
# Runs the example `device` in QEMU, while a real broker is killed and restarted, and then frozen. Fails unless each reading is
# stored once and in order, and the device keeps its connection while all is well.
#
# Needs qemu-system-arm, defmt-print, kcat, a JDK, Maven, and nightly Rust with rust-src and clippy. `./check.sh tutorial` installs them.
set -euo pipefail
cd "$(dirname "$0")"
nightly=$(../../tools/scripts/nightly)
cluster=$PWD/../../tools/scripts/cluster
image=$(realpath -m "${CARGO_TARGET_DIR:-../target}")/thumbv7em-none-eabihf/release/examples/device

fail() { echo "tutorial.sh: $*" >&2; exit 1; }

dir=$(mktemp -d)
clean_up() {
    # shellcheck disable=SC2046 # One argument for each job.
    kill $(jobs -p) 2>/dev/null || true
    "$cluster" stop "$dir/cluster"
    rm -rf "$dir"
}
trap clean_up EXIT

options=(-q --locked --release --no-default-features --features tutorial --example device)
cargo "+$nightly" clippy "${options[@]}" -- -D warnings
cargo "+$nightly" build "${options[@]}"

addresses=$("$cluster" start 4.4.0 "$dir/cluster" num.partitions=7)
broker=${addresses%% *}
cd "$dir"
# This creates the topic.
kcat -b "$broker" -L -t readings >/dev/null

# `await` can read the log before QEMU has opened it.
: >log
mkfifo frames
defmt-print -e "$image" --log-format '{s}' <frames >log &
printer=$!
# Packets to 127.0.0.1 leave the emulated network, and reach this machine.
qemu-system-arm -machine mps2-an386 -nic user -display none -serial none -monitor none -kernel "$image" \
    -semihosting-config "enable=on,target=native,arg=${broker#*:}" </dev/null >frames &
device=$!

# Waits until the log has this many more lines that begin with the text.
await() { # COUNT TEXT
    local deadline=$((SECONDS + 90)) before
    before=$(grep -c "^$2" log || true)
    until (($(grep -c "^$2" log || true) >= before + $1)); do
        if ! kill -0 "$device" 2>/dev/null || ((SECONDS > deadline)); then
            tail -n 20 log
            fail "the device has not logged '$2'"
        fi
        sleep 0.1
    done
}

# The channel and the writer together hold fewer readings than this, so the device has delivered most of them.
held=200
await $((2 * held)) measured
# Only a broker that has just started can make the device connect again.
! sed "0,/^measured $held\$/d" log | grep ^connecting || fail "the device has not kept its connection"
kill -KILL "$(cat cluster/1/pid)"
await 3 connecting
"$cluster" restart "$dir/cluster" 1 >/dev/null
await $((2 * held)) measured

# The connections stay open, so only the board's timer ends the device's wait.
kill -STOP "$(cat cluster/1/pid)"
await 1 connecting
kill -CONT "$(cat cluster/1/pid)"
await $((2 * held)) measured
kill "$device"
wait "$device" "$printer" || true

kcat -b "$broker" -C -t readings -e -q -f '%o %s\n' >stored
# Each reading has the offset of its number, so none is missing or repeated.
awk '$1 != NR - 1 || $2 != $1 { print "tutorial.sh: the log has " $0 " in line " NR; exit 1 }' stored
(($(wc -l <stored) >= $(grep -c ^measured log) - held)) || fail "the newest readings are missing"
# A stock producer chooses the same partition for the key.
echo 'boiler-7:other' | kcat -b "$broker" -P -t readings -K: -X partitioner=murmur2
[ "$(kcat -b "$broker" -C -t readings -e -q -f '%p\n' | sort -u | wc -l)" = 1 ]
echo "The device has delivered $(wc -l <stored) readings, each once."
