"""Holds each of kazoo's locks as "holder", and waits for it as "waiter", until it is stopped."""
import sys
import threading

from kazoo.client import KazooClient

zk = KazooClient(sys.argv[1], timeout=40)
zk.start(timeout=60)

zk.Lock("/stock/kazoo/lock", "holder").acquire()
zk.WriteLock("/stock/kazoo/write", "holder").acquire()
for _ in range(2):
    zk.Semaphore("/stock/kazoo/semaphore", "holder", max_leases=2).acquire()

for waiter in (
    zk.Election("/stock/kazoo/lock", "waiter").lock,
    zk.ReadLock("/stock/kazoo/write", "waiter"),
    zk.Semaphore("/stock/kazoo/semaphore", "waiter", max_leases=2),
):
    threading.Thread(target=waiter.acquire, daemon=True).start()
sys.stdin.read()
