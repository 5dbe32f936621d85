import static java.util.concurrent.TimeUnit.SECONDS;
import static org.apache.zookeeper.CreateMode.EPHEMERAL;
import static org.apache.zookeeper.ZooDefs.Ids.OPEN_ACL_UNSAFE;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CountDownLatch;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class ExampleTest {
  // All tests of the class share this server.
  @RegisterExtension static final QuorateExtension server = new QuorateExtension(1);

  @Test
  void anEphemeralNodeEndsWithItsSession() throws Exception {
    try (ZooKeeper owner = connect(server); ZooKeeper witness = connect(server)) {
      var expired = new CountDownLatch(1);
      owner.register(event -> {
        if (event.getState() == KeeperState.Expired) expired.countDown();
      });
      owner.create("/member", null, OPEN_ACL_UNSAFE, EPHEMERAL);

      server.expire(owner.getSessionId());

      assertNull(witness.exists("/member", false));
      assertTrue(expired.await(30, SECONDS));
    }
  }

  @Nested
  class Failover {
    // Each test gets a new ensemble.
    @RegisterExtension final QuorateExtension ensemble = new QuorateExtension(3);

    @Test
    void aSessionOutlivesTheLeader() throws Exception {
      try (ZooKeeper owner = connect(ensemble)) {
        owner.create("/member", null, OPEN_ACL_UNSAFE, EPHEMERAL);

        ensemble.killLeader();

        try (ZooKeeper witness = connect(ensemble)) {
          assertNotNull(witness.exists("/member", false));
        }
      }
    }
  }

  private static ZooKeeper connect(QuorateExtension quorate) throws Exception {
    return new ZooKeeper(quorate.connectString(), 30_000, event -> {});
  }
}
