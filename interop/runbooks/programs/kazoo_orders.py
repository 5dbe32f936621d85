"""kazoo_orders.py SERVERS CA CERTIFICATE LOGIN ROOT. application.ts describes its commands."""
import os
import sys
import threading
import traceback

from kazoo.client import KazooClient, KazooState

servers, ca, certificate, login, root = sys.argv[1:]


def connect():
    retry = {"max_tries": -1, "max_delay": 1}
    connected = KazooClient(
        servers, timeout=60, auth_data=[("digest", login)], connection_retry=retry, command_retry=retry,
        use_ssl=True, ca=ca, certfile=certificate, keyfile=certificate,
    )
    connected.start(timeout=60)
    return connected


class Contender:
    def __init__(self):
        self.client = connect()
        self.is_leader = False
        self.term_ended = threading.Event()
        self.client.add_listener(self.state_changed)
        threading.Thread(target=self.contend, daemon=True).start()

    def state_changed(self, state):
        if state == KazooState.LOST and self.is_leader:
            self.resign()

    def resign(self):
        self.is_leader = False
        self.term_ended.set()

    def contend(self):
        lock = self.client.Lock(root + "/leader")
        try:
            while True:
                # The wait ends without the lock if the connection is lost repeatedly.
                if lock.acquire():
                    self.term_ended.clear()
                    self.is_leader = True
                    self.term_ended.wait()
                    self.client.retry(lock.release)
        except Exception:
            traceback.print_exc()
            os._exit(1)


client = connect()
client.ensure_path(root + "/settings")
client.ensure_path(root + "/leader")
seen = []
client.DataWatch(root + "/settings", lambda data, stat: seen.append(data.decode()))
queue = client.Queue(root + "/queue")
contenders = [Contender(), Contender()]
clients = [client] + [each.client for each in contenders]

questions = {
    "sessions": lambda: [hex(session[0]) for each in clients if (session := each.client_id)],
    "contenders": lambda: client.retry(client.get_children, root + "/leader"),
    "leaders": lambda: [index for index, each in enumerate(contenders) if each.is_leader],
    "settings": lambda: seen[-1:],
    "drain": lambda: [item.decode() for item in iter(queue.get, None)],
}
actions = {
    "resign": lambda index: contenders[int(index)].resign(),
    "set": lambda value: client.set(root + "/settings", value.encode()),
    "put": lambda item: queue.put(item.encode()),
}
for line in sys.stdin:
    number, command, *arguments = line.split()
    if command in actions:
        actions[command](*arguments)
    print(number + ":", *questions.get(command, list)(), flush=True)
