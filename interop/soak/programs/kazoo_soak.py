"""kazoo_soak.py SERVERS CA CERTIFICATE PATH MARKER. load.ts describes its rounds."""
import os
import select
import sys
import threading
import time

from kazoo.client import KazooClient
from kazoo.exceptions import BadVersionError

servers, ca, certificate, path, marker = sys.argv[1:]


def connect():
    client = KazooClient(
        servers, command_retry={"max_tries": -1, "max_delay": 1, "ignore_expire": False},
        use_ssl=True, ca=ca, certfile=certificate, keyfile=certificate,
    )
    client.start()
    return client


def write(client, version, attempts):
    attempts.append(version)
    try:
        client.set(path, b"%d" % (version + 1), version)
    except BadVersionError:
        assert len(attempts) > 1, "a write is lost"


resident = connect()
held, shared = resident.Lock(path + "/held"), resident.Lock(path + "/lock")
held.acquire()
rounds = 0
while not select.select([sys.stdin], [], [], 2)[0]:
    # The wait ends without the lock if the connection is lost repeatedly.
    if not shared.acquire():
        continue
    os.mkdir(marker)
    time.sleep(0.1)
    os.rmdir(marker)
    resident.retry(shared.release)

    changed = threading.Event()
    resident.retry(resident.get, path, lambda event, changed=changed: changed.set())
    visitor = connect()
    visitor.retry(write, visitor, rounds, [])
    visitor.stop()
    visitor.close()
    assert changed.wait(30), "a watch is missed"
    assert resident.retry(resident.exists, held.path + "/" + held.node), "the lock is lost"
    rounds += 1
    print(rounds, flush=True)
resident.stop()
