import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class WaitsTest {
  @RegisterExtension final QuorateExtension server = new QuorateExtension(1);

  @Test
  void waitsToBeKilled() throws Exception {
    // The second kill needs the ID of the restarted process.
    server.killLeader();
    server.killLeader();
    try {
      server.expire(1);
    } catch (IOException error) {
      System.out.println(error);
    }
    System.in.read();
  }
}
