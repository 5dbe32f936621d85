import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.retry.RetryOneTime;

/** Holds each of Curator's locks as "holder", and waits for it as "waiter", until it is stopped. */
public class CuratorHolders {
  public static void main(String[] args) throws Exception {
    CuratorFramework holder = connect(args[0], "holder");
    CuratorFramework waiter = connect(args[0], "waiter");

    new InterProcessMutex(holder, "/mutex").acquire();
    new InterProcessSemaphoreV2(holder, "/semaphore", 2).acquire(2);
    new InterProcessReadWriteLock(holder, "/read").readLock().acquire();
    InterProcessReadWriteLock nested = new InterProcessReadWriteLock(holder, "/write-and-read");
    nested.writeLock().acquire();
    nested.readLock().acquire();
    LeaderLatch latch = new LeaderLatch(holder, "/latch", "holder");
    latch.start();
    latch.await();

    new LeaderLatch(waiter, "/latch", "waiter").start();
    inBackground(() -> { new InterProcessMutex(waiter, "/mutex").acquire(); return null; });
    inBackground(() -> new InterProcessSemaphoreV2(waiter, "/semaphore", 2).acquire());
    inBackground(() -> { new InterProcessReadWriteLock(waiter, "/read").writeLock().acquire(); return null; });
    System.in.read();
    System.exit(0);
  }

  static CuratorFramework connect(String address, String name) {
    CuratorFramework client = CuratorFrameworkFactory.builder().connectString(address).namespace("stock/curator")
        .defaultData(name.getBytes()).retryPolicy(new RetryOneTime(100)).build();
    client.start();
    return client;
  }

  static void inBackground(Callable<?> task) {
    Executors.newSingleThreadExecutor().submit(task);
  }
}
