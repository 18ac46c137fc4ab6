#!/usr/bin/env bash
# Reads parts.txt for check.sh, which sources this file after parts.sh.

declare -A group_texts=(
    [default]='what ./check.sh runs without arguments'
    [ci]='what .ci/run adds to the tests'
    [ceilings]='the parts that have ceilings of flash or RAM'
    [all]='all parts but the long trials, the benchmarks, coverage, and the checks for a release'
    [push]='the jobs of the workflow for each push'
    [weekly]='the jobs of the weekly workflow'
    [codec-changes]='after a change in src/, tests/ or examples/'
    [edge-changes]='after a change in edge/'
    [sensor-changes]='after a change in sensor/'
    [c-changes]='after a change in edge-c/ or sensor-c/'
    [sim-changes]='after a change in sim/'
    [cli-changes]='after a change in cli/'
    [firmware-changes]='after a change in firmware/'
    [docs-changes]='after a change in docs/ or another page of the manual'
    [api-changes]='after a change of a public type or of a dependency'
)
# The parts of each group, and the row and the tools of each part.
declare -A groups=() rows=() tools=()

bad_table() { echo "tools/scripts/parts.txt: $1" >&2; exit 2; }

read_table() {
    local line part row minutes named changes needed group
    while read -r line; do
        [[ $line == [a-z]* && ${line//[^|]/} == '|||||' ]] || bad_table "this line needs a name and five more columns: $line"
        IFS='|' read -r part row minutes named changes needed <<<"$line"
        part=${part// /}
        [ -z "${group_texts[$part]-}" ] || bad_table "$part is already the name of a group"
        declare -F "part_$part" >/dev/null || bad_table "parts.sh has no function part_$part"
        [ -z "${rows[$part]-}" ] || bad_table "$part has two lines"
        [[ ${row// /} == [12] ]] || bad_table "the row of $part is neither 1 nor 2"
        [[ $minutes =~ ^\ *[0-9]*\ *$ ]] || bad_table "the minutes of $part are not a whole number"
        [[ $named =~ push|weekly ]] || bad_table "no workflow runs $part, which needs the group push or weekly"
        rows[$part]=${row// /}
        # shellcheck disable=SC2034 # check.sh reads it.
        tools[$part]=$needed
        for group in $changes; do named+=" ${group%-changes}-changes"; done
        for group in $named; do
            [ -n "${group_texts[$group]-}" ] || bad_table "$part is in the group $group, which table.sh lacks"
            groups[$group]+=" $part"
        done
    done < <(grep -vE '^\s*(#|$)' tools/scripts/parts.txt | tr -d '\r')
    for part in $(compgen -A function part_); do
        [ -n "${rows[${part#part_}]-}" ] || bad_table "the part ${part#part_} has no line"
    done
    part=$(grep -o '^part_[a-z0-9-]*' tools/scripts/parts.sh | sort | uniq -d)
    [ -z "$part" ] || bad_table "parts.sh defines $part twice"
}
read_table
