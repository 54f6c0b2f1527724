#!/bin/sh
# Links the engine as src/engine/link.sh does, but without the correction src/engine/fixes/NAME.c.
#
#   link-without.sh NAME OUTPUT WRAPPED CORRECTIONS.a ENGINE.a...
set -eu

name=$1
output=$2
wrapped=$3
corrections=$4
shift 4
trap 'rm -f "$output.rest.a" "$output.wrapped"' EXIT

object=$($AR t "$corrections" | grep -e "-$name\.o\$")
cp "$corrections" "$output.rest.a"
$AR d "$output.rest.a" "$object"
$NM --defined-only "$output.rest.a" 2>/dev/null | sed -n 's/.* T __wrap_//p' |
    grep -Fxf "$wrapped" >"$output.wrapped"
sh "$(dirname "$0")/../../src/engine/link.sh" "$output" "$output.wrapped" "" "$output.rest.a" "$@"
