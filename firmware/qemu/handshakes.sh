#!/usr/bin/env bash
# Prints the stack and the instructions of a TLS handshake on the emulated Cortex-M4F, for several certificate chains.
# The peer is a Kafka broker that requires a P-256 client certificate. The stack includes the executor's frames.
#
#   firmware/qemu/handshakes.sh [TARGET]    thumbv6m-none-eabi measures the code of a Cortex-M0+ instead
set -euo pipefail
cd "$(dirname "$0")"
nightly=$(../../tools/scripts/nightly)
here=$PWD
cluster=$here/../../tools/scripts/cluster
issue=$here/../../tools/scripts/issue-certificate
target=${1:-thumbv7em-none-eabihf}
image=$(realpath -m "${CARGO_TARGET_DIR:-../target}")/$target/release/examples/handshake

dir=$(mktemp -d)
trap '"$cluster" stop "$dir/cluster"; rm -rf "$dir"' EXIT
cd "$dir"

# The device's algorithms, and the keys of the root, the intermediate CA and the broker.
cases=(
    'P256 P-256 P-256 P-256'
    'P256+RSA P-256 P-256 P-256'
    'P256+RSA rsa:2048 rsa:2048 rsa:2048'
    'P256+RSA rsa:4096 rsa:2048 rsa:2048'
    'P256+P384+RSA rsa:4096 rsa:2048 rsa:2048'
    'P256+P384+RSA rsa:4096 rsa:4096 rsa:4096'
    'P256+P384+RSA P-384 P-384 P-256'
)

"$issue" fleet P-256
"$issue" device P-256 fleet DNS:device.test
# The example uses none of these settings, but the crate `sensor` needs some.
printf '%s\n' 'brokers = "127.0.0.1"' 'tls.ca = "fleet.pem"' >settings.toml
(cd "$here" && SENSOR_SETTINGS=$dir/settings.toml cargo "+$nightly" build --release --target "$target" --example handshake)

port=$("$cluster" ports $((${#cases[@]} + 2)))
listeners=PLAINTEXT://127.0.0.1:$port protocols=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT stores=()
for i in "${!cases[@]}"; do
    read -r _ root intermediate broker <<<"${cases[i]}"
    "$issue" "root$i" "$root"
    "$issue" "intermediate$i" "$intermediate" "root$i"
    "$issue" "broker$i" "$broker" "intermediate$i" IP:127.0.0.1
    listeners+=,CASE$i://127.0.0.1:$((port + 2 + i)) protocols+=,CASE$i:SSL
    stores+=("listener.name.case$i.ssl.keystore."{type=PEM,"location=$dir/broker$i.store"})
done
"$cluster" start 4.4.0 "$dir/cluster" "${stores[@]}" "listener.security.protocol.map=$protocols" \
    "listeners=$listeners,CONTROLLER://127.0.0.1:$((port + 1))" "advertised.listeners=$listeners" \
    "controller.quorum.voters=1@127.0.0.1:$((port + 1))" num.network.threads=1 \
    ssl.truststore.type=PEM "ssl.truststore.location=$dir/fleet.pem" ssl.client.auth=required >/dev/null

echo '| Algorithms | Root | Intermediate | Broker | Stack, bytes | Million instructions |'
echo '|---|---|---|---|---|---|'
for i in "${!cases[@]}"; do
    cp "root$i.der" root.der
    figures=$(timeout 120 qemu-system-arm -machine mps2-an386 -nic user -display none -serial none -monitor none \
        -icount shift=0 -kernel "$image" \
        -semihosting-config "enable=on,target=native,arg=$((port + 2 + i)),arg=${cases[i]%% *}" </dev/null)
    echo "| ${cases[i]// / | } | ${figures// / | } |"
done
