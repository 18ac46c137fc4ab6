#!/usr/bin/env bash
# The groups of check.sh, which sources this file. A group has the parts that check one folder, and the main ones of the
# code that builds on it. `all` has most of the others.

group codec-changes 'after a change in src/, tests/ or examples/' \
    tests verify thorough style docs api broker wide drift oracle sim site fuzz \
    bare-metal size sensor opt-levels defmt features small tests-32 big-endian budgets kernel c gateway-image gateway-firmware

group edge-changes 'after a change in edge/' \
    tests thorough style docs api broker wide other-brokers rebalances tls torture fuzz \
    size device no-std hosts wycheproof mbedtls c boards gateway-image gateway-firmware

group sensor-changes 'after a change in sensor/' \
    tests thorough style docs api broker sensor other-brokers fuzz sensor-all \
    opt-levels c sensor-firmware boards

group c-changes 'after a change in edge-c/ or sensor-c/' \
    tests style api \
    c sensor-firmware

group sim-changes 'after a change in sim/' \
    tests thorough style docs api broker wide sensor sim fuzz

group cli-changes 'after a change in cli/' \
    tests thorough style docs site \
    hosts

group firmware-changes 'after a change in firmware/' \
    style \
    device gateway-image gateway-firmware kernel mbedtls sensor-firmware boards

group docs-changes 'after a change in docs/ or another page of the manual' \
    tests docs links

group api-changes 'after a change of a public type or of a dependency' \
    tests style docs api package semver oldest \
    boards gateway-image

# shellcheck disable=SC2154 # check.sh defines the rows.
group all 'all parts but the long trials, the benchmarks, and the checks for a release' \
    "${first[@]}" "${second[@]}"
