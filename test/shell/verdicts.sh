#!/bin/bash
# How a test that includes test/lib/test.bash ends under test/limit: its exit code, and its last line.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

# ends CODE PATTERN COMMANDS
ends() {
    exits "$1" "$top/test/limit" "$wait_s" address bash -uc ". \"\$0\"; $3" "$top/test/lib/test.bash"
    sed -i '/^$/d; /^test\/limit: /d' "$work/out"
    # shellcheck disable=SC2053 # It is a pattern.
    [[ $(tail -n 1 "$work/out") == $2 ]] || fail "$3 doesn't end with \"$2\": $(<"$work/out")"
}

# A build whose lbstated writes a report at its first start, as a sanitizer does, and ends with 1.
mkdir "$work/reporting"
ln -s "$LBCTL" "$work/reporting"
cat >"$work/reporting/lbstated" <<END
#!/bin/sh
report=\${ASAN_OPTIONS#log_path=}
report=\${report%%:*}.7
[ ! -e "\$report" ] || exec "$LBSTATED" "\$@"
echo '==7==ERROR: AddressSanitizer: heap-use-after-free' >"\$report"
exit 1
END
chmod +x "$work/reporting/lbstated"

ends 0 '' 'serve a'
ends 1 'FAIL: in a pipe' 'fail in a pipe | cat; true'
ends 1 'FAIL: the script has ended with 3' 'exit 3'
ends 1 "FAIL: echo b doesn't say*" 'wait_s=0; await a echo b'
ends 77 "absent-tool isn't installed" 'has_tool absent-tool; echo the rest has passed'
ends 1 'FAIL: the rest' 'leave_out a part; fail the rest'
ends 1 'FAIL: a ends with 2, not 0*' 'daemon_exits 0 a --nonsense'
ends 1 'FAIL: a has crashed with SIGABRT' "ulimit -c 0; spawn a sh -c 'kill -ABRT \$\$'; await_exit 134 a"
ends 1 'FAIL: a sanitizer has reported*' "LBSTATED=$work/reporting/lbstated; daemon_exits 1 a"
ends 1 'FAIL: a sanitizer has reported*' "LBSTATE_BUILD=$work/reporting; cluster start -n 1 --loopback"
