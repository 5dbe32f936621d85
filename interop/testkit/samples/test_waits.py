import sys


def test_waits_to_be_killed(quorate_server):
    quorate_server.kill_leader()
    try:
        quorate_server.kill(2)
    except RuntimeError as error:
        print(error, flush=True)
    sys.stdin.read()
