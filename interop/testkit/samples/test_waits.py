import sys


def test_waits_to_be_killed(quorate_server):
    # The second kill needs the ID of the restarted process.
    quorate_server.kill_leader()
    quorate_server.kill_leader()
    try:
        quorate_server.expire(1)
    except RuntimeError as error:
        print(error, flush=True)
    sys.stdin.read()
