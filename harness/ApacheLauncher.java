import org.apache.zookeeper.server.quorum.CommitProcessor;
import org.apache.zookeeper.server.quorum.QuorumPeerMain;

/**
 * Starts Apache ZooKeeper with a workaround for ZOOKEEPER-4537. In 3.8.0 the commit processor can miss a notification and
 * then leaves a request or a commit waiting until the next one arrives, which in a test may be never. This class wakes the
 * thread regularly. Java permits spurious wakeups, so the server does nothing that it could not do without this class.
 */
public final class ApacheLauncher {
  private static final long INTERVAL_MS = 200;

  public static void main(String[] args) {
    Thread waker = new Thread(ApacheLauncher::wakeCommitProcessors, "commit-processor-waker");
    waker.setDaemon(true);
    waker.start();
    QuorumPeerMain.main(args);
  }

  private static void wakeCommitProcessors() {
    while (true) {
      Thread[] threads = new Thread[2 * Thread.activeCount() + 16];
      Thread.enumerate(threads);
      for (Thread thread : threads) {
        if (thread instanceof CommitProcessor) {
          synchronized (thread) {
            thread.notifyAll();
          }
        }
      }
      try {
        Thread.sleep(INTERVAL_MS);
      } catch (InterruptedException interrupted) {
        return;
      }
    }
  }
}
