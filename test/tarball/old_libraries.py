"""The tarball's programs pass other tests with the library versions of RHEL 9 and Ubuntu 22.04.

Those come from conda-forge. It has no libnftables, so the netfilter libraries are the machine's.
Run this in a build folder without a sanitizer, with the folder of contrib/package in
$LBSTATE_PACKAGES. Only the programs get the old libraries: patchelf writes their paths into copies.
"""
import functools
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

import pytest

TOP = pathlib.Path(__file__).resolve().parents[2]

# The first libcurl that conda-forge has built with OpenSSL 3 is 7.79. It stands in for 7.76 where a
# test uses HTTPS: both lack CURLOPT_PREREQFUNCTION.
BASE = "sysroot_linux-64=2.34 openssl=3.0.0 libsystemd0=249 sqlite=3.34 libcurl=7.79"
CURLS = {"7.71": "libcurl=7.71", "7.76": "libcurl=7.76", "7.79": BASE,
         "7.81": "libcurl=7.81 openssl=3.0.0"}


def attempt(*command, **options):
    return subprocess.run(command, text=True, capture_output=True, timeout=900, **options)


def run(*command, **options):
    result = attempt(*command, **options)
    assert result.returncode == 0, result
    return result.stdout


class Systems:
    def __init__(self, work):
        self.work = work
        self.tarball = work / "tarball"
        self.tarball.mkdir()
        file, = pathlib.Path(os.environ["LBSTATE_PACKAGES"]).glob("lbstate-*-linux-*.tar.xz")
        run("tar", "-C", self.tarball, "--strip-components=1", "-xf", file)

    @functools.cache
    def install(self, packages):
        prefix = self.work / re.sub(r"\W", "-", packages)
        run("micromamba", "create", "--yes", "--prefix", prefix, "--override-channels",
            "--channel", "conda-forge", *packages.split())
        return prefix

    def copy_program(self, program, copy, curl):
        loader, = self.install(BASE).glob("*/sysroot/lib64/ld-linux-*")
        folders = [loader.parent, self.install(CURLS[curl]) / "lib", self.install(BASE) / "lib",
                   self.tarball / "lbstate/lib/lbstate"]
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(program, copy)
        run("patchelf", "--set-interpreter", loader, copy)
        # Unlike RUNPATH, RPATH also holds for the libraries of libraries.
        run("patchelf", "--force-rpath", "--set-rpath", ":".join(map(str, folders)), copy)

    @functools.cache
    def with_curl(self, curl):
        """Returns a folder that other tests can take for a build folder."""
        folder = self.work / f"curl-{curl}"
        for program in self.tarball.glob("*/*bin/*"):
            self.copy_program(program, folder / program.name, curl)
        for tool in "test/library/requests", "test/library/follow":
            self.copy_program(tool, folder / tool, curl)
        return folder


@pytest.fixture(scope="module")
def systems():
    assert shutil.which("micromamba"), "this test needs micromamba, for which Debian has no package"
    with tempfile.TemporaryDirectory(dir="/var/tmp") as work:
        os.chmod(work, 0o755)  # Some tests run the programs as other users.
        yield Systems(pathlib.Path(work))


@pytest.mark.parametrize("name", ["lbctl", "lbstated", "lbtrafficd"])
def test_the_programs_load_the_old_libraries_silently(systems, name):
    program = systems.with_curl("7.76") / name
    loaded = dict(re.findall(r"(\S+)\.so\S* => (\S+)",
                             run(program, env={"LD_TRACE_LOADED_OBJECTS": "1"})))
    assert "libc" in loaded and "libsqlite3" not in loaded
    assert {each for each, path in loaded.items() if not path.startswith(str(systems.work))} <= {
        "libnftables", "libnftnl", "libxtables", "libgmp", "libmnl", "libnetfilter_conntrack",
        "libnfnetlink", "libjansson"}
    result = attempt(program, "--version")
    assert (result.returncode, result.stderr) == (0, "")
    assert " T " not in run("nm", "--dynamic", program), "a library could call a linked-in function"


@pytest.mark.parametrize("curl, test", [
    ("7.76", "traffic/basics.py"),
    ("7.76", "traffic/status.py"),
    ("7.76", "traffic/checks.py"),
    ("7.76", "integration/exact_restore.py"),
    ("7.76", "integration/import_recorded.py"),
    ("7.79", "integration/https.py"),
    ("7.79", "integration/remotes.py"),
    ("7.79", "library/failover.py"),
    ("7.79", "library/half_dead.py"),
    ("7.81", "library/failover.py"),
    ("7.81", "traffic/basics.py"),
])
def test_work(systems, curl, test):
    subprocess.run([sys.executable, "-m", "pytest", TOP / "test" / test],
                   cwd=systems.with_curl(curl), check=True)


def test_an_older_libcurl_is_refused(systems, tmp_path):
    folder = systems.with_curl("7.71")
    for command in [folder / "lbctl", "status"], [folder / "lbtrafficd"]:
        result = attempt("unshare", "--net", *command, "--socket", tmp_path / "socket")
        assert result.returncode != 0 and "libcurl 7.71.1 is too old" in result.stderr, result


def test_a_libcurl_with_another_openssl_is_refused_for_remotes(systems, tmp_path):
    result = attempt("unshare", "--net", systems.with_curl("7.76") / "lbctl", "remote", "add", "r",
                     "127.0.0.1", "--fingerprint", "0" * 64,
                     env={**os.environ, "LBSTATE_CONF": tmp_path})
    assert "uses OpenSSL 3, but this one uses OpenSSL/1.1.1" in result.stderr, result


def test_a_build_from_source_refuses_an_old_sqlite(systems, tmp_path):
    result = attempt("./lbstated", "--state-dir", tmp_path / "state", "--socket", tmp_path / "s",
                     env={"LD_PRELOAD": systems.install(BASE) / "lib/libsqlite3.so.0"})
    assert result.returncode == 1 and "libsqlite3 3.34.0 is too old" in result.stderr, result
    assert not list(tmp_path.iterdir())


def test_an_old_libnftables_is_refused(systems, tmp_path):
    run("cc", "-shared", "-fPIC", "-o", tmp_path / "old.so", TOP / "test/tarball/old_nftables.c")
    program = systems.tarball / "lbstate-traffic/sbin/lbtrafficd"
    for options in ["--check"], ["--socket", tmp_path / "socket"]:
        result = attempt("unshare", "--net", "env", f"LD_PRELOAD={tmp_path}/old.so", program,
                         *options)
        assert result.returncode == 1, result
        assert "libnftables is too old" in result.stdout + result.stderr, result


def test_the_build_notices_newer_needs(tmp_path):
    (tmp_path / "new.c").write_text("""
        #include <curl/curl.h>
        #include <stdlib.h>
        #include <uv.h>
        int main(void)
        {
            curl_easy_setopt(NULL, CURLOPT_PROTOCOLS_STR, "");
            return arc4random() + uv_version();
        }""")
    run("cc", "new.c", "-lcurl", "-luv", cwd=tmp_path)
    result = attempt(TOP / "contrib/tarball/check-needs", tmp_path / "a.out", tmp_path)
    assert result.returncode == 1
    assert set(re.findall(r" needs (\S+),", result.stderr)) == {
        "GLIBC_2.36", "CURL_OPENSSL_4", "CURLOPT_PROTOCOLS_STR", "libuv.so.1", "uv_version"}
