#!/bin/sh
# Fails unless LIST has exactly those private names of the engine that the corrections use.
#
#   names.sh LIST CORRECTIONS.a ENGINE.a...
#
# The corrections use a name if they refer to it or replace it. If the engine has libNAME.a, names
# that begin with NAME and one underscore are public; all others are private. NM is taken from the
# environment.
set -eu

list=$1
corrections=$2
shift 2
libraries=$(basename --multiple --suffix=.a "$@" | sed 's/^lib//' | paste -s -d '|')

{
    $NM -g --defined-only "$@" 2>/dev/null | awk 'NF == 3 { print "defined", $3 }'
    $NM -g "$corrections" 2>/dev/null |
        awk 'NF > 1 && (sub(/^__(real|wrap)_/, "", $NF) || NF == 2) { print "used", $NF }'
    sed 's/^/listed /' "$list"
} | awk -v list="$list" -v public="^($libraries)_[^_]" '
    $1 == "defined" && $2 !~ public { private[$2] = 1 }
    $1 == "used" && $2 in private { used[$2] = 1 }
    $1 == "listed" { listed[$2] = 1 }
    END {
        for (name in used) if (!(name in listed)) {
            print "Error: src/engine uses " name ", a private name of the engine that " list \
                " lacks. That list may only shrink, so do without the name."
            failed = 1
        }
        for (name in listed) if (!(name in used)) {
            print "Error: src/engine no longer uses the private name " name ". Remove it from " list "."
            failed = 1
        }
        exit failed
    }' >&2
