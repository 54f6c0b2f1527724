#!/bin/bash
# contrib/package deletes its folder, but never one with other files. A removal of the package lbctl
# stops the registrations, and an upgrade doesn't.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

mkdir "$work/packages"
echo precious >"$work/packages/file"
exits 1 "$top/contrib/package" "$work/packages"
said 'has other files: name a new folder'
[[ $(<"$work/packages/file") == precious ]] || fail "a file of somebody else is gone"

mkdir "$work/bin"
for program in systemctl deb-systemd-invoke; do
    printf '#!/bin/sh\necho "$*"\n' >"$work/bin/$program"
    chmod +x "$work/bin/$program"
done

# orders EXPECTED ARGUMENT: what the script on standard input tells systemd. It has only the stand-ins.
orders() {
    local script
    script=$(sed "s,/run/systemd/system,$work,; s, >/dev/null,,")
    exits 0 env PATH="$work/bin" /bin/sh -c "$script" script "$2"
    [[ $(<"$work/out") == "$1" ]] || fail "with $2, not \"$1\" but: $(<"$work/out")"
}

stop='stop lbctl-register@*.service'
orders "$stop" remove <"$top/contrib/debian/lbctl.prerm"
orders '' upgrade <"$top/contrib/debian/lbctl.prerm"
orders daemon-reload remove <"$top/contrib/debian/lbctl.postrm"
sed '1,/^%preun -n lbctl$/d; /^%/,$d' "$top/contrib/rpm/lbstate.spec" >"$work/preun"
orders "$stop" 0 <"$work/preun"
orders '' 1 <"$work/preun"
