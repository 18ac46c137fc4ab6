#!/usr/bin/env bash
# Runs the image in QEMU against a Kafka broker, directly and through OpenSSL 4, and prints its flash, heap and stack.
# Fails unless it refuses wrong certificates with the right cause, its heap does not grow from one connection to the next,
# and Kafka's own client receives each reading once and in order.
#
#   firmware/mbedtls/qemu/run.sh [CONNECTIONS]    for each server, 10 by default and at least 4
#
# Needs the same as ../run.sh, qemu-system-arm, and Rust's target thumbv7em-none-eabihf. Heap and stack are high-water
# marks in painted memory, so they include fragmentation.
set -euo pipefail
cd "$(dirname "$0")"
connections=${1:-10}
root=$PWD/../../..
cluster=$root/tools/scripts/cluster issue=$root/tools/scripts/issue-certificate
image=$(realpath -m "${CARGO_TARGET_DIR:-../../target}")/thumbv7em-none-eabihf/release/mbedtls-qemu

fail() { echo "run.sh: $*" >&2; exit 1; }

((connections >= 4)) || fail "a leak shows only with at least 4 connections"
cargo build -q --locked --release

dir=$(mktemp -d)
clean_up() {
    # shellcheck disable=SC2046 # One argument for each job.
    kill $(jobs -p) 2>/dev/null || true
    "$cluster" stop "$dir/cluster"
    rm -rf "$dir"
}
trap clean_up EXIT
cd "$dir"
# QEMU aborts if the processor locks up.
ulimit -c 0

"$issue" root rsa:4096
"$issue" intermediate rsa:2048 root
"$issue" broker rsa:2048 intermediate IP:127.0.0.1
"$issue" device rsa:2048 intermediate DNS:device.test
FROM='2 days ago' UNTIL='10 minutes ago' "$issue" expired P-256 intermediate IP:127.0.0.1
"$issue" stranger P-256
"$issue" untrusted P-256 stranger IP:127.0.0.1
"$issue" next-root P-384
cat next-root.pem root.pem >roots.pem

# A client that follows Metadata stays on its listener, or on the front whose port the listener advertises.
port=$("$cluster" ports 10)
settings=("controller.quorum.voters=1@127.0.0.1:$port")
listeners=CONTROLLER://127.0.0.1:$port advertised='' protocols=CONTROLLER:PLAINTEXT
declare -A address
listen() { # NAME PROTOCOL [KEY=VALUE]...
    local setting
    port=$((port + 1))
    address[$1]=127.0.0.1:${ADVERTISED_PORT:-$port}
    listeners+=,${1^^}://127.0.0.1:$port advertised+=,${1^^}://${address[$1]} protocols+=,${1^^}:$2
    for setting in "${@:3}"; do settings+=("listener.name.$1.$setting"); done
}
listen plaintext PLAINTEXT
listen tls12 SSL "ssl.keystore.location=$dir/broker.store" ssl.enabled.protocols=TLSv1.2
listen tls13 SSL "ssl.keystore.location=$dir/broker.store" ssl.enabled.protocols=TLSv1.3
listen expired SSL "ssl.keystore.location=$dir/expired.store"
listen untrusted SSL "ssl.keystore.location=$dir/untrusted.store"
behind_front=$((port + 1))
ADVERTISED_PORT=$((port + 2)) listen front PLAINTEXT
"$cluster" start 4.4.0 "$dir/cluster" "${settings[@]}" "listeners=$listeners" "advertised.listeners=${advertised#,}" \
    "listener.security.protocol.map=$protocols" num.network.threads=1 ssl.keystore.type=PEM ssl.client.auth=required \
    ssl.truststore.type=PEM "ssl.truststore.location=$dir/root.pem" >/dev/null

# Runs the device for the next readings, one in each connection. Its output is in the file `log`.
delivered=0
run_device() { # LISTENER
    timeout $((60 + 5 * connections)) qemu-system-arm -machine mps2-an386 -nic user -display none -serial none -monitor none \
        -semihosting-config "enable=on,target=native,arg=SSL://${address[$1]},arg=$delivered,arg=$((delivered + connections))" \
        -kernel "$image" </dev/null >log 2>&1
}

# If the device delivered a reading here, that would arrive twice.
refuses() { # LISTENER MESSAGE
    if run_device "$1" || ! grep -F "$2" log; then fail "the device does not report '$2': $(cat log)"; fi
}

delivers() { # LISTENER DESCRIPTION
    run_device "$1" || fail "the device does not deliver to $2: $(cat log)"
    delivered=$((delivered + connections))
    # An open connection would have a buffer of 16 KB.
    awk '$1 >= 16384 { exit 1 }' log || fail "the device does not free its connection to $2: $(cat log)"
    # The blinding values of the RSA key stay on the heap, and have their full size after the second connection.
    awk 'NR == 2 { kept = $1 } NR > 2 && $1 > kept { exit 1 }' log || fail "the heap grows with $2: $(cat log)"
    echo "| $2 | $(tail -n 1 log | sed 's/ / | /g') |"
}

# OpenSSL's server has its standard input and output on a connection to the broker, and its default algorithms.
delivers_through_front() { # DESCRIPTION [OPTION]...
    local deadline=$((SECONDS + 60))
    openssl-4 s_server -brief -accept "${address[front]}" -key broker.key -cert broker.pem -cert_chain intermediate.pem \
        "${@:2}" <>"/dev/tcp/127.0.0.1/$behind_front" >&0 2>front.log &
    until (: <>"/dev/tcp/${address[front]/://}") 2>/dev/null; do
        ((SECONDS < deadline)) || fail "OpenSSL does not start: $(cat front.log)"
        sleep 0.05
    done
    delivers front "$1"
    kill $!
    wait $! || true
}

# Fails unless the front has logged this line for each connection.
front_saw() { # LINE
    (($(grep -cF "$1" front.log) >= connections)) || fail "OpenSSL does not report '$1' each time: $(cat front.log)"
}

refuses untrusted 'not from a trusted CA'
refuses expired 'has expired'

echo '| Server | Heap between connections, bytes | Heap at most | Stack at most |'
echo '|---|---|---|---|'
delivers tls12 'Kafka, TLS 1.2, client certificate'
delivers tls13 'Kafka, TLS 1.3, client certificate'
if command -v openssl-4 >/dev/null; then
    version=$(openssl-4 version | cut -d ' ' -f 1,2)
    delivers_through_front "$version"
    front_saw 'Protocol version: TLSv1.3'
    delivers_through_front "$version, client certificate" -Verify 2 -verify_return_error -CAfile root.pem
    front_saw 'Peer certificate: CN=device'
else
    echo "skipped: the image behind OpenSSL 4, since there is no command openssl-4"
fi

java -XX:TieredStopAtLevel=1 -cp "$("$cluster" classpath 4.4.0)" "$root/firmware/qemu/Readings.java" \
    "${address[plaintext]}" "$delivered"
size "$image" | awk 'END { print "Flash:", $1 + $2, "bytes" }'
