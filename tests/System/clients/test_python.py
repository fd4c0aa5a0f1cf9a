"""Cases of the Python client alone."""

import subprocess
import textwrap
from pathlib import Path

import pytest

from conftest import Hold
from holders import Outcome, installation, python
from proxy import Proxy
from servers import PATIENCE, Service, environment


def run(service: Service, program: str) -> str:
    command = [python(), "-X", "dev", "-c", "import asyncio, redislocking\n" + textwrap.dedent(program)]
    ended = subprocess.run(
        command, cwd=installation(), env=environment(service.url), capture_output=True, text=True, timeout=PATIENCE
    )
    assert ended.returncode == 0, ended.stderr
    assert "Warning" not in ended.stderr
    return ended.stdout.strip()


@pytest.mark.parametrize("client", ["asyncio"])
def test_a_blocked_event_loop_delays_no_renewal(hold: Hold) -> None:
    holder = hold(ttl=4)
    holder.token()

    assert holder.finish("block 5") == Outcome.DONE


@pytest.mark.parametrize("client", ["python"])
def test_sys_exit_does_not_hide_a_loss(hold: Hold, service: Service, name: str) -> None:
    holder = hold()
    holder.token()
    service.force(name)

    assert holder.finish("exit") == Outcome.LOST


def test_a_second_block_cannot_use_the_same_object(service: Service, name: str) -> None:
    program = f"""
        lock = redislocking.LockClient().lock({name!r})
        try:
            with lock, lock:
                pass
        except redislocking.LockUsageError as error:
            print(error)
    """

    assert "for each block" in run(service, program)
    assert not service.find(name)


def test_arguments_win_over_variables_and_may_name_a_private_ca(
    service: Service, proxy: Proxy, name: str, tmp_path: Path
) -> None:
    certificate = proxy.use_tls(tmp_path)
    program = f"""
        import os, ssl
        key, os.environ["REDISLOCK_API_KEY"] = os.environ["REDISLOCK_API_KEY"], "wrong"
        context = ssl.create_default_context(cafile={str(certificate)!r})
        with redislocking.LockClient({proxy.url!r}, api_key=key, ssl_context=context).lock({name!r}) as lease:
            print(lease.is_held)
        print(lease.is_held)
    """

    assert run(service, program).split() == ["True", "False"]
    assert [request.status for request in proxy.seen("DELETE")] == [204]


def test_threads_and_tasks_of_one_client_exclude_each_other(service: Service, name: str) -> None:
    program = f"""
        import datetime, math, time
        client, tokens = redislocking.LockClient(), []

        def in_thread():
            with client.lock({name!r}, wait=math.inf) as lease:
                tokens.append(lease.token); time.sleep(0.01); tokens.append(lease.token)

        async def in_task():
            async with client.lock({name!r}, wait=datetime.timedelta(minutes=1)) as lease:
                tokens.append(lease.token); await asyncio.sleep(0.01); tokens.append(lease.token)
            await asyncio.sleep(0.01)  # The end of the lease must not cancel the task.

        async def main():
            await asyncio.gather(*[in_task() for _ in range(20)], *[asyncio.to_thread(in_thread) for _ in range(20)])

        asyncio.run(main())
        print(len(set(tokens)), tokens == sorted(tokens))
    """

    assert run(service, program) == "40 True"


def test_acquire_and_release_work_without_a_block_and_report_a_loss(service: Service, name: str) -> None:
    program = f"""
        import time
        client = redislocking.LockClient()
        lock = client.lock({name!r})
        lease = lock.acquire()
        print(lease.is_held)
        lock.release()
        lock.release()
        print(lease.is_held)

        lock = client.lock({name!r})
        lock.acquire()
        time.time = lambda now=time.time: now() + 3600
        for one in (lock, client.lock({name!r})):
            try:
                one.release()
            except redislocking.LockError as error:
                print(type(error).__name__)
    """

    assert run(service, program).split() == ["True", "False", "LockLostError", "LockUsageError"]
    assert not service.find(name)
