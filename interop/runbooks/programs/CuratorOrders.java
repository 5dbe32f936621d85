import java.util.ArrayList;
import java.util.List;
import java.util.Scanner;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.queue.SimpleDistributedQueue;
import org.apache.curator.retry.RetryForever;

/** CuratorOrders SERVERS CA CERTIFICATE LOGIN ROOT. application.ts describes its commands. */
public class CuratorOrders {
    private final String root;
    /** The first two belong to the latches. */
    private final List<CuratorFramework> clients = new ArrayList<>();
    private final LeaderLatch[] latches = new LeaderLatch[2];
    private final CuratorFramework client;
    private final CuratorCache settings;
    private final SimpleDistributedQueue queue;

    public static void main(String[] args) {
        System.setProperty("zookeeper.client.secure", "true");
        System.setProperty("zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty");
        System.setProperty("zookeeper.ssl.trustStore.location", args[1]);
        System.setProperty("zookeeper.ssl.keyStore.location", args[2]);
        try (Scanner input = new Scanner(System.in)) {
            CuratorOrders orders = new CuratorOrders(args[0], args[3], args[4]);
            while (input.hasNext()) System.out.println(input.next() + ": " + String.join(" ", orders.answer(input)));
        } catch (Throwable error) {
            error.printStackTrace();
            System.exit(1);
        }
    }

    private CuratorOrders(String servers, String login, String root) throws Exception {
        this.root = root;
        for (int index = 0; index < 3; index++) {
            clients.add(CuratorFrameworkFactory.builder()
                    .connectString(servers)
                    .authorization("digest", login.getBytes())
                    .retryPolicy(new RetryForever(100))
                    .build());
            clients.get(index).start();
        }
        client = clients.get(2);
        client.create().creatingParentsIfNeeded().forPath(root + "/settings");
        // The latches would create a container, which can vanish while they have no session.
        client.create().forPath(root + "/leader");
        settings = CuratorCache.build(client, root + "/settings");
        settings.start();
        queue = new SimpleDistributedQueue(client, root + "/queue");
        for (int index = 0; index < latches.length; index++) contend(index);
    }

    private void contend(int index) throws Exception {
        if (latches[index] != null) latches[index].close();
        latches[index] = new LeaderLatch(clients.get(index), root + "/leader");
        latches[index].start();
    }

    private List<String> answer(Scanner input) throws Exception {
        List<String> words = new ArrayList<>();
        switch (input.next()) {
            case "sessions" -> {
                for (CuratorFramework each : clients) {
                    var connection = each.getZookeeperClient();
                    if (connection.isConnected()) words.add("0x" + Long.toHexString(connection.getZooKeeper().getSessionId()));
                }
            }
            case "contenders" -> words.addAll(client.getChildren().forPath(root + "/leader"));
            case "leaders" -> {
                for (int index = 0; index < latches.length; index++) {
                    if (latches[index].hasLeadership()) words.add(String.valueOf(index));
                }
            }
            case "settings" -> settings.get(root + "/settings").ifPresent(node -> words.add(new String(node.getData())));
            case "drain" -> {
                for (byte[] item = queue.poll(); item != null; item = queue.poll()) words.add(new String(item));
            }
            case "resign" -> contend(input.nextInt());
            case "set" -> client.setData().forPath(root + "/settings", input.next().getBytes());
            case "put" -> queue.offer(input.next().getBytes());
        }
        return words;
    }
}
