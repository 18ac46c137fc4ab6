#!/usr/bin/env bash
# Builds the gateway and the simulator, and exports their paths as FIRMWARE_PROXY and KAFKA_SIM. The tests in this folder source
# it at the root of the repository.
#
# If FIRMWARE_PROXY is already the absolute path of a gateway, nothing is built, and KAFKA_SIM defaults to the kafka-sim beside it.

if [ -z "${FIRMWARE_PROXY-}" ]; then
    # These are the options of the tests, so that nothing is compiled twice.
    cargo build -q --workspace --all-features --bins --examples
    FIRMWARE_PROXY=${CARGO_TARGET_DIR:-target}/debug/examples/firmware_proxy
    KAFKA_SIM=${CARGO_TARGET_DIR:-target}/debug/kafka-sim
fi
export FIRMWARE_PROXY KAFKA_SIM=${KAFKA_SIM:-$(dirname "$FIRMWARE_PROXY")/kafka-sim}
