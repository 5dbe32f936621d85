"""Ten lock holders on the first server, and 50 workers that keep trying an old password. Usage: HOSTS sasl|digest"""
import json, logging, os, sys, threading, time
from concurrent.futures import ThreadPoolExecutor
from kazoo.client import KazooClient

logging.disable(logging.CRITICAL)
hosts, scheme = sys.argv[1:]
failures, disconnected = threading.Semaphore(0), threading.Semaphore(0)


def client(password, **options):
    if scheme == 'digest':
        return KazooClient(hosts, auth_data=[('digest', f'orders:{password}')], **options)
    sasl = {'mechanism': 'DIGEST-MD5', 'username': 'orders', 'password': password}
    return KazooClient(hosts, sasl_options=sasl, **options)


def work():
    while True:
        zk, lost = client('old'), threading.Event()
        zk.add_listener(lambda state, lost=lost: lost.set() if state == 'LOST' else None)
        zk.start_async()
        lost.wait()
        failures.release()
        zk.stop()
        zk.close()


def hold(index):
    zk = client('first', randomize_hosts=False)
    zk.start()
    lock = zk.Lock(f'/orders/{index}')
    lock.acquire()
    zk.add_listener(lambda state: disconnected.release() or True)
    return zk, f'{lock.path}/{lock.node}'


def finds(zk, path):
    deadline = time.monotonic() + 40
    while time.monotonic() < deadline and zk.state != 'LOST':
        try:
            return zk.exists_async(path).get(timeout=5) is not None
        except Exception:
            time.sleep(0.05)
    return False


holders = [hold(index) for index in range(10)]
for _ in range(50):
    threading.Thread(target=work, daemon=True).start()
for _ in range(60):
    failures.acquire()
print('ready', flush=True)
for _ in holders:
    disconnected.acquire()
killed = time.monotonic()
kept = sum(ThreadPoolExecutor(10).map(lambda holder: finds(*holder), holders))
resumed = time.monotonic()
new = client('first')
new.start_async().wait(10)
served = finds(new, '/orders')
seconds = {'holders': round(resumed - killed, 1), 'new': round(time.monotonic() - resumed, 1)}
print(json.dumps({'lockCount': kept, 'isNewServed': served, 'seconds': seconds}), flush=True)
os._exit(0)
