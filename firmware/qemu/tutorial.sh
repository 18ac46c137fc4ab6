#!/usr/bin/env bash
# Runs `send` of docs/codec.md on embassy-net in QEMU, while a real broker is killed and restarted, and then frozen. Fails unless
# each reading is stored once, at the offset that the device gets.
#
# Needs qemu-system-arm, kcat, a JDK, Maven, and nightly Rust with rust-src and clippy. `./check.sh tutorial` installs them.
set -euo pipefail
cd "$(dirname "$0")"
nightly=$(../../tools/scripts/nightly)
cluster=$PWD/../../tools/scripts/cluster
image=$(realpath -m "${CARGO_TARGET_DIR:-../target}")/thumbv7em-none-eabihf/release/examples/device

dir=$(mktemp -d)
clean_up() {
    # shellcheck disable=SC2046 # One argument for each job.
    kill $(jobs -p) 2>/dev/null || true
    "$cluster" stop "$dir/cluster"
    rm -rf "$dir"
}
trap clean_up EXIT

awk '/^## / { is_device = /Retry without duplicates/ } /^```/ { is_code = !is_code; next } is_device && is_code' \
    ../../docs/codec.md >"$dir/device.rs"
for command in clippy build; do
    # This image logs without defmt, so it has no linker script for that.
    TUTORIAL_DEVICE=$dir/device.rs RUSTFLAGS='-Clink-arg=-Tlink.x -Dwarnings' \
        cargo "+$nightly" "$command" -q --locked --release --no-default-features --features tutorial --example device
done

addresses=$("$cluster" start 4.4.0 "$dir/cluster" num.partitions=7 log.message.timestamp.type=LogAppendTime)
broker=${addresses%% *}
cd "$dir"
# This creates the topic.
kcat -b "$broker" -L -t readings >/dev/null

# `await` can read the log before QEMU has opened it.
: >log
# Packets to 127.0.0.1 leave the emulated network, and reach this machine.
qemu-system-arm -machine mps2-an386 -nic user -display none -serial none -monitor none -kernel "$image" \
    -semihosting-config "enable=on,target=native,arg=${broker#*:}" </dev/null >log &
device=$!

# Waits until the log has this many more lines that begin with the text.
await() { # COUNT TEXT
    local deadline=$((SECONDS + 90)) before
    before=$(grep -c "^$2" log || true)
    until (($(grep -c "^$2" log || true) >= before + $1)); do
        if ! kill -0 "$device" 2>/dev/null || ((SECONDS > deadline)); then
            tail -n 20 log
            echo "tutorial.sh: the device has not logged '$2'" >&2
            exit 1
        fi
        sleep 0.1
    done
}

await 20 delivered
kill -KILL "$(cat cluster/1/pid)"
await 4 waiting
"$cluster" restart "$dir/cluster" 1 >/dev/null
await 20 delivered

# The connections stay open, so only the board's timer ends the device's wait.
kill -STOP "$(cat cluster/1/pid)"
await 1 waiting
kill -CONT "$(cat cluster/1/pid)"
await 20 delivered
kill "$device"
wait "$device" || true

kcat -b "$broker" -C -t readings -e -q -f 'delivered %o %s\n' >stored
# Each reading has the offset of its number, so none is missing or repeated.
awk '$2 != NR - 1 || $3 != $2 { print "tutorial.sh: the log has " $0 " in line " NR; exit 1 }' stored
# The last line of the log can be cut.
if head -n -1 log | grep ^delivered | grep -vxFf stored; then
    echo "tutorial.sh: these readings are not where the device was told" >&2
    exit 1
fi
# A stock producer chooses the same partition for the key.
echo 'boiler-7:other' | kcat -b "$broker" -P -t readings -K: -X partitioner=murmur2
[ "$(kcat -b "$broker" -C -t readings -e -q -f '%p\n' | sort -u | wc -l)" = 1 ]
echo "The device has delivered $(grep -c ^delivered log) readings, each once."
