"""Each worker of pytest has its own Redis and service, so a test may restart them."""

import contextlib
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from holders import CLIENTS, Holder, command_of
from proxy import Proxy
from servers import API_KEY, Redis, Service, environment

Hold = Callable[..., Holder]


@pytest.fixture(scope="session")
def servers(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Redis, Service]]:
    folder = tmp_path_factory.mktemp("servers")
    with contextlib.closing(Redis(folder)) as redis, contextlib.closing(Service(folder, redis)) as service:
        yield redis, service


@pytest.fixture
def redis(servers: tuple[Redis, Service]) -> Redis:
    servers[0].ensure_running()
    return servers[0]


@pytest.fixture
def service(
    request: pytest.FixtureRequest, servers: tuple[Redis, Service], redis: Redis, tmp_path: Path
) -> Iterator[Service]:
    """The worker's service, or one of its own for a test with the mark `settings`."""
    with contextlib.ExitStack() as stack:
        chosen = servers[1]
        if mark := request.node.get_closest_marker("settings"):
            chosen = stack.enter_context(contextlib.closing(Service(tmp_path, redis, *mark.args)))
        chosen.ensure_running()
        yield chosen


@pytest.fixture(scope="session")
def replica(servers: tuple[Redis, Service], tmp_path_factory: pytest.TempPathFactory) -> Iterator[Service]:
    """A second server on the worker's Redis. The first test that needs it starts it."""
    with contextlib.closing(Service(tmp_path_factory.mktemp("replica"), servers[0])) as second:
        yield second


@pytest.fixture
def proxy(service: Service) -> Iterator[Proxy]:
    with contextlib.closing(Proxy(service.port)) as started:
        yield started


@pytest.fixture
def name() -> str:
    return f"lock-{uuid.uuid4()}"


@pytest.fixture(params=CLIENTS)
def client(request: pytest.FixtureRequest) -> str:
    return str(request.param)


@pytest.fixture
def hold(client: str, proxy: Proxy, name: str) -> Iterator[Hold]:
    """Starts a holder behind the proxy. Afterwards it checks that no holder has printed a secret."""
    holders: list[Holder] = []

    def start(name: str = name, url: str = proxy.url, api_key: str = API_KEY, **options: object) -> Holder:
        # The default TTL is so long that a lock which is left behind fails the test.
        holders.append(Holder(command_of(client, name, {"ttl": 600} | options), environment(url, api_key)))
        return holders[-1]

    yield start
    printed = "".join(holder.errors for holder in holders)
    for holder in holders:
        holder.close()
    paths = [request.path for request in proxy.seen("PUT") + proxy.seen("DELETE")]
    handles = {path.rsplit("/", 1)[1] for path in paths if "/v1/leases/" in path}
    assert [secret for secret in [API_KEY, *handles] if secret in printed] == []
