import static java.util.concurrent.TimeUnit.SECONDS;
import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.apache.zookeeper.ZooDefs.Ids.OPEN_ACL_UNSAFE;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.parallel.ExecutionMode.SAME_THREAD;

import java.util.concurrent.CountDownLatch;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;

/** Classes that inherit a static extension. The latches put their starts and ends in order. */
class InheritsTest {
  static final CountDownLatch firstRuns = new CountDownLatch(1);
  static final CountDownLatch secondRuns = new CountDownLatch(1);
  static final CountDownLatch firstEnded = new CountDownLatch(1);

  abstract static class Parallel {
    @RegisterExtension static final QuorateExtension server = new QuorateExtension(1);
  }

  // JUnit calls an extension in @ExtendWith before those in fields, and after them at the end.
  static class ReportsEnd implements AfterAllCallback {
    @Override
    public void afterAll(ExtensionContext context) {
      firstEnded.countDown();
    }
  }

  static class StartsSecond implements BeforeAllCallback {
    @Override
    public void beforeAll(ExtensionContext context) throws InterruptedException {
      assertTrue(firstRuns.await(120, SECONDS));
    }
  }

  @Nested
  @ExtendWith(ReportsEnd.class)
  class First extends Parallel {
    @Test
    void endsWhileTheSecondClassRuns() throws Exception {
      create(server, "/first");
      firstRuns.countDown();
      assertTrue(secondRuns.await(120, SECONDS));
    }
  }

  @Nested
  @ExtendWith(StartsSecond.class)
  class Second extends Parallel {
    @Test
    void keepsItsServer() throws Exception {
      secondRuns.countDown();
      assertTrue(firstEnded.await(120, SECONDS));
      try (var zk = new ZooKeeper(server.connectString(), 30_000, event -> {})) {
        assertNotNull(zk.exists("/first", false));
      }
    }

    // This class has the extension twice: from its base class, and from the enclosing class.
    @Nested
    class Inner extends Parallel {
      @Test
      void usesTheServerOfTheEnclosingClass() throws Exception {
        create(server, "/first/inner");
      }
    }
  }

  abstract static class Sequential {
    @RegisterExtension static final QuorateExtension server = new QuorateExtension(1);

    @Test
    void startsWithAnEmptyTree() throws Exception {
      create(server, "/once");
    }
  }

  @Nested
  @Execution(SAME_THREAD)
  class OneAfterAnother {
    @Nested
    class Earlier extends Sequential {}

    @Nested
    class Later extends Sequential {}
  }

  static void create(QuorateExtension server, String path) throws Exception {
    try (var zk = new ZooKeeper(server.connectString(), 30_000, event -> {})) {
      zk.create(path, null, OPEN_ACL_UNSAFE, PERSISTENT);
    }
  }
}
