# How a test in shell waits, fails and skips. Part of test.bash.
#
# Failures and skips are noted in files, so that they also count in a pipe or a subshell.
# shellcheck shell=bash disable=SC2154

wait_s=120

# fail REASON: the test goes on, and fails at its end.
fail() {
    echo "FAIL: $*" | tee -a "$work/failures" >&2
}

die() {
    fail "$*"
    exit 1
}

# leave_out REASON: this machine can't run a part. The test goes on, and ends with 77 if it passes.
leave_out() {
    echo "$*" >>"$work/left-out"
}

skip() {
    leave_out "$*"
    exit 77
}

# has_tool PROGRAM: true if it is installed. Otherwise the caller leaves a part out.
has_tool() {
    type -P "$1" >/dev/null && return
    leave_out "$1 isn't installed"
    return 1
}

need_tool() {
    has_tool "$1" || exit 77
}

# exits CODE COMMAND...: the output goes to $work/out.
exits() {
    local exit_code=0
    "${@:2}" >"$work/out" 2>&1 </dev/null || exit_code=$?
    ((exit_code == $1)) || die "${*:2} ends with $exit_code, not $1: $(<"$work/out")"
}

must() {
    exits 0 "$@"
}

# said PATTERN: $work/out has it.
said() {
    grep -q -- "$1" "$work/out" || fail "the output lacks \"$1\": $(<"$work/out")"
}

# eventually COMMAND...: repeats it until it succeeds. False after $wait_s seconds. The pauses grow,
# because most tries start a program.
eventually() {
    local wait_end=$((SECONDS + wait_s)) pause_ms=10 pause_s
    until "$@"; do
        ((SECONDS <= wait_end)) || return 1
        printf -v pause_s '0.%03d' "$pause_ms"
        sleep "$pause_s"
        pause_ms=$((pause_ms < 133 ? pause_ms * 3 / 2 : 200))
    done
}

# says PATTERN COMMAND...: true if its output matches. The output is left in $output.
says() {
    output=$("${@:2}" 2>&1)
    [[ -n $output ]] && grep -q -- "$1" <<<"$output"
}

# await PATTERN COMMAND...: repeats it until its output matches.
await() {
    eventually says "$@" ||
        die "${*:2} doesn't say \"$1\" within $wait_s s, but: $(tail -n 20 <<<"$output")"
}
