import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.apache.zookeeper.ZooDefs.Ids.OPEN_ACL_UNSAFE;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.apache.curator.test.TestingServer;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The same five tests, each with a new server. */
class FiveTests {
  static class OnQuorate {
    @RegisterExtension final QuorateExtension server = new QuorateExtension(1);

    @RepeatedTest(5)
    void createsANode() throws Exception {
      createNode(server.connectString());
    }
  }

  static class OnTestingServer {
    @RepeatedTest(5)
    void createsANode() throws Exception {
      try (TestingServer server = new TestingServer()) {
        createNode(server.getConnectString());
      }
    }
  }

  static void createNode(String connectString) throws Exception {
    try (ZooKeeper zk = new ZooKeeper(connectString, 30_000, event -> {})) {
      assertEquals("/node", zk.create("/node", null, OPEN_ACL_UNSAFE, PERSISTENT));
    }
  }
}
