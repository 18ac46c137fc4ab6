#!/usr/bin/env bash
# Builds the gateway, runs it in QEMU, and prints its log. Clients connect to its ports on 127.0.0.1. Ctrl-C ends it.
#
#   firmware/gateway/run.sh SETTINGS [QEMU_OPTION]...
#
# SETTINGS is a copy of settings.example.toml. Missing tools are installed first.
set -euo pipefail
[ -f "${1-}" ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0" >&2; exit 2; }
GATEWAY_SETTINGS=$(realpath "$1")
root=$(realpath "$(dirname "$0")/../..")
CARGO_TARGET_DIR=$(realpath -m "${CARGO_TARGET_DIR:-$root/target}")
export GATEWAY_SETTINGS CARGO_TARGET_DIR PATH=$CARGO_TARGET_DIR/tools/bin:$PATH
"$root/tools/scripts/install" "$CARGO_TARGET_DIR/tools" nightly qemu-arm defmt-print
cd "$root/firmware/gateway"
nightly=$(../../tools/scripts/nightly)

# Prints a number of the settings, which can be in UTF-16.
setting() { tr -dc '[:print:]\n' <"$GATEWAY_SETTINGS" | sed -n "s/^ *$1 *= *\([0-9_]*\).*/\1/p" | tr -d _; }

cargo "+$nightly" build --release
first=$(setting first_port) brokers=$(setting max_brokers)
network=user
for ((port = ${first:-19000}; port <= ${first:-19000} + ${brokers:-4} && port < 65536; port++)); do
    ! (: <>"/dev/tcp/127.0.0.1/$port") 2>/dev/null || { echo "run.sh: port $port is in use" >&2; exit 1; }
    network+=,hostfwd=tcp:127.0.0.1:$port-:$port
done

image=$CARGO_TARGET_DIR/thumbv7em-none-eabihf/release/gateway-qemu

# Without -icount, the board misses ticks of its clock on a busy computer, and renews its logins too late.
exec qemu-system-arm -machine mps2-an386 -icount shift=auto -nic "$network" -display none -serial none -monitor none \
    -semihosting-config enable=on,target=native -kernel "$image" "${@:2}" </dev/null \
    > >(defmt-print -e "$image" --log-format '{L} {s}')
