"""Names behind an nginx with a base path. Each case runs against every client."""

import contextlib
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from conftest import Hold
from holders import Outcome
from nginx import Nginx
from proxy import Proxy
from servers import PATIENCE, Service, built, environment


@pytest.fixture
def nginx(proxy: Proxy, tmp_path: Path) -> Iterator[Nginx]:
    """Removes the base path. It also decodes the rest of the path, merges slashes and resolves dots."""
    location = f"location /locks/ {{ proxy_pass {proxy.url}/; proxy_buffering off; }}"
    with contextlib.closing(Nginx(tmp_path, location, base_path="/locks")) as started:
        started.start()
        yield started


def test_a_name_survives(hold: Hold, nginx: Nginx, service: Service, name: str) -> None:
    for odd in [f"https://example.com/{name}?a=%41#b", f"/a/../{name}/./caf\u00e9 \\/."]:
        holder = hold(name=odd, url=nginx.url)
        holder.token()

        assert service.find(odd)["name"] == odd
        assert holder.finish() == Outcome.DONE


def test_a_held_lock_is_not_granted_again(hold: Hold, nginx: Nginx, service: Service, name: str) -> None:
    service.take(f"https://example.com/{name}")

    assert hold(name=f"https://example.com/{name}", url=nginx.url).refusal() == Outcome.CONFLICT


def test_a_name_that_leaves_the_route_is_a_mistake_and_no_outage(hold: Hold, nginx: Nginx, name: str) -> None:
    assert hold(name=f"../{name}", url=nginx.url).refusal() == Outcome.MISTAKE


@pytest.mark.parametrize("is_held", [False, True], ids=["the other lock is free", "the other lock is held"])
def test_a_changed_name_is_rejected_if_a_proxy_removes_the_name_header(
    hold: Hold, nginx: Nginx, proxy: Proxy, service: Service, name: str, is_held: bool
) -> None:
    proxy.removes_name_header = True
    if is_held:
        service.take(name)

    holder = hold(name=f"a/../{name}", url=nginx.url)

    assert holder.refusal() == Outcome.MISTAKE
    assert "a proxy changes the path" in holder.errors
    assert bool(service.find(name)) == is_held


@pytest.mark.parametrize("removes_header", [False, True], ids=["with the name header", "without it"])
def test_the_tool_breaks_no_other_lock(
    nginx: Nginx, proxy: Proxy, service: Service, name: str, removes_header: bool
) -> None:
    proxy.removes_name_header = removes_header
    service.take(name)
    service.take(f"a/../{name}")
    command = [*built("RedisLocking.Cli", "redislock.dll"), "break", f"a/../{name}", "--yes", "--timeout=20s"]

    ended = subprocess.run(command, env=environment(nginx.url), capture_output=True, timeout=PATIENCE)

    assert Outcome(ended.returncode) == (Outcome.MISTAKE if removes_header else Outcome.DONE), ended.stderr
    assert service.find(name)
    assert bool(service.find(f"a/../{name}")) == removes_header
