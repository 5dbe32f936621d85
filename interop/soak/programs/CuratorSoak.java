import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.Watcher;

/** CuratorSoak SERVERS CA CERTIFICATE PATH MARKER. load.ts describes its rounds. */
public class CuratorSoak {
    public static void main(String[] args) {
        System.setProperty("zookeeper.client.secure", "true");
        System.setProperty("zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty");
        System.setProperty("zookeeper.ssl.trustStore.location", args[1]);
        System.setProperty("zookeeper.ssl.keyStore.location", args[2]);
        String path = args[3];
        var stop = CompletableFuture.runAsync(() -> new Scanner(System.in).hasNext());
        try (var resident = connect(args[0])) {
            var held = new InterProcessMutex(resident, path + "/held");
            var shared = new InterProcessMutex(resident, path + "/lock");
            held.acquire();
            for (int round = 1; !stop.isDone(); Thread.sleep(2_000)) {
                shared.acquire();
                Path marker = Files.createDirectory(Path.of(args[4]));
                Thread.sleep(100);
                Files.delete(marker);
                shared.release();

                var changed = new CountDownLatch(1);
                resident.getData().usingWatcher((Watcher) event -> {
                    if (event.getType() == Watcher.Event.EventType.NodeDataChanged) changed.countDown();
                }).forPath(path);
                try (var visitor = connect(args[0])) {
                    visitor.setData().idempotent().withVersion(round - 1).forPath(path, String.valueOf(round).getBytes());
                }
                if (!changed.await(30, TimeUnit.SECONDS)) throw new AssertionError("a watch is missed");
                if (held.getParticipantNodes().size() != 1) throw new AssertionError("the lock is lost");
                System.out.println(round++);
            }
        } catch (Throwable error) {
            error.printStackTrace();
            System.exit(1);
        }
    }

    private static CuratorFramework connect(String servers) {
        var client = CuratorFrameworkFactory.newClient(servers, new RetryForever(100));
        client.start();
        return client;
    }
}
