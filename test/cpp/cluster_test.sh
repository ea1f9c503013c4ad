#!/bin/sh
# The members of examples/cluster.cpp listen on port 0, and find each other after a restart.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
for expected in '2 visits' '4 visits'; do
    out=$(${MESON_EXE_WRAPPER:-} "$1" "$dir/données")
    out=$(printf %s "$out" | tr -d '\r')
    if [ "$out" != "$expected" ]; then
        printf 'cluster printed "%s", and not "%s"\n' "$out" "$expected" >&2
        exit 1
    fi
done
