#!/bin/bash
# contrib/haproxy keeps the real HAProxy in step with the real daemon, in a network namespace.
set -u
PATH=$PATH:/usr/sbin:/sbin
if [[ ${1:-} != inside ]]; then
    command -v haproxy >/dev/null || { echo "haproxy isn't installed"; exit 77; }
    for flags in -n -rn; do
        unshare "$flags" true 2>/dev/null && exec unshare "$flags" "$0" inside
    done
    echo "this user can't create a network namespace"
    exit 77
fi
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"
export LBSTATE_SOCKET=$work/node.sock

# send METHOD PATH [BODY]
send() {
    "$LBCTL" query -X "$1" "/2.0/$2" ${3:+-d "$3"} >/dev/null || die "$1 $2 was refused"
}

fetch() {
    curl -sS --noproxy '*' --max-time 5 "http://$1/"
}

# pages N HOST: how often each page comes in N requests.
pages() {
    for ((n = 0; n < $1; n++)); do
        fetch "$2"
    done | sort | uniq -c | xargs
}

# web STATE STATE: sets the states of both backends. The names and descriptions are hostile.
web() {
    send PUT networks/ovn0/load-balancers/198.51.100.10 '{
        "description": "x\nglobal\n  HOSTILE",
        "backends": [
            {"name": "a#HOSTILE", "target_address": "10.0.0.11", "target_port": "8080", "state": "'"$1"'", "weight": 1000},
            {"name": "b", "target_address": "10.0.0.12", "target_port": "8080", "state": "'"$2"'", "weight": 500},
            {"name": "same", "target_address": "10.0.0.11"},
            {"name": "paired", "target_address": "10.0.0.12", "target_port": "8082,8080-8081"}],
        "ports": [
            {"protocol": "tcp", "listen_port": "80,90-91", "target_backend": ["a#HOSTILE", "b"], "description": "HOSTILE"},
            {"protocol": "tcp", "listen_port": "8081-8082", "target_backend": ["same"]},
            {"protocol": "tcp", "listen_port": "70-71,75", "target_backend": ["paired"]},
            {"protocol": "udp", "listen_port": "53", "target_backend": ["b"]}]}'
}

ip link set lo up || die "the namespace has no loopback interface"
for address in 198.51.100.10 10.0.0.11 10.0.0.12 2001:db8:5::10 fd42::11; do
    ip address add "$address" dev lo || die "can't add $address"
done

# The backends' page tells which address and port it was fetched from.
cat >"$work/base.cfg" <<'END'
global
    maxconn 100
    nbthread 1
defaults
    timeout connect 5s
    timeout client 5s
    timeout server 5s
frontend pages
    mode http
    bind 10.0.0.11:8080-8082,10.0.0.12:8080-8082,ipv6@fd42::11:8080
    http-request return status 200 content-type text/plain lf-string "%[dst]:%[dst_port]\n"
END
: >"$work/lbstate.cfg"
haproxy -W -db -f "$work/base.cfg" -f "$work/lbstate.cfg" -S "$work/master" >"$work/haproxy.log" 2>&1 &
haproxy=$!
serve node
await '^10.0.0.11:8080$' fetch 10.0.0.11:8080

send POST networks '{"name": "up", "type": "physical", "config": {"parent": "eth0",
    "ipv4.gateway": "192.0.2.1/24", "ipv4.ovn.ranges": "192.0.2.100-192.0.2.200",
    "ipv4.routes": "198.51.100.0/24", "ipv6.gateway": "2001:db8:1::1/64", "ipv6.routes": "2001:db8:5::/64"}}'
send POST networks '{"name": "ovn0", "type": "ovn", "config": {"network": "up",
    "ipv4.address": "10.0.0.1/24", "ipv4.nat": "true", "ipv6.address": "fd42::1/64", "ipv6.nat": "true"}}'
send POST networks/ovn0/load-balancers '{"listen_address": "198.51.100.10"}'
web active off

# HAProxy ignores the signal during a reload, so the command waits until there is a new worker.
cat >"$work/reload" <<'END'
#!/bin/sh
workers() { grep -c 'New worker' "$2"; }
before=$(workers "$@")
for _ in $(seq 1200); do
    kill -USR2 "$1" || exit 1
    sleep 0.1
    [ "$(workers "$@")" = "$before" ] || exit 0
done
exit 1
END
contrib/haproxy/lbstate-haproxy "$work/lbstate.cfg" sh "$work/reload" "$haproxy" "$work/haproxy.log" \
    2>"$work/example.log" &

await '^4 10.0.0.11:8080$' pages 4 198.51.100.10
for case in 91=10.0.0.11:8080 8081=10.0.0.11:8081 8082=10.0.0.11:8082 \
    70=10.0.0.12:8082 71=10.0.0.12:8080 75=10.0.0.12:8081; do
    await "^${case#*=}\$" fetch "198.51.100.10:${case%=*}"
done
! grep -E 'HOSTILE|:53' "$work/lbstate.cfg" || fail "a user's text or a UDP port is in the file"

web drain active
await '^4 10.0.0.12:8080$' pages 4 198.51.100.10
web active active
await '^4 10.0.0.11:8080 2 10.0.0.12:8080$' pages 6 198.51.100.10

send POST networks/ovn0/load-balancers '{"listen_address": "2001:db8:5::10",
    "backends": [{"name": "b", "target_address": "fd42::11", "target_port": "8080"}],
    "ports": [{"protocol": "tcp", "listen_port": "80", "target_backend": ["b"]}]}'
await '^fd42::11:8080$' fetch '[2001:db8:5::10]'
send DELETE networks/ovn0/load-balancers/198.51.100.10
await '(7)' fetch 198.51.100.10
await '^fd42::11:8080$' fetch '[2001:db8:5::10]'
