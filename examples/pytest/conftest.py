"""pytest fixtures that run Quorate on free ports. Copy this file into your tests.

They need the `quorate` command on the PATH or in $QUORATE. Servers have the IDs 1, 2 and so on.
"""
import atexit
import os
import shutil
import subprocess
import threading
import uuid
from contextlib import closing, suppress

import pytest


@pytest.fixture
def quorate_settings():
    """The lines to add to every zoo.cfg. Override this fixture in a module or a class."""
    return {}


@pytest.fixture
def quorate_server(quorate_settings):
    with closing(Quorate(1, settings=quorate_settings)) as server:
        yield server


@pytest.fixture
def quorate_ensemble(quorate_settings):
    with closing(Quorate(3, settings=quorate_settings)) as ensemble:
        yield ensemble


class Quorate:
    """Takes the number of servers, and the options in `quorate test-servers --help`.

    Clients connect to `connect_string`.
    """

    def __init__(self, size, *options, settings=None):
        self._name = uuid.uuid4().hex
        self._host = _Host.shared()
        lines = [f"--set={key}={_text_of(value)}" for key, value in (settings or {}).items()]
        self.connect_string = self._ask("open", size, *options, *lines)
        self._is_open = True

    def leader(self):
        """Returns the ID of the leader, or of the only server. Waits for an election."""
        return int(self._ask("leader"))

    def kill(self, server_id):
        """Stops a server as a power failure would. It stays down until `start`."""
        self._ask("kill", server_id)

    def start(self, server_id):
        """Starts a killed server with its port and data, and waits until it serves if it has a quorum."""
        self._ask("start", server_id)

    def kill_leader(self):
        """Kills the leader, and waits until it has restarted and serves again."""
        leader = self.leader()
        self.kill(leader)
        self.start(leader)

    def expire(self, session_id):
        """Expires a session, and waits until the leader has deleted its ephemeral nodes."""
        self._ask("expire", session_id)

    def close(self):
        if self._is_open:
            self._is_open = False
            self._ask("close")

    def _ask(self, command, *operands):
        return self._host.ask(command, self._name, *operands)


def _text_of(value):
    return str(value).lower() if isinstance(value, bool) else str(value)


class _Host:
    """The process that runs the servers of all tests. It ends with this one, which holds its input."""

    _shared = None

    @classmethod
    def shared(cls):
        if cls._shared is None or cls._shared._process.poll() is not None:
            cls._shared = cls()
        return cls._shared

    def __init__(self):
        command = os.environ.get("QUORATE", "quorate")
        path = shutil.which(command)
        if path is None:
            raise RuntimeError(
                f'Cannot find the command "{command}". '
                "Add Quorate's bin directory to PATH, or set QUORATE to the command's path."
            )
        self._lock = threading.Lock()
        self._process = subprocess.Popen(
            [path, "test-servers"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            encoding="utf-8",
            # Ctrl-C in a debugger must not reach the servers.
            start_new_session=True,
        )
        atexit.register(self._process.wait)
        atexit.register(self._process.kill)

    def ask(self, *words):
        tag = uuid.uuid4().hex
        output = ""
        with self._lock:
            # If the process has ended, its output says why.
            with suppress(BrokenPipeError):
                print(tag, *words, sep="\t", file=self._process.stdin, flush=True)
            for line in self._process.stdout:
                if line.startswith(tag):
                    _, status, result = line.rstrip("\n").split("\t", 2)
                    if status == "ok":
                        return result
                    raise RuntimeError(result)
                output += line
        raise RuntimeError(f"Quorate did not start, or has ended:\n{output}")
