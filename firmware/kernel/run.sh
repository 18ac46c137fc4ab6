#!/usr/bin/env bash
# Builds the kernel, runs it in QEMU with a real broker, and prints the stack's high-water mark. Fails if a verdict
# or the produced record is wrong, if the stack overflows, or if the image has an allocator or floating point.
#
#   firmware/kernel/run.sh
#
# Needs an x86_64 host, binutils, qemu-system-x86, a JDK, Maven, and nightly Rust with rust-src. `./check.sh kernel`
# installs them.
set -euo pipefail
cd "$(dirname "$0")"
nightly=$(../../tools/scripts/nightly)
cluster=$PWD/../../tools/scripts/cluster
image=${CARGO_TARGET_DIR:-../target}/x86_64-unknown-none/release/kernel

fail() { echo "run.sh: $*" >&2; exit 1; }

# Prints the instructions of an image that use x87, MMX, SSE or AVX.
fpu_instructions() { # IMAGE
    local code
    code=$(objdump -d --no-show-raw-insn -j .boot -M i386 "$1" && objdump -d --no-show-raw-insn -j .text "$1") ||
        fail "objdump cannot disassemble $1"
    awk -F '\t' '$2 ~ /%([xyz]?mm[0-9]|st|k[0-7])|^(f[a-z0-9]+|v[a-z]+|emms|..mxcsr|xsave|xrstor)/ { print $2 }' <<<"$code"
}

# Prints the symbols of an image that belong to an allocator or to floating point in software.
forbidden_symbols() { # IMAGE
    nm -C "$1" | awk '/__rust_.*alloc|alloc::|flt2dec|dec2flt|__(float|fix)|__[a-z]+[hsdt]f[23]$/'
}

# The image with deliberate faults has to fail, and name the cause.
expect_fault() { # FAULT CAUSE
    local console
    ! console=$(host/boot "$dir/faults" -fw_cfg "name=opt/fault,string=$1") || fail "$1: the run did not fail"
    [ "$console" = "fault: $2" ] || fail "$1: the kernel says: $console"
    echo "provoked $1, and the run failed with \"$console\""
}

dir=$(mktemp -d)
clean_up() {
    # A broker that is still starting has no process id on file yet.
    wait
    "$cluster" stop "$dir/cluster"
    rm -rf "$dir"
}
trap clean_up EXIT

# The host's side gets ready while the kernel builds.
classes=$("$cluster" classpath 4.4.0)
{
    javac -proc:none -Xlint:all,-path,-classfile -Werror -cp "$classes" -d "$dir" host/*.java
    "$cluster" start 4.4.0 "$dir/cluster" >"$dir/addresses"
} &
host=$!
cargo "+$nightly" build --quiet --locked --release --features faults
cp "$image" "$dir/faults"
cargo "+$nightly" build --quiet --locked --release

found=$(fpu_instructions "$image")$(forbidden_symbols "$image")
[ -z "$found" ] || fail "the image contains: $found"
nm -C "$image" | grep kafka_codec:: >/dev/null || fail "the image has no symbols to judge by"
[ "$(fpu_instructions "$dir/faults" | wc -l)" = 2 ] || fail "the scan misses the two deliberate FPU instructions"
echo "no allocator, floating point or SIMD in $(size "$image" | awk 'END { print $1 }') bytes of code and constants"

expect_fault recursion "stack overflow"
expect_fault large-frame "stack overflow"
expect_fault x87 "floating-point instruction"
expect_fault sse "SIMD or invalid instruction"

wait "$host"
read -r broker _ <"$dir/addresses"
java -XX:TieredStopAtLevel=1 -cp "$dir:$classes" Check "$broker" "$image" "$dir"
