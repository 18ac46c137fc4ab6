#!/usr/bin/env bash
# Resets the device again and again, as an image in QEMU and as a program with sanitizers, while it talks through an
# imitation of a modem to a real broker. Fails unless each reading arrives once, and each command is handled.
# Then it tests the driver's setup and timeouts with a slow modem.
#
#   firmware/modem/run.sh
#
# SEED repeats the random choices of an earlier run, though not its timing.
# Needs CMake, arm-none-eabi-gcc with newlib, Rust's target thumbv6m-none-eabi, qemu-system-arm, openssl, a JDK and Maven.
#
# QEMU writes a word and erases a page in one step, so the bench tears these itself: it stops the device before the
# operation, and changes a random part of the bits. It does not imitate bits that read differently each time, the baud
# rate, or the timing of RTS and CTS.
set -euo pipefail
fail() { echo "run.sh: $*" >&2; exit 1; }

seed=${SEED:-$RANDOM}
[[ $seed =~ ^[0-9]{1,18}$ ]] || fail "SEED is $seed, and must be a number"
here=$(realpath "$(dirname "$0")")
cluster=$here/../../tools/scripts/cluster issue=$here/../../tools/scripts/issue-certificate
cargo_dir=$(realpath -m "${CARGO_TARGET_DIR:-$here/../../target}")/sensor-firmware
classes=$("$cluster" classpath 4.4.0)
echo "SEED=$seed"

dir=$(mktemp -d)
clean_up() {
    # shellcheck disable=SC2046 # One argument for each job.
    kill $(jobs -p) 2>/dev/null || true
    # A broker that is still starting has to be there before it can be stopped.
    flock "$dir/starting" "$cluster" stop "$dir/cluster"
    rm -rf "$dir"
}
trap clean_up EXIT
cd "$dir"
# QEMU aborts if the processor locks up.
ulimit -c 0

"$issue" ca rsa:2048
"$issue" stranger P-256
"$issue" broker rsa:2048 ca DNS:localhost
port=$("$cluster" ports 3)
plaintext=127.0.0.1:$port secure=$((port + 1)) controller=127.0.0.1:$((port + 2))
# The broker starts while the devices are built.
flock -o starting "$cluster" start 4.4.0 "$dir/cluster" \
    "listeners=PLAINTEXT://$plaintext,DEVICE://127.0.0.1:$secure,CONTROLLER://$controller" \
    "advertised.listeners=PLAINTEXT://$plaintext,DEVICE://localhost:$secure" "controller.quorum.voters=1@$controller" \
    listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,DEVICE:SASL_SSL \
    ssl.keystore.type=PEM "ssl.keystore.location=$dir/broker.store" sasl.enabled.mechanisms=PLAIN \
    'listener.name.device.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_sensor="secret";' \
    auto.create.topics.enable=false >/dev/null &
starting=$!

build() { # NAME [CMAKE_ARGUMENT]...
    {
        cmake -S "$here" -B "$1" "-DKAFKA_EDGE_CARGO_DIR=$cargo_dir" "-DBROKERS=localhost:$secure" "-DDEVICE=$1" \
            -DINTERVAL_MS=10 "${@:2}" && cmake --build "$1"
    } >build.log 2>&1 || fail "cannot build the device for $1: $(cat build.log)"
}
build host
build slow
cc -std=c99 -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror -fsanitize=address,undefined -fno-sanitize-recover=all \
    '-DAPN="internet"' "-DPORT=$secure" -I"$here"/{.,driver,../../sensor-c/include} \
    "$here"/{bench/calls.c,ports.c,host/board.c,driver/*.c} -o calls
build qemu "-DCMAKE_TOOLCHAIN_FILE=$here/nrf51/cortex-m0.cmake"
javac -J-XX:TieredStopAtLevel=1 -proc:none -Xlint:all,-path -Werror -cp "$classes" -d bench "$here"/bench/*.java

arm-none-eabi-nm --format=just-symbols qemu/device >symbols
grep -qx kafka_sensor_receive symbols || fail "the image has no symbols"
! grep -xE '_?(malloc|calloc|realloc|free|sbrk)(_r)?' symbols || fail "the image has an allocator"
arm-none-eabi-size qemu/device |
    awk 'END { print "qemu:", $1 + $2, "bytes of flash without the store, and", $2 + $3, "bytes of static RAM" }'

java=(java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "bench:$classes")
wait "$starting"
"${java[@]}" Trial host host/device ca.pem "$plaintext" "$secure" "$seed" &
host=$!
"${java[@]}" Trial qemu qemu/device ca.pem "$plaintext" "$secure" "$seed" &
qemu=$!
failed=
"${java[@]}" ModemTest ca.pem stranger.pem "$secure" || failed+=" imitation"
wait "$host" || failed+=" host"
wait "$qemu" || failed+=" qemu"
"${java[@]}" DriverTest slow/device ./calls ca.pem "$plaintext" "$secure" || failed+=" driver"
[ -z "$failed" ] || fail "these trials have failed:$failed"
