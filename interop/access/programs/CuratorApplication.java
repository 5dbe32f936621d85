import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.Callable;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import org.apache.curator.ensemble.fixed.FixedEnsembleProvider;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.CuratorWatcher;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.Stat;

/**
 * An application with a namespace. CuratorApplication ADDRESS MECHANISM USER ROOT
 * application.ts describes its commands.
 */
public class CuratorApplication {
    private static CuratorFramework client;
    private static CuratorCache cache;

    public static void main(String[] args) {
        try (Scanner input = new Scanner(System.in)) {
            while (input.hasNext()) {
                String number = input.next();
                switch (input.next()) {
                    case "start" -> start(args[0], args[1], args[2], args[3], input.next());
                    case "work" -> work();
                    case "hold" -> new InterProcessMutex(client, "/locks/job").acquire();
                    case "visit" -> visit(input.next());
                }
                System.out.println("done " + number);
            }
        } catch (Exception error) {
            error.printStackTrace();
            System.exit(1);
        }
    }

    private static void start(String address, String mechanism, String user, String root, String password) throws Exception {
        if (client != null) {
            cache.close();
            client.close();
        }
        CuratorFrameworkFactory.Builder builder = CuratorFrameworkFactory.builder()
                // Curator reads /zookeeper/config as usual, but must stay with the test's proxy. Other addresses would make it
                // replace its session, and lose its watches, at the next disconnect.
                .ensembleProvider(new FixedEnsembleProvider(address, false) {
                    @Override
                    public void setConnectionString(String ignored) {}
                })
                .namespace(root.substring(1))
                .retryPolicy(new RetryForever(100));
        if (mechanism.equals("sasl")) configureJaas(user, password);
        else builder.authorization("digest", (user + ":" + password).getBytes());
        client = builder.build();
        client.start();
        if (client.checkExists().forPath("/settings") == null) {
            client.create().forPath("/settings");
            client.create().withACL(ZooDefs.Ids.CREATOR_ALL_ACL).forPath("/private");
        }
        watch();
        cache = CuratorCache.build(client, "/settings");
        cache.listenable().addListener((type, old, node) -> System.out.println("cache " + new String(node.getData())));
        cache.start();
    }

    private static void configureJaas(String user, String password) {
        AppConfigurationEntry entry = new AppConfigurationEntry(
                "org.apache.zookeeper.server.auth.DigestLoginModule",
                AppConfigurationEntry.LoginModuleControlFlag.REQUIRED,
                Map.of("username", user, "password", password));
        Configuration.setConfiguration(new Configuration() {
            @Override
            public AppConfigurationEntry[] getAppConfigurationEntry(String section) {
                return new AppConfigurationEntry[] {entry};
            }
        });
    }

    /** Does not read again after a reconnect, so it depends on the restored watch. */
    private static void watch() throws Exception {
        CuratorWatcher watcher = event -> {
            if (event.getType() == Watcher.Event.EventType.NodeDataChanged) watch();
        };
        System.out.println("watch " + new String(client.getData().usingWatcher(watcher).forPath("/settings")));
    }

    private static void work() throws Exception {
        InterProcessMutex mutex = new InterProcessMutex(client, "/locks/job");
        mutex.acquire();
        Stat stat = new Stat();
        client.getData().storingStatIn(stat).forPath("/private");
        client.setData().withVersion(stat.getVersion()).forPath("/private");
        mutex.release();
    }

    private static void visit(String path) throws Exception {
        CuratorFramework outside = client.usingNamespace(null);
        Map<String, Callable<?>> attempts = Map.of(
                "get", () -> outside.getData().watched().forPath(path),
                "exists", () -> outside.checkExists().watched().forPath(path),
                "children", () -> outside.getChildren().watched().forPath(path),
                "addWatch", () -> outside.watchers().add().withMode(AddWatchMode.PERSISTENT_RECURSIVE).forPath("/"),
                "getAcl", () -> outside.getACL().forPath(path),
                "setAcl", () -> outside.setACL().withACL(ZooDefs.Ids.OPEN_ACL_UNSAFE).forPath(path),
                "set", () -> outside.setData().forPath(path),
                "multi", () -> outside.transaction().forOperations(outside.transactionOp().setData().forPath(path)),
                "create", () -> outside.create().forPath(path + "-copy"),
                "delete", () -> outside.delete().forPath(path));
        for (var attempt : attempts.entrySet()) {
            try {
                attempt.getValue().call();
            } catch (KeeperException.NoAuthException refusal) {
                continue;
            }
            throw new IllegalStateException(attempt.getKey() + " was allowed");
        }
    }
}
