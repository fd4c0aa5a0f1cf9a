"""Arguments of the wrong type, which only a program without type checking can pass."""

import subprocess
import textwrap

import pytest

from holders import installation, python
from proxy import Proxy
from servers import API_KEY, PATIENCE, environment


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


def run_python(expression: str, default_url: str, name: str) -> str:
    """Acquires the lock that the expression returns. Returns "acquired", or the message of the LockUsageError."""
    program = f"""
        import os, urllib.parse, uuid
        from redislocking import LockClient, LockUsageError
        name, url = {name!r}, os.environ["REDISLOCK_SERVER"]
        class LazyUrl:
            def __getattr__(self, attribute):
                return getattr(url, attribute)
        try:
            with {expression}:
                print("acquired")
        except LockUsageError as error:
            print(error)
    """
    return run([python(), "-c", textwrap.dedent(program)], default_url)


@pytest.mark.parametrize(
    ("expression", "message"),
    [
        ("LockClient(urllib.parse.urlsplit(url)).lock(name)", "url must be a str; its type is SplitResult."),
        ("LockClient({'url': url}).lock(name)", "url must be a str; its type is dict."),
        (f"LockClient(api_key=b'{API_KEY}').lock(name)", "api_key must be a str; its type is bytes."),
        ("LockClient(ssl_context='ca.pem').lock(name)", "ssl_context must be an ssl.SSLContext; its type is str."),
        ("LockClient().lock(name, owner=uuid.uuid4())", "owner must be a str; its type is UUID."),
        ("LockClient().lock(name, mode=b'read')", "mode must be a str; its type is bytes."),
        ("LockClient().lock(name, permits=range(2))", "permits must be an int; its type is range."),
    ],
)
def test_python_rejects_an_argument_of_the_wrong_type(proxy: Proxy, name: str, expression: str, message: str) -> None:
    assert run_python(expression, proxy.url, name) == message
    assert proxy.seen("POST") == []


def test_python_accepts_a_lazy_string_as_the_url(proxy: Proxy, name: str) -> None:
    assert run_python("LockClient(LazyUrl()).lock(name)", proxy.url, name) == "acquired"
