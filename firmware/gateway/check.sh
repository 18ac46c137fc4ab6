#!/usr/bin/env bash
# Lints the gateway, tests it in a simulated site, checks that wrong settings fail the build, and prints the sizes in bytes.
# Fails if a size is above its ceiling. `./check.sh gateway-image` installs what it needs.
set -euo pipefail
cd "$(dirname "$0")"
nightly=$(../../tools/scripts/nightly)
here=$PWD
CARGO_TARGET_DIR=$(realpath -m "${CARGO_TARGET_DIR:-../../target}")
image=$CARGO_TARGET_DIR/thumbv7em-none-eabihf/release/gateway-qemu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
export CARGO_TARGET_DIR GATEWAY_SETTINGS=$dir/settings.toml

fail() { echo "check.sh: $*" >&2; exit 1; }

# Outside this directory, Cargo builds for this machine.
cd "$dir"
on_host() { GATEWAY_SETTINGS=$here/tests/site.toml cargo "$1" -q --locked --manifest-path "$here/../Cargo.toml" -p gateway "${@:2}"; }
on_host clippy -p gateway-site --all-targets -- -D warnings
on_host test --lib
"$here/tests/run" test 1
"$here/../../tools/scripts/issue-certificate" ca P-256
"$here/../../tools/scripts/issue-certificate" device P-256 ca DNS:device.test
cd "$here"

# Writes the example with all of its optional lines.
settings() { # [SED_COMMAND]
    sed -E -e 's/^# ([a-z_]+ = )/\1/' -e "${1-}" settings.example.toml >"$GATEWAY_SETTINGS"
}

accepts() { # SED_COMMAND [OPTION]...
    settings "$1"
    cargo "+$nightly" clippy -q --locked --release -p gateway -p gateway-qemu "${@:2}" -- -D warnings -D clippy::debug_assert_with_mut_call
}

refuses() { # SED_COMMAND MESSAGE
    ! accepts "$1" 2>"$dir/errors" || fail "the build should fail with: $2"
    grep -qF "$2" "$dir/errors" || { cat "$dir/errors" >&2; fail "the build should fail with: $2"; }
}

without_tls='/^\[tls/,/^$/d' without_sasl='/^\[sasl/,/^$/d'
accepts '' --all-features
accepts "$without_tls; $without_sasl"
accepts "$without_tls; s/\"SCRAM-SHA-256\"/\"PLAIN\"/; s/plant\.\*/*/"
accepts "$without_sasl; s/^ids.*/ids = []/"
accepts 's/"SCRAM-SHA-256"/"SCRAM-SHA-512"/'
refuses '/^topics/d' "missing field \`topics\`"
refuses 's/^topics.*/topics = []/' "\`topics\` is empty"
refuses 's/plant\.\*/*.plant/' "is neither a topic's name"
refuses '/^ids/d' "Below \`topics\`, add a line such as: ids = ["
refuses 's/"dashboard"/"*board"/' "in \`ids\` is neither an id"
refuses 's/^\[tls/[ssl/' "unknown field \`ssl\`"
refuses 's/:9093/:99999/' 'must be a list such as'
refuses "$without_tls; s|kafka-2|SASL_SSL://&|" '[tls] is missing'
refuses 's/"127.0.0.1"/"127.0.0.1:19000"/' "the port is \`first_port\`"
for host in 0.0.0.0 192.168.1; do refuses "s/\"127.0.0.1\"/\"$host\"/" "\`host\` must be"; done
for server in 'a.test b.test' a.test,b.test; do refuses "s/^time_server.*/time_server = \"$server\"/" "\`time_server\` must be"; done
refuses 's/^connections = 4/connections = 1/' "\`connections\` must be"
refuses 's/^sockets = 32/sockets = 0/' "\`sockets\` must be"
refuses 's/^sockets = 32/sockets = 65/' 'need SMOLTCP_IFACE_NEIGHBOR_CACHE_COUNT'
refuses 's/^max_brokers = 16/max_brokers = 0/' "\`max_brokers\` must be"
refuses 's/ca\.pem/ca.key/' 'has no certificate'

# Prints the size of the static variable whose name ends with this text.
size_of() { nm -CS -t d "$image" | awk -v name="$1" '$0 ~ name "$" { print $2 + 0; found = 1 } END { exit !found }'; }

measure() { # NAME SED_COMMAND
    local flash ram connections sockets=0 socket name
    settings "$2"
    cargo "+$nightly" build -q --locked --release
    read -r flash ram < <(size "$image" | awk 'END { print $1 + $2, $2 + $3 }')
    # The example has 4 connections and 32 sockets for clients, and the stack has 39 sockets.
    connections=$(size_of connection::run::POOL)
    socket=$(($(size_of RESOURCES) / 39))
    # A command has the status of its last substitution, so each name needs its own.
    for name in client::run::POOL spawn::BUFFERS new::POOL; do sockets=$(($(size_of $name) + sockets)); done
    ../../tools/scripts/ceiling "gateway firmware, $1" flash "$flash"
    ../../tools/scripts/ceiling "gateway firmware, $1" RAM "$ram"
    echo "That static RAM has $((connections / 4 + socket)) bytes for each connection, and $((sockets / 32 + socket)) for each socket."
}

measure plaintext "$without_tls; $without_sasl"
measure 'TLS and SCRAM' '/^(certificate|key) /d; s/, "P384", "RSA"//'
