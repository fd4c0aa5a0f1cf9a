"""The installed packages, and the examples in their pages."""

import json
import re
import subprocess
from pathlib import Path

import pytest

from holders import installation, python
from proxy import Proxy
from servers import PATIENCE, ROOT, environment

TOOLS = ROOT / "src/typescript/node_modules"


def run(command: list[str], variables: dict[str, str] | None = None) -> str:
    ended = subprocess.run(
        command, cwd=installation(), env=variables, capture_output=True, text=True, timeout=2 * PATIENCE
    )
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout


def examples(page: str, language: str) -> list[str]:
    text = (ROOT / page).read_text().split("\n## Generated clients\n")[0]
    found = re.findall(rf"^```{language}\n(.*?)^```$", text, re.MULTILINE | re.DOTALL)
    assert found
    return found


def assert_holds_a_lock(command: list[str], proxy: Proxy) -> None:
    earlier = len(proxy.seen("DELETE"))

    assert re.search(r"token \d{16}", run(command, environment(proxy.url)))
    assert [request.status for request in proxy.seen("DELETE")[earlier:]] == [204]


@pytest.mark.parametrize("page", ["docs/clients.md", "src/python/README.md"])
def test_the_examples_in_python_run(page: str, proxy: Proxy) -> None:
    for example in examples(page, "python"):
        assert_holds_a_lock([python(), "-c", example], proxy)


@pytest.mark.parametrize("page", ["docs/clients.md", "src/typescript/README.md"])
def test_the_examples_in_typescript_compile_and_run(page: str, proxy: Proxy) -> None:
    source = installation() / f"example-{Path(page).stem}.ts"
    checks = ["--strict", "--skipLibCheck", "--module", "nodenext", "--target", "es2023", "--lib", "es2023"]
    for example in examples(page, "ts"):
        source.write_text(example)
        run([str(TOOLS / ".bin/tsc"), *checks, str(source)])
        assert_holds_a_lock(["node", str(source.with_suffix(".js"))], proxy)


def test_the_packages_have_the_version_of_the_product_and_no_dependencies() -> None:
    version = re.findall("<VersionPrefix>(.*)</VersionPrefix>", (ROOT / "Directory.Build.props").read_text())[0]
    package = json.loads((installation() / "node_modules/redislocking/package.json").read_text())
    wheel = "from importlib.metadata import *; print(version('redislocking'), requires('redislocking'))"

    assert (package["version"], package.get("dependencies")) == (version, None)
    assert run([python(), "-c", wheel]).split() == [version, "None"]
