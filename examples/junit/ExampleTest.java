import static java.util.concurrent.TimeUnit.SECONDS;
import static org.apache.zookeeper.CreateMode.EPHEMERAL;
import static org.apache.zookeeper.ZooDefs.Ids.OPEN_ACL_UNSAFE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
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
  @RegisterExtension
  static final QuorateExtension server = new QuorateExtension(1).set("maxSessionTimeout", 20_000);

  @Test
  void anEphemeralNodeEndsWithItsSession() throws Exception {
    try (ZooKeeper owner = connect(server); ZooKeeper witness = connect(server)) {
      var expired = new CountDownLatch(1);
      owner.register(event -> {
        if (event.getState() == KeeperState.Expired) expired.countDown();
      });
      owner.create("/member", null, OPEN_ACL_UNSAFE, EPHEMERAL);
      assertEquals(20_000, owner.getSessionTimeout());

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

    @Test
    void twoServersServeWhileTheThirdIsDown() throws Exception {
      int leader = ensemble.leader();

      ensemble.kill(leader);

      try (ZooKeeper zk = connect(ensemble)) {
        assertEquals("/member", zk.create("/member", null, OPEN_ACL_UNSAFE, EPHEMERAL));
      }
      assertNotEquals(leader, ensemble.leader());
      ensemble.start(leader);
    }
  }

  private static ZooKeeper connect(QuorateExtension quorate) throws Exception {
    // A call made earlier would fail if the client first tried a server that is down.
    var connected = new CountDownLatch(1);
    var zk = new ZooKeeper(quorate.connectString(), 30_000, event -> {
      if (event.getState() == KeeperState.SyncConnected) connected.countDown();
    });
    assertTrue(connected.await(30, SECONDS));
    return zk;
  }
}
