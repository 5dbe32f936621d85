import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.BackgroundCallback;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.apache.curator.retry.ExponentialBackoffRetry;

/**
 * The subprocess of holder.ts for Curator: runs the write load on each line of its input, and prints the outcome.
 * holder-loads.ts defines both formats.
 */
public class CuratorHolder implements LeaderLatchListener {
    private final String path = "/" + UUID.randomUUID();
    private final CuratorFramework client;
    private final LeaderLatch latch;
    private volatile boolean hasLost;

    private CuratorHolder(String address) throws Exception {
        client = CuratorFrameworkFactory.newClient(address, new ExponentialBackoffRetry(100, 5));
        client.start();
        client.create().forPath(path);
        latch = new LeaderLatch(client, path + "-latch");
        latch.addListener(this);
        latch.start();
        latch.await();
    }

    public static void main(String[] words) throws Exception {
        ObjectMapper json = new ObjectMapper();
        Map<String, CuratorHolder> holdersByAddress = new HashMap<>();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            JsonNode request = json.readTree(line);
            String address = request.get("address").asText();
            if (!holdersByAddress.containsKey(address)) holdersByAddress.put(address, new CuratorHolder(address));
            CuratorHolder holder = holdersByAddress.get(address);
            double elapsedMs = holder.timeWrites(request.get("calls").asInt(), new byte[request.get("bytes").asInt()]);
            holder.checkLeadership();
            System.out.println(json.writeValueAsString(Map.of("elapsedMs", elapsedMs, "failures", 0)));
        }
    }

    @Override
    public void isLeader() {}

    @Override
    public void notLeader() {
        hasLost = true;
    }

    private double timeWrites(int calls, byte[] value) throws Exception {
        CountDownLatch unanswered = new CountDownLatch(calls);
        AtomicInteger failures = new AtomicInteger();
        BackgroundCallback answered = (ignored, event) -> {
            if (event.getResultCode() != 0) failures.incrementAndGet();
            unanswered.countDown();
        };
        long startNs = System.nanoTime();
        for (int i = 0; i < calls; i++) client.setData().inBackground(answered).forPath(path, value);
        unanswered.await();
        double elapsedMs = (System.nanoTime() - startNs) / 1e6;
        if (failures.get() > 0) throw new IllegalStateException(failures + " writes failed.");
        return elapsedMs;
    }

    private void checkLeadership() throws Exception {
        client.checkExists().forPath(path);
        if (hasLost || !latch.hasLeadership()) throw new IllegalStateException("The leadership was lost.");
    }
}
