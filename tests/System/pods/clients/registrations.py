"""Registers each user several times at once: registrations.py URL strict|outage."""

import threading
import uuid
from concurrent.futures import ThreadPoolExecutor

from connection import Answer, Connection
from observation import count, failure, fault, observe

DUPLICATES = 6
senders = ThreadPoolExecutor(DUPLICATES)


def register(together: threading.Barrier, name: str) -> Answer:
    together.wait()
    return Connection(is_kept=False).send("POST", "/users", {"userName": name})


def register_duplicates() -> bool:
    name = f"zoë-{uuid.uuid4().hex[:12]}"
    spellings = [name, name.upper(), f" {name} "] * (DUPLICATES // 3)
    answers = list(senders.map(register, [threading.Barrier(DUPLICATES)] * DUPLICATES, spellings))
    for answer in answers:
        if answer.status in (201, 409):
            count(str(answer))
        elif answer.status in (0, 502, 503, 504):
            failure(str(answer))
        else:
            fault(str(answer))

    statuses = sorted(answer.status for answer in answers)
    if statuses.count(201) > 1 or set(statuses) == {409}:
        fault(f"{name} was answered {statuses}.")
    return statuses == [201] + [409] * (DUPLICATES - 1)


observe({"registrations": register_duplicates})
