"""An application with a chroot. kazoo_application.py ADDRESS MECHANISM USER ROOT

application.ts describes its commands.
"""
import os
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError
from kazoo.recipe.cache import TreeCache
from kazoo.security import CREATOR_ALL_ACL, OPEN_ACL_UNSAFE

address, mechanism, user, root = sys.argv[1:]
outside = client = cache = None


def say(*words):
    os.write(1, (" ".join(words) + "\n").encode())


def connect(hosts, password):
    if mechanism == "sasl":
        login = {"sasl_options": {"mechanism": "DIGEST-MD5", "username": user, "password": password}}
    else:
        login = {"auth_data": [("digest", user + ":" + password)]}
    connected = KazooClient(hosts, timeout=60, **login)
    connected.start(timeout=60)
    return connected


def cached(event):
    if event.event_data is not None and event.event_data.path == "/settings":
        say("cache", event.event_data.data.decode())


def start(password):
    global outside, client, cache
    if client is not None:
        cache.close()
        outside.stop()
        client.stop()
    outside = connect(address, password)
    outside.ensure_path(root)
    client = connect(address + root, password)
    client.ensure_path("/settings")
    client.ensure_path("/private", acl=CREATOR_ALL_ACL)
    client.DataWatch("/settings", lambda data, stat: say("watch", data.decode()))
    cache = TreeCache(client, "/settings")
    cache.listen(cached)
    cache.start()


def work():
    with client.Lock("/locks/job"):
        client.set("/private", b"done", client.get("/private")[1].version)


def hold():
    client.Lock("/locks/job").acquire()


def visit(path):
    def multi():
        transaction = outside.transaction()
        transaction.set_data(path, b"")
        for result in transaction.commit():
            if isinstance(result, Exception):
                raise result

    attempts = {
        "get": lambda: outside.get(path, print),
        "exists": lambda: outside.exists(path, print),
        "children": lambda: outside.get_children(path, print),
        "getAcl": lambda: outside.get_acls(path),
        "setAcl": lambda: outside.set_acls(path, OPEN_ACL_UNSAFE),
        "set": lambda: outside.set(path, b""),
        "multi": multi,
        "create": lambda: outside.create(path + "-copy"),
        "delete": lambda: outside.delete(path),
    }
    for name, attempt in attempts.items():
        try:
            attempt()
        except NoAuthError:
            continue
        raise AssertionError(name + " was allowed")


for line in sys.stdin:
    number, command, *arguments = line.split()
    {"start": start, "work": work, "hold": hold, "visit": visit}[command](*arguments)
    say("done", number)
