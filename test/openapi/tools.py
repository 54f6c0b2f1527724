"""Redocly's linter accepts the OpenAPI document, and a generated client compiles and works.

The tools come from npm, so `make check` doesn't run this test, but `make check-openapi` does.
"""
import os
import pathlib
import shutil
import subprocess

import pytest

from cluster import CURRENT, running_cluster, step

HERE = pathlib.Path(__file__).resolve().parent
WORK = pathlib.Path("test/openapi/work").resolve()


def run(*command):
    step(" ".join(command))
    offline = {"REDOCLY_TELEMETRY": "off", "REDOCLY_SUPPRESS_UPDATE_NOTICE": "true",
               "npm_config_update_notifier": "false"}
    subprocess.run(command, cwd=WORK, env={**os.environ, **offline}, check=True, timeout=600)


def node_version():
    text = subprocess.check_output(["node", "--version"], text=True)
    return int(text.removeprefix("v").split(".")[0])


def test_the_document_passes_the_linter_and_gives_a_client():
    if not shutil.which("npm") or node_version() < 26:
        pytest.skip("this test needs Node.js 26 or later, and npm")
    WORK.mkdir(parents=True, exist_ok=True)
    for name in "package.json", "package-lock.json", "client.ts":
        shutil.copyfile(HERE / name, WORK / name)
    shutil.copyfile("src/api/openapi.json", WORK / "openapi.json")
    run("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund")
    run("node_modules/.bin/redocly", "lint", "--extends", "recommended-strict", "openapi.json")
    run("node_modules/.bin/openapi-typescript", "openapi.json", "--output", "lbstate.d.ts")
    # openapi-typescript needs TypeScript 5 for itself. Users compile its output with the newest.
    run("node_modules/typescript-newest/bin/tsc", "--noEmit", "--strict", "--module", "nodenext",
        "--types", "node", "client.ts")
    with running_cluster(CURRENT) as cluster:
        run("node", "client.ts", cluster.members[0].socket)
