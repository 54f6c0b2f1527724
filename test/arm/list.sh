#!/bin/sh
# Prints the real records of test/data/real, with the lbctl $1. Both machines run it.
set -eu

for network in default/ovn0 default/ovn1 mail/ovnmail web/ovnweb; do
    "$1" lb list "${network#*/}" --project "${network%/*}" --format json
done
"$1" network get ovn0 user.filler
