"""pytest fixtures that run Quorate on free ports. Copy this file into your tests.

They need a POSIX shell, and the `quorate` command on the PATH or in $QUORATE.
"""
import base64
import http.client
import os
import re
import shutil
import signal
import socket
import subprocess
import time
from contextlib import closing, suppress
from pathlib import Path

import pytest

TIMEOUT_SECONDS = 60

# Stops the servers and removes their data when standard input has a line or closes.
# The shell outlives a Python process that is killed.
GUARD = """
dir=$(mktemp -d) || exit
exec 3<&0
"$@" --data-dir "$dir" & ensemble=$!
trap '' HUP INT TERM PIPE
(read -r line <&3; kill $ensemble) >/dev/null 2>&1 &
wait $ensemble
kill -9 $! 2>/dev/null
rm -rf "$dir"
"""


@pytest.fixture
def quorate_server():
    with closing(Quorate(1)) as server:
        yield server


@pytest.fixture
def quorate_ensemble():
    with closing(Quorate(3)) as ensemble:
        yield ensemble


class Quorate:
    """Runs `quorate ensemble` with these options. Clients connect to `connect_string`."""

    def __init__(self, size, *options):
        command = os.environ.get("QUORATE", "quorate")
        if shutil.which(command) is None:
            raise RuntimeError(
                f'Cannot find the command "{command}". '
                "Add Quorate's bin directory to PATH, or set QUORATE to the command's path."
            )
        self._output = ""
        self._process = subprocess.Popen(
            ["/bin/sh", "-c", GUARD, "sh", command, "ensemble"]
            + ["--size", str(size), "--client-port", "0", *options],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            encoding="utf-8",
            start_new_session=True,
        )
        try:
            self.connect_string = self._read_until(r"connection string: (\S+)")[1]
        except BaseException:
            self.close()
            raise

    def leader(self):
        """Returns the ID of the leader, or of the only server. Waits for an election."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while time.monotonic() < deadline:
            for server_id, address in enumerate(self.connect_string.split(","), 1):
                with suppress(OSError), socket.create_connection(address.split(":"), 5) as link:
                    link.sendall(b"srvr")
                    if re.search("Mode: (leader|standalone)", link.makefile().read()):
                        return server_id
            time.sleep(0.05)
        raise RuntimeError(f"Quorate has no leader:\n{self._output}")

    def kill_leader(self):
        """Kills the leader with SIGKILL, and waits until it has restarted and serves again."""
        leader = self.leader()
        os.kill(int(self._last(rf"server {leader} .*process (\d+)")), signal.SIGKILL)
        self._read_until(f"server {leader} is serving again")

    def expire(self, session_id):
        """Expires a session, and waits until the leader has deleted its ephemeral nodes."""
        password = Path(self._last("password in (.+)")).read_bytes().strip()
        headers = {"Authorization": b"Basic " + base64.b64encode(b"admin:" + password)}
        address = self._last(rf"server {self.leader()} .*http://(\S+)")
        with closing(http.client.HTTPConnection(address, timeout=TIMEOUT_SECONDS)) as admin:
            admin.request("DELETE", f"/v1/sessions/{session_id:#x}", headers=headers)
            reply = admin.getresponse()
            if reply.status != 204:
                raise RuntimeError(f"Cannot expire the session: {reply.read().decode()}")

    def close(self):
        if self._process.returncode is None:
            self._process.communicate("\n")

    def _last(self, pattern):
        return re.findall(pattern, self._output)[-1]

    def _read_until(self, pattern):
        # The command keeps printing lines while a server is not serving.
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while time.monotonic() < deadline and (line := self._process.stdout.readline()):
            self._output += line
            if match := re.search(pattern, line):
                return match
        raise RuntimeError(f"Quorate did not start:\n{self._output}")
