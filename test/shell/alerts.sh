#!/bin/bash
# The alert rules as Prometheus reads them. Each has a test, and uses only documented metrics.
set -eu
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"
rules=$top/contrib/prometheus/alerts.yml
tests=$top/test/shell/alerts.yml

metrics=$(grep -oE '\b(lbstate|lbtraffic)_[a-z_]+' "$rules" | sort -u)
[[ -n $metrics ]] || fail "the rules have no metric"
for metric in $metrics; do
    types='gauge|counter'
    [[ $metric != *_bucket ]] || types=histogram
    grep -qE "^\| \`${metric%_bucket}\` \| ($types) " "$top/doc/reference/metrics.md" ||
        fail "doc/reference/metrics.md doesn't list $metric"
done
while read -r alert; do
    grep -qF "alertname=\"$alert\"" "$tests" || fail "$alert has no test"
done < <(sed -n 's/^ *- alert: //p' "$rules")

need_tool promtool
cp "$rules" "$work/rules.yml"
cp "$tests" "$work/tests.yml"
promtool check rules --lint-fatal "$work/rules.yml"
promtool test rules "$work/tests.yml"
