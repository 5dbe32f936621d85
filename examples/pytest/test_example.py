from contextlib import contextmanager
from threading import Event

import pytest
from kazoo.client import KazooClient, KazooState


@contextmanager
def connect(quorate):
    zk = KazooClient(quorate.connect_string, command_retry={"max_tries": 10})
    zk.start()
    try:
        yield zk
    finally:
        zk.stop()
        zk.close()


def test_an_ephemeral_node_ends_with_its_session(quorate_server):
    with connect(quorate_server) as owner, connect(quorate_server) as witness:
        lost = Event()
        owner.add_listener(lambda state: state == KazooState.LOST and lost.set())
        owner.create("/member", ephemeral=True)

        quorate_server.expire(owner.client_id[0])

        assert witness.exists("/member") is None
        assert lost.wait(30)


def test_a_session_outlives_the_leader(quorate_ensemble):
    with connect(quorate_ensemble) as zk:
        zk.create("/member", b"me", ephemeral=True)

        quorate_ensemble.kill_leader()

        assert zk.retry(zk.get, "/member")[0] == b"me"


def test_two_servers_serve_while_the_third_is_down(quorate_ensemble):
    leader = quorate_ensemble.leader()

    quorate_ensemble.kill(leader)

    with connect(quorate_ensemble) as zk:
        assert zk.create("/member", ephemeral=True) == "/member"
    assert quorate_ensemble.leader() != leader
    quorate_ensemble.start(leader)


@pytest.mark.parametrize("quorate_settings", [{"maxClientCnxns": 7}])
def test_a_server_has_the_given_settings(quorate_server):
    with connect(quorate_server) as zk:
        assert "maxClientCnxns=7" in zk.command(b"conf")
