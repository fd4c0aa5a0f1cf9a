"""A Python process forks, ends, or can start no thread. The other clients meet none of this."""

import subprocess
import textwrap

import pytest

from holders import installation, python
from servers import PATIENCE, Service, environment


def run(service: Service, name: str, program: str) -> subprocess.CompletedProcess[str]:
    start = f"import os, sys, time, redislocking\nclient, name = redislocking.LockClient(), {name!r}\n"
    command = [python(), "-W", "ignore::DeprecationWarning", "-c", start + textwrap.dedent(program)]
    return subprocess.run(
        command, cwd=installation(), env=environment(service.url), capture_output=True, text=True, timeout=PATIENCE
    )


def test_a_fork_leaves_the_lock_to_its_parent_and_takes_its_own(service: Service, name: str) -> None:
    program = """
        with client.lock(name, wait=10) as lease:
            if os.fork() == 0:
                with client.lock(name + "-child", wait=10):
                    sys.exit(0)
            print(os.wait()[1])
    """

    ended = run(service, name, program)

    assert (ended.returncode, ended.stdout, ended.stderr) == (0, "0\n", "")
    assert not service.find(name + "-child")


def test_a_fork_keeps_no_request_of_its_parent_open(service: Service, name: str) -> None:
    service.take(name)
    program = """
        import json, threading, urllib.request
        def until_waiters(count):
            url = os.environ["REDISLOCK_SERVER"] + "/v1/locks/" + name
            headers = {"Authorization": "Bearer " + os.environ.get("REDISLOCK_API_KEY", "")}
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            while json.load(opener.open(urllib.request.Request(url, headers=headers)))["waiters"] != count:
                time.sleep(0.05)
        threading.Thread(target=client.lock(name, wait=60).acquire, daemon=True).start()
        until_waiters(1)
        if os.fork() == 0:
            until_waiters(0)
            print("the waiter has left", flush=True)
        os._exit(0)
    """

    assert run(service, name, program).stdout == "the waiter has left\n"


def test_a_fork_that_outlasts_the_ttl_is_told_why_it_cannot_rely_on_the_lease(service: Service, name: str) -> None:
    program = """
        with client.lock(name, ttl=4) as lease:
            if os.fork() == 0:
                lease.sleep(30)
            os.wait()
    """

    ended = run(service, name, program)

    assert ended.returncode == 0
    assert "this process is a fork" in ended.stderr


@pytest.mark.parametrize("loop", ["for row in source: raise KeyError", "for row in source: break"])
def test_a_generator_that_is_left_open_releases_its_lock_at_the_exit(service: Service, name: str, loop: str) -> None:
    program = f"""
        def rows():
            with client.lock(name, ttl=600):
                yield from range(9)
        source = rows()
        {loop}
    """

    ended = run(service, name, program)

    assert "Exception ignored" not in ended.stderr
    assert not service.find(name)


def test_without_new_threads_locks_are_still_renewed_taken_and_released(service: Service, name: str) -> None:
    program = """
        import threading
        def refuse(_): raise RuntimeError("can't start new thread")
        with client.lock(name, ttl=4) as lease:
            threading.Thread.start = refuse
            lease.sleep(4.5)
        with client.lock(name, ttl=600):
            pass
    """

    ended = run(service, name, program)

    assert ended.returncode == 0, ended.stderr
    assert "no thread can be started to renew it" in ended.stderr
    assert not service.find(name)


def test_a_timeout_from_a_signal_handler_ends_a_wait(service: Service, name: str) -> None:
    service.take(name)
    program = """
        import signal
        def give_up(*_):
            raise TimeoutError("from the handler")
        lock = client.lock(name, wait=3600)
        signal.signal(signal.SIGALRM, give_up)
        try:
            signal.alarm(2)
            lock.acquire()
        except TimeoutError as error:
            print(error)
    """

    assert run(service, name, program).stdout == "from the handler\n"
