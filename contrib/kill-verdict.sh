# shellcheck shell=sh disable=SC2154
#
# Functions of contrib/kill that tell whether a majority is left, and whether a record is lost.

# A node may need this long to catch up.
catch_up_s=10

list_sql="SELECT group_concat(line, char(10)) FROM (SELECT 'project ' || name AS line FROM projects \
UNION ALL SELECT r.kind || ' ' || p.name || '/' || n.name || r.address FROM ( \
SELECT 'network' AS kind, id AS network_id, '' AS address FROM networks \
UNION ALL SELECT 'load balancer', network_id, '/' || listen_address FROM networks_load_balancers \
UNION ALL SELECT 'forward', network_id, '/' || listen_address FROM networks_forwards \
UNION ALL SELECT 'address', network_id, '/' || listen_address FROM networks_addresses) AS r \
JOIN networks AS n ON n.id = r.network_id JOIN projects AS p ON p.id = n.project_id)"

# list_records NODE linearizable|local FILE: writes a sorted line for each record. Fails if the node
# doesn't answer; FILE then stays as it is.
list_records() {
    listed=$(http "$1" 2 POST "/internal/sql?consistency=$2" \
        "{\"database\": \"global\", \"query\": \"$list_sql\"}" 2>/dev/null) || return 1
    printf '%s\n' "$listed" | sed 's/.*"rows":\[\["//; s/"\]\].*//; s/\\n/\n/g' | LC_ALL=C sort >"$3"
}

# Prints those lines of DIR/acknowledged that the file $1 lacks.
missing_in() {
    LC_ALL=C comm -23 "$dir/acknowledged" "$1"
}

# Prints a name that is the same for all nodes that can reach each other, or nothing if node $1 is
# down, stopped or cut off, or if its disk is frozen.
group_of() {
    pid=$(daemon_pid "$1")
    if [ -e "$dir/node$1/down" ] || { [ -n "$pid" ] && [ "$(process_state "$pid")" = T ]; } || is_frozen "$1"; then
        return
    fi
    if [ "$net" = namespaces ] && [ "$(id -u)" -eq 0 ] && [ "$n" -gt 1 ]; then
        bridge_of "$1"
    else
        echo all
    fi
}

voters() {
    if [ -s "$dir/voters" ]; then
        cat "$dir/voters"
    else
        all_nodes
    fi
}

# Prints the nodes that can reach a majority of the voters.
majority() {
    group=$(for k in $(voters); do group_of "$k"; done | sort | uniq -c |
        awk -v n="$(voters | wc -l)" '2 * $1 > n { print $2 }')
    for k in $(all_nodes); do
        if [ -n "$group" ] && [ "$(group_of "$k")" = "$group" ]; then
            echo "$k"
        fi
    done
}

# Notes the voters and the acknowledged records before a fault. A list of records stays until its verdict.
note_state() {
    if [ "$leader" != none ] && [ -n "$(majority)" ]; then
        members "$leader" | grep '"database"[],]' |
            sed -n 's/.*"server_name": *"node\([1-9]\)".*/\1/p' >"$dir/voters"
        [ -e "$dir/acknowledged" ] || list_records "$leader" linearizable "$dir/acknowledged" || true
    fi
}

has_caught_up() {
    list_records "$1" local "$dir/node$1/records" && [ -z "$(missing_in "$dir/node$1/records")" ]
}

# Says how many acknowledged records each node has. Waits for those of the nodes $@ that lag.
count_records() {
    n_acknowledged=$(wc -l <"$dir/acknowledged")
    for k in $(all_nodes); do
        rm -f "$dir/node$k/records"
        case " $* " in
        *" $k "*) wait_for "$catch_up_s" has_caught_up "$k" || true ;;
        *) has_caught_up "$k" || true ;;
        esac
        if [ -e "$dir/node$k/records" ]; then
            say "node$k has $((n_acknowledged - $(missing_in "$dir/node$k/records" | wc -l))) of $n_acknowledged acknowledged records"
        else
            say "node$k doesn't answer"
        fi
    done
}

# Compares the records that node $1 reads through the leader with those from before the fault. Fails
# if one is lost.
give_verdict() {
    if ! wait_for "$probe_s" list_records "$1" linearizable "$dir/records"; then
        say "node$1 doesn't list the records, so there is no verdict"
        return 1
    fi
    if [ ! -e "$dir/acknowledged" ]; then
        cp "$dir/records" "$dir/acknowledged"
        verdict="it is unknown whether a record is lost, because none were listed before the fault"
    else
        verdict="no acknowledged record is lost"
    fi
    lost=$(missing_in "$dir/records")
    # shellcheck disable=SC2046 # Numbers.
    count_records $(majority)
    rm "$dir/acknowledged"
    if [ -n "$lost" ]; then
        say "acknowledged records are lost: $(echo "$lost" | wc -l), such as $(echo "$lost" | head -n 1)"
        return 1
    fi
    say "$verdict"
}
