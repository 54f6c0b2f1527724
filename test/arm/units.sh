# shellcheck shell=sh
# The case arm-units of guest.sh: each test in the file /tests must pass, and skip nothing.

ip link set lo up
mkdir /dev/pts /dev/shm
mount -t devpts devpts /dev/pts
ln -s /proc/self/fd /dev/fd
ln -s fd/0 /dev/stdin
# Some tests have the path of their data compiled in.
mkdir -p "$(dirname "$(cat /build-path)")"
[ -e "$(cat /build-path)" ] || ln -s /build "$(cat /build-path)"
cd /build || exit
failed=
while read -r test; do
    if timeout 900 "./$test" </dev/null >/run/output 2>&1 &&
        ! grep -q '^\[  SKIPPED \]' /run/output; then
        say "$test: $(grep -c '^\[       OK \]' /run/output) cases have passed"
    else
        grep -v -e '^\[ RUN  ' -e '^\[  *OK \]' -e '"level":"info"' /run/output | tail -n 40
        say "$test has FAILED"
        failed="$failed $test"
    fi
done </tests
[ -z "$failed" ] || fail "these tests have failed:$failed"
