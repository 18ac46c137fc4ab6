#!/usr/bin/env bash
# Starts a Kafka broker with TLS and SCRAM, and the gateway in QEMU in front of it. Ctrl-C ends both, and deletes the records.
#
#   firmware/gateway/demo.sh
#
# Clients connect to 127.0.0.1:19000, and can use the topics and groups that begin with "plant.".
# Missing tools are installed first.
set -euo pipefail
[ $# = 0 ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0" >&2; exit 2; }
root=$(realpath "$(dirname "$0")/../..")
scripts=$root/tools/scripts
CARGO_TARGET_DIR=$(realpath -m "${CARGO_TARGET_DIR:-$root/target}")
export CARGO_TARGET_DIR
echo "Installing the tools that are missing, which can take five minutes."
"$scripts/install" "$CARGO_TARGET_DIR/tools" nightly qemu-arm defmt-print kafka python

dir=$(mktemp -d)
clean_up() {
    # shellcheck disable=SC2046 # One argument for each job.
    kill $(jobs -p) 2>/dev/null || true
    "$scripts/cluster" stop "$dir/cluster"
    rm -rf "$dir"
}
trap clean_up EXIT
cd "$dir"

UNTIL='1 year' "$scripts/issue-certificate" ca P-256
UNTIL='1 year' "$scripts/issue-certificate" broker P-256 ca IP:127.0.0.1
echo "Starting Kafka."
addresses=$("$scripts/cluster" start 4.4.0 "$dir/cluster" ssl.keystore.type=PEM "ssl.keystore.location=$dir/broker.store" \
    listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_SSL,CONTROLLER:PLAINTEXT)
read -r direct secure <<<"$addresses"

echo 0 >clock_offset
mkfifo pipe
python3 "$root/firmware/qemu/time_server.py" clock_offset >pipe &
read -r time_port <pipe

# Packets to 127.0.0.1 leave the emulated network, and reach this machine. So do those to 10.0.2.2.
cat >settings.toml <<END
brokers = "$secure"
host = "127.0.0.1"
topics = ["plant.*"]
ids = ["plant.*"]
time_server = "10.0.2.2"
time_port = $time_port
tls = { ca = "ca.pem", algorithms = ["P256"] }
sasl = { mechanism = "SCRAM-SHA-256", username = "alice", password = "alice-secret" }
END
echo "The gateway reaches Kafka at $secure. To compare without it, use $direct. Its settings are in $dir/settings.toml."
"$root/firmware/gateway/run.sh" settings.toml &
wait $!
