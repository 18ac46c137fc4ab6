#!/usr/bin/env bash
# Runs the sensor in QEMU, and cuts its power at random moments until a number of readings has arrived at a broker.
# Fails unless each of them has arrived once, and in order. The broker has an RSA chain, and requires a client
# certificate and SASL. Before that, the device must refuse to connect without the time, and after the chain's expiry.
#
#   firmware/qemu/run.sh [READINGS]    1,000 by default
#
# MECHANISM is PLAIN by default, or SCRAM-SHA-256 or SCRAM-SHA-512.
# Needs binutils, qemu-system-arm, openssl, python3, a JDK, Maven, defmt-print, and nightly Rust with rust-src.
# `./check.sh device` installs them.
set -euo pipefail
cd "$(dirname "$0")"
nightly=$(../../tools/scripts/nightly)
readings=${1:-1000}
here=$PWD
cluster=$here/../../tools/scripts/cluster
issue=$here/../../tools/scripts/issue-certificate
image=$(realpath -m "${CARGO_TARGET_DIR:-../target}")/thumbv7em-none-eabihf/release/qemu-board

fail() { echo "run.sh: $*" >&2; exit 1; }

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

"$issue" root rsa:4096
"$issue" intermediate rsa:2048 root
"$issue" broker rsa:2048 intermediate IP:127.0.0.1
"$issue" fleet P-256
"$issue" device P-256 fleet DNS:device.test
# The root that counts is not the first one.
cat fleet.pem root.pem >ca.pem

mkfifo pipe
python3 "$here/time_server.py" clock_offset >pipe &
read -r time_port <pipe

# The broker starts while the image is built. It sets the timestamps, so that only TLS can object to the device's clock.
port=$("$cluster" ports 3)
listeners=PLAINTEXT://127.0.0.1:$port,DEVICE://127.0.0.1:$((port + 1))
flock -o starting "$cluster" start 4.4.0 "$dir/cluster" log.message.timestamp.type=LogAppendTime \
    "listeners=$listeners,CONTROLLER://127.0.0.1:$((port + 2))" "advertised.listeners=$listeners" \
    "controller.quorum.voters=1@127.0.0.1:$((port + 2))" \
    listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,DEVICE:SASL_SSL \
    ssl.keystore.type=PEM "ssl.keystore.location=$dir/broker.store" \
    ssl.truststore.type=PEM "ssl.truststore.location=$dir/fleet.pem" listener.name.device.ssl.client.auth=required \
    sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512 \
    'listener.name.device.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="alice-secret";' \
    listener.name.device.scram-sha-{256,512}'.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;' \
    >/dev/null &
starting=$!

# Packets to 127.0.0.1 leave the emulated network, and reach this machine. So do those to 10.0.2.2.
cat >settings.toml <<END
brokers = "127.0.0.1:$((port + 1))"
interval_ms = 10
time_server = "10.0.2.2"
time_port = $time_port
tls = { ca = "ca.pem", certificate = "device.pem", key = "device.key" }
sasl = { mechanism = "${MECHANISM:-PLAIN}", username = "alice", password = "alice-secret" }
END
(cd "$here" && SENSOR_SETTINGS=$dir/settings.toml cargo "+$nightly" build --release)
wait "$starting"
java -XX:TieredStopAtLevel=1 -cp "$("$cluster" classpath 4.4.0)" "$here/Readings.java" "127.0.0.1:$port" "$readings" &
check=$!

# In erased flash, all bits are 1.
erase() { head -c 64K /dev/zero | tr '\0' '\377' >flash; }

# Starts the device. Its log is in the file `boot`.
mkfifo frames
power_on() {
    : >boot
    defmt-print -e "$image" <frames | tee boot &
    printer=$!
    qemu-system-arm -machine mps2-an386 -nic user -display none -serial none -monitor none \
        -semihosting-config enable=on,target=native -kernel "$image" </dev/null >frames &
    device=$!
}

# Kills the device, and appends its log to the file `log`. QEMU ends by itself at a panic, and at a stack overflow,
# where the processor locks up.
power_off() {
    local status=0
    kill -KILL "$device" 2>/dev/null || true
    wait "$device" 2>/dev/null || status=$?
    wait "$printer"
    [ "$status" = 137 ] || fail "the device has panicked, or its stack has overflowed"
    cat boot >>log
}

# Waits until the command succeeds.
await() { # DESCRIPTION COMMAND...
    local deadline=$((SECONDS + 60))
    until "${@:2}"; do
        if ! kill -0 "$device" 2>/dev/null || ((SECONDS > deadline)); then
            power_off
            fail "the device does not $1"
        fi
        sleep 0.05
    done
}

# Succeeds once the count of delivered readings has grown since the start.
delivers() {
    awk '/readings: .* delivered/ { if (!seen++) first = $7; last = $7 } END { exit last <= first }' boot
}

# If the device delivered any of these readings, they would arrive twice: it starts again at 0 afterwards.
erase
power_on
await "store readings without the time" grep -q 'readings: .* [1-9][0-9]* stored' boot
await "wait for the time" grep -q 'the time is not set' boot
echo $((3 * 24 * 3600)) >clock_offset
await "report the expired certificate" grep -q 'the certificate has expired' boot
power_off
! delivers || fail "the device has delivered despite an expired certificate"
mv log refused

echo 0 >clock_offset
erase
losses=0
while kill -0 "$check" 2>/dev/null; do
    power_on
    # On a slow machine, the handshake takes longer than the power lasts. So every other loss is timed from a delivery.
    ((losses % 2)) || await deliver delivers
    sleep 0.$((RANDOM % 6))$((RANDOM % 9 + 1))
    power_off
    losses=$((losses + 1))
    echo "The power was lost."
done
wait "$check"

# A reading that was stored must not be taken again after a loss of power.
awk '/readings: .* delivered/ { if ($3 <= stored) { print "lost after it was stored: reading", stored - 1; exit 1 } stored = $5 }' log
echo "The power was lost $losses times."
echo "Without the time, and after the certificate's expiry, the device delivered nothing."
awk '$2 == "stack:" && $3 > most { most = $3 } END { print "Stack:", most, "bytes at most"; exit !most }' refused log
size "$image" | awk 'END { print "Flash:", $1 + $2, "bytes; static RAM:", $2 + $3, "bytes" }'
