#!/bin/sh
# Prints the instructions of one call of this codec, for all cases whose names contain an argument:
#   tools/benchmarks/codec/quick.sh metadata/        tools/benchmarks/codec/quick.sh /encode        tools/benchmarks/codec/quick.sh
# To see the functions that execute them: tools/benchmarks/codec/quick.sh --profile metadata/visit
set -eu
cd "$(dirname "$0")/../../.."
# Incremental builds inline other functions, so their counts differ.
CARGO_INCREMENTAL=0 cargo build -q --profile benches -p kafka-codec-benches
target=$(cargo metadata --format-version 1 --no-deps | sed 's/.*"target_directory":"\([^"]*\)".*/\1/')
program=$target/benches/kafka-codec-benches
if [ "${1-}" = --profile ]; then
    shift
    out=$(mktemp)
    valgrind -q --tool=callgrind --toggle-collect=kafka_codec_benches::instructions::measured \
        --callgrind-out-file="$out" "$program" --under-valgrind "$@"
    callgrind_annotate "$out" | sed -n '/^Ir/,$p' | head -40
    rm "$out"
else
    "$program" --instructions "$@"
fi
