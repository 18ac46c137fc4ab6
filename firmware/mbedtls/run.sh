#!/usr/bin/env bash
# Tests the connector and both example programs against a Kafka broker, and prints the heap that a connection takes.
#
#   firmware/mbedtls/run.sh [TEST]      all tests, or those whose names contain TEST
#   firmware/mbedtls/run.sh cortex-m    only builds the connector and Mbed TLS for thumbv7em-none-eabihf
#
# Needs clang, libclang, CMake, make, openssl, a JDK and Maven, which `./check.sh mbedtls` installs. `cortex-m` needs
# nightly Rust with rust-src.
set -euo pipefail
cd "$(dirname "$0")"
nightly=$(../../tools/scripts/nightly)
if [ "${1-}" = cortex-m ]; then
    exec cargo "+$nightly" build --locked --lib -Zbuild-std=core,alloc --target thumbv7em-none-eabihf
fi
cluster=$PWD/../../tools/scripts/cluster issue=$PWD/../../tools/scripts/issue-certificate
examples=$(realpath -m "${CARGO_TARGET_DIR:-../target}")/debug/examples

cargo test -q --locked --no-run
dir=$(mktemp -d)
trap '"$cluster" stop "$dir/cluster"; rm -rf "$dir"' EXIT

certificates() {
    local names
    names=$(printf 'DNS:broker-%d.test,' {1..20})
    names+="DNS:*.$(printf 'long-name.%.0s' {1..10})test,DNS:localhost,IP:127.0.0.1"
    "$issue" ec-root P-384
    DIGEST=sha384 "$issue" ec P-256 ec-root "$names"
    FROM='2 days ago' UNTIL='1 day ago' "$issue" expired P-256 ec-root DNS:localhost
    CN=localhost "$issue" misnamed P-256 ec-root DNS:other.test
    "$issue" rsa-root rsa:4096
    "$issue" rsa-ca rsa:2048 rsa-root
    "$issue" rsa rsa:2048 rsa-ca DNS:localhost
    "$issue" rsa-client rsa:2048 rsa-ca DNS:client.test
    "$issue" ec-client P-256 rsa-ca DNS:client.test
    "$issue" stranger P-256 ec-root DNS:client.test
    cat ec-root.pem rsa-root.pem >roots.pem
}
(cd "$dir" && certificates)

# Each listener advertises itself, so a client that follows Metadata stays on it.
port=$("$cluster" ports 16)
settings=("controller.quorum.voters=1@127.0.0.1:$port")
listeners=CONTROLLER://127.0.0.1:$port advertised='' protocols=CONTROLLER:PLAINTEXT
listen() { # NAME PROTOCOL [CERTIFICATE [KEY=VALUE]...]
    local setting
    port=$((port + 1))
    echo "$port" >"$dir/$1.port"
    listeners+=,${1^^}://127.0.0.1:$port advertised+=,${1^^}://localhost:$port protocols+=,${1^^}:$2
    [ $# -gt 2 ] || return 0
    for setting in ssl.keystore.type=PEM "ssl.keystore.location=$dir/$3.store" "${@:4}"; do
        settings+=("listener.name.$1.$setting")
    done
}
listen plaintext PLAINTEXT
for minor in 2 3; do
    version=ssl.enabled.protocols=TLSv1.$minor
    listen ec1$minor SSL ec $version
    listen rsa1$minor SSL rsa $version
    listen mutual1$minor SSL rsa $version ssl.client.auth=required
done
listen expired SSL expired
listen misnamed SSL misnamed
listen chacha SSL ec ssl.cipher.suites=TLS_CHACHA20_POLY1305_SHA256
listen sasl SASL_SSL rsa sasl.enabled.mechanisms=SCRAM-SHA-512 \
    'scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;'
"$cluster" start 4.4.0 "$dir/cluster" "${settings[@]}" "listeners=$listeners" "advertised.listeners=${advertised#,}" \
    "listener.security.protocol.map=$protocols" num.network.threads=1 \
    ssl.truststore.type=PEM "ssl.truststore.location=$dir/rsa-root.pem" >/dev/null

# Mbed TLS is built without locks.
BROKER_DIR=$dir EXAMPLES_DIR=$examples \
    ../../tools/scripts/select-tests cargo test -q --locked --test broker -- --test-threads=1 --nocapture "$@"
