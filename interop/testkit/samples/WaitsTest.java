import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class WaitsTest {
  @RegisterExtension final QuorateExtension server = new QuorateExtension(1);

  @Test
  void waitsToBeKilled() throws Exception {
    server.killLeader();
    try {
      server.kill(2);
    } catch (IOException error) {
      System.out.println(error);
    }
    System.in.read();
  }
}
