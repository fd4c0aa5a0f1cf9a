"""Arguments of the wrong type, which only a program without type checking can pass."""

import subprocess
import textwrap

import pytest

from holders import installation
from proxy import Proxy
from servers import PATIENCE, environment


def run(command: list[str], default_url: str) -> str:
    result = subprocess.run(
        command, cwd=installation(), env=environment(default_url), capture_output=True, text=True, timeout=PATIENCE
    )
    assert result.returncode == 0, result.stderr
    return result.stdout.strip()


def run_javascript(statement: str, default_url: str, name: str) -> str:
    """Returns the output of the statement, or the message of its LockUsageError."""
    program = f"""
        import {{ runInNewContext }} from "node:vm";
        import {{ LockClient, LockUsageError }} from "redislocking";
        const name = {name!r};
        const work = () => console.log("acquired");
        try {{
            {statement};
        }} catch (error) {{
            if (!(error instanceof LockUsageError)) throw error;
            console.log(error.message);
        }}
    """
    return run(["node", "--input-type=module", "--eval", textwrap.dedent(program)], default_url)


@pytest.mark.parametrize(
    ("statement", "type_name"),
    [
        ("await new LockClient(new URL(process.env.REDISLOCK_SERVER)).withLock(name, work)", "URL"),
        ("await new LockClient(Promise.resolve({ timeoutMs: 1 })).withLock(name, work)", "Promise"),
        ("await new LockClient([]).withLock(name, work)", "Array"),
        ("await new LockClient().withLock(name, new Map([['permits', 2]]), work)", "Map"),
        ("await new LockClient().withLock(name, AbortSignal.abort(), work)", "AbortSignal"),
        ("await (await new LockClient().acquire(name, new Date())).release()", "Date"),
    ],
)
def test_typescript_rejects_a_built_in_object_as_options(
    proxy: Proxy, name: str, statement: str, type_name: str
) -> None:
    message = run_javascript(statement, proxy.url, name)

    assert message.startswith("The options must be an object with any of ")
    assert message.endswith(f"received an instance of {type_name}.")
    assert proxy.seen("POST") == []


@pytest.mark.parametrize(
    "options",
    [
        "{}",
        "Object.create(null)",
        "Object.create({ waitMs: 1000 })",
        "new (class Options {})()",
        "new (class Options { get waitMs() { return 1000; } })()",
        "runInNewContext('({ waitMs: 1000 })')",
        "await import('data:text/javascript,export const waitMs = 1000')",
        "new AbortController()",
    ],
)
def test_typescript_accepts_options_that_are_not_object_literals(proxy: Proxy, name: str, options: str) -> None:
    assert run_javascript(f"await new LockClient().withLock(name, {options}, work)", proxy.url, name) == "acquired"


def test_typescript_uses_a_url_object_in_the_url_option(proxy: Proxy, name: str) -> None:
    statement = f"await new LockClient({{ url: new URL({proxy.url!r}) }}).withLock(name, work)"

    assert run_javascript(statement, "", name) == "acquired"
