"""The installed packages, and the examples in their pages."""

import json
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from holders import installation, python
from proxy import Proxy
from servers import PATIENCE, ROOT, environment

TOOLS = ROOT / "src/typescript/node_modules"
TSC = [str(TOOLS / ".bin/tsc"), "--ignoreConfig", "--types", "node"]
HOLD = 'void new LockClient().withLock(`lock-${process.pid}`, (lease) => console.log("token", lease.token));'


def run(command: list[str], variables: dict[str, str] | None = None) -> str:
    ended = subprocess.run(
        command, cwd=installation(), env=variables, capture_output=True, text=True, timeout=5 * PATIENCE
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


@pytest.mark.parametrize("page", ["docs/service/clients.md", "src/python/README.md"])
def test_the_examples_in_python_run(page: str, proxy: Proxy) -> None:
    for example in examples(page, "python"):
        assert_holds_a_lock([python(), "-c", example], proxy)


@pytest.mark.parametrize("page", ["docs/service/clients.md", "src/typescript/README.md"])
def test_the_examples_in_typescript_compile_and_run(page: str, proxy: Proxy) -> None:
    checks = ["--strict", "--skipLibCheck", "--module", "nodenext", "--target", "es2025", "--lib", "es2025"]
    sources: list[Path] = []
    for example in examples(page, "ts"):
        sources.append(installation() / f"example-{Path(page).stem}-{len(sources)}.ts")
        sources[-1].write_text(example)

    run([*TSC, *checks, *map(str, sources)])

    for source in sources:
        assert_holds_a_lock(["node", str(source.with_suffix(".js"))], proxy)


def test_the_packages_have_the_version_of_the_product_and_no_dependencies() -> None:
    version = re.findall("<VersionPrefix>(.*)</VersionPrefix>", (ROOT / "Directory.Build.props").read_text())[0]
    package = json.loads((installation() / "node_modules/redislocking/package.json").read_text())
    wheel = "from importlib.metadata import *; print(version('redislocking'), requires('redislocking'))"

    assert (package["version"], package.get("dependencies")) == (version, None)
    assert run([python(), "-c", wheel]).split() == [version, "None"]


@pytest.mark.parametrize("page", ["docs/service/clients.md", "src/typescript/README.md"])
def test_the_documented_command_installs_the_typescript_package(page: str, proxy: Proxy, tmp_path: Path) -> None:
    [command] = re.findall("^npm install .*", examples(page, "sh")[0], re.MULTILINE)
    folder, application = tmp_path / "src/typescript", tmp_path / "application"
    shutil.copytree(ROOT / "src/typescript", folder, ignore=shutil.ignore_patterns("node_modules", "dist"))
    application.mkdir()
    (application / "package.json").write_text("{}")
    (application / "main.mjs").write_text(f'import {{ LockClient }} from "redislocking";\n{HOLD}')

    # npm 12 blocks install scripts by default, and --ignore-scripts has that effect in earlier versions.
    install = command.replace("CLONE", "..") + " --ignore-scripts"
    settings = ["npm_config_prefer_offline=true", "npm_config_omit=dev"]
    run(["env", "--chdir", str(application), *settings, "sh", "-c", install])

    assert_holds_a_lock(["node", str(application / "main.mjs")], proxy)


def test_commonjs_can_require_the_typescript_package(proxy: Proxy) -> None:
    source = installation() / "required.cts"
    source.write_text(f'import {{ LockClient }} from "redislocking";\n{HOLD}')
    run([*TSC, "--strict", "--module", "node16", "--lib", "es2025", str(source)])

    # The option selects the CommonJS build, which is for loaders that can't require an ES module.
    assert_holds_a_lock(["node", "--no-experimental-require-module", str(source.with_suffix(".cjs"))], proxy)
    same = 'import("redislocking").then((it) => console.log(it.LockError === require("redislocking").LockError))'
    assert run(["node", "--input-type=commonjs", "--eval", same]) == "true\n"
