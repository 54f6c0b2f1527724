#!/bin/sh
# Writes a C file with the .nft files, as rule_text.h declares it: embed_rules.sh FOLDER FILE... > FILE.c
#
# FOLDER is src/traffic, and each FILE is relative to it.
set -eu
cd "$1"
shift
LC_ALL=C
export LC_ALL

numbers=$(sed 's/#.*//' "$@" | grep -oE '[$]([A-Z][A-Z0-9_]*|[{][^}]*[A-Z][^}]*[}])' | tr -d '{$}' | sort -u)
macros=$(echo "$numbers" | grep -oE '[A-Z][A-Z0-9_]+' | paste -s -d '|' -)

echo '/* Made by embed_rules.sh from the .nft files: do not edit. */'
grep -lE "^#define ($macros) " ./*/*.h ./*/*/*.h | sed 's|^\./\(.*\)|#include "traffic/\1"|'
echo '#include "traffic/dataplane/netlink/rule_text.h"'
echo 'const struct rule_number rule_numbers[] = {'
echo "$numbers" | sed 's/.*/    {"&", &},/'
echo '    {NULL, 0}};'
echo 'const struct rule_line rule_lines[] = {'
awk '
function quote(text) { gsub(/"/, "\\\\&", text); return "\"" text "\"" }
function put(depth, kind, name, text, ipv6_text) {
    printf "    {%d, RULE_%s, %s, %s, %s},\n", depth, kind, quote(name), quote(text), ipv6_text
}
FNR == 1 { put(0, "DEFINE", "\"" FILENAME "\"", "", "NULL") }
{
    sub(/ *#.*/, "")
    while (sub(/ *\\$/, " ") && (getline more) > 0) { sub(/^ */, "", more); $0 = $0 more }
    if (NF == 0) next
    depth = match($0, /[^ ]/) + ($1 == "}")
    sub(/^ */, "")
    if (/^define [a-z_0-9]+:$/) put(depth, "DEFINE", substr($2, 1, length($2) - 1), "", "NULL")
    else if (/^define [a-z_0-9]+ = /) {
        n = split(substr($0, index($0, "=") + 2), texts, / *[|][|] */)
        put(depth, "DEFINE", $2, texts[1], n == 1 ? "NULL" : quote(texts[2]))
    } else if (/^include [^ ]+$/) put(depth, "INCLUDE", "", $2, "NULL")
    else if (/^for each family:$/) put(depth, "IF", "", "$ip", "NULL")
    else if (/^if not [^ ]+:$/) put(depth, "IF_NOT", "", substr($3, 1, length($3) - 1), "NULL")
    else if (/^if [^ ]+:$/) put(depth, "IF", "", substr($2, 1, length($2) - 1), "NULL")
    else if (/^for .+ in .+:$/) {
        n = index($0, " in ")
        put(depth, "FOR", substr($0, 5, n - 5), substr($0, n + 4, length($0) - n - 4), "NULL")
    } else if (/^(define|include|if|for) /) printf "#error %s:%d: wrong directive\n", FILENAME, FNR
    else put(depth, "TEXT", "", $0, "NULL")
}
END { put(0, "INCLUDE", "", "\"dataplane/ruleset/tables.nft\"", "NULL") }' "$@"
echo '    {.depth = -1}};'
