import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.IntStream;
import org.apache.curator.RetryPolicy;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.BackgroundCallback;
import org.apache.curator.framework.api.transaction.CuratorOp;
import org.apache.curator.framework.recipes.atomic.*;
import org.apache.curator.framework.recipes.barriers.*;
import org.apache.curator.framework.recipes.cache.*;
import org.apache.curator.framework.recipes.leader.*;
import org.apache.curator.framework.recipes.locks.*;
import org.apache.curator.framework.recipes.nodes.*;
import org.apache.curator.framework.recipes.queue.SimpleDistributedQueue;
import org.apache.curator.framework.recipes.shared.SharedCount;
import org.apache.curator.retry.BoundedExponentialBackoffRetry;
import org.apache.curator.x.discovery.*;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.data.Stat;

/** The subprocess of library-parts.ts for Curator. Its arguments are the servers' addresses. It mirrors library-loads.ts. */
public class CuratorLoads {
    interface Step {
        void run(int index) throws Exception;
    }

    interface Call {
        void send(int index, BackgroundCallback answered) throws Exception;
    }

    private static final int SESSION_COUNT = 10;
    private static final byte[] SMALL = new byte[100];
    /** Pauses like Quorate's counters after a conflict. */
    private static final RetryPolicy RETRY = new BoundedExponentialBackoffRetry(1, 200, 29);
    private static final ExecutorService THREADS = Executors.newCachedThreadPool();
    private static final Deque<AutoCloseable> OPENED = new ArrayDeque<>();
    private static String[] addresses;

    public static void main(String[] words) throws Exception {
        addresses = words;
        List<CuratorFramework> sessions = IntStream.range(0, SESSION_COUNT).mapToObj(CuratorLoads::connect).toList();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        ObjectMapper json = new ObjectMapper();
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            try {
                System.out.println(time(json.readTree(line), sessions));
            } catch (Exception error) {
                System.out.println(json.writeValueAsString(error.toString()));
            }
        }
        System.exit(0);
    }

    private static CuratorFramework connect(int index) {
        CuratorFramework zk = CuratorFrameworkFactory.builder()
            .connectString(addresses[index % addresses.length]).retryPolicy(RETRY).ensembleTracker(false).build();
        zk.start();
        return zk;
    }

    private static double time(JsonNode request, List<CuratorFramework> sessions) throws Exception {
        pipeline(SESSION_COUNT, (i, answered) -> sessions.get(i).sync().inBackground(answered).forPath("/"));
        int steps = request.get("steps").asInt();
        List<Callable<Void>> workers = new ArrayList<>();
        for (int i = 0; i < request.get("workers").asInt(); i++) {
            CuratorFramework zk = sessions.get(i % SESSION_COUNT);
            Step step = prepare(request.get("load").asText(), zk, request.get("path").asText(), request.get("size").asInt());
            workers.add(() -> {
                for (int index = 0; index < steps; index++) step.run(index);
                return null;
            });
        }
        long startNs = System.nanoTime();
        for (Future<Void> worker : THREADS.invokeAll(workers)) worker.get();
        double elapsedMs = (System.nanoTime() - startNs) / 1e6;
        while (!OPENED.isEmpty()) OPENED.pop().close();
        return elapsedMs;
    }

    private static Step prepare(String load, CuratorFramework zk, String path, int size) throws Exception {
        byte[] value = new byte[size];
        return switch (load) {
            case "session" -> i -> {
                try (CuratorFramework session = connect(0)) {
                    session.checkExists().forPath("/");
                }
            };
            case "get" -> {
                zk.setData().forPath(path, value);
                yield i -> zk.getData().forPath(path);
            }
            case "getMany" -> i -> pipeline(size, (n, answered) -> zk.getData().inBackground(answered).forPath(path));
            case "exists" -> i -> zk.checkExists().forPath(path);
            case "set" -> i -> zk.setData().forPath(path, value);
            case "setMany" -> i -> pipeline(size, (n, answered) -> zk.setData().inBackground(answered).forPath(path, SMALL));
            case "createDelete" -> i ->
                zk.delete().forPath(zk.create().withMode(CreateMode.PERSISTENT_SEQUENTIAL).forPath(path + "/n", SMALL));
            case "update" -> i -> {
                Stat stat = new Stat();
                zk.getData().storingStatIn(stat).forPath(path);
                zk.setData().withVersion(stat.getVersion()).forPath(path, SMALL);
            };
            case "transaction" -> i -> {
                List<CuratorOp> writes = new ArrayList<>();
                for (int n = 0; n < size; n++) writes.add(zk.transactionOp().setData().forPath(path, SMALL));
                zk.transaction().forOperations(writes);
            };
            case "children" -> i -> require(zk.getChildren().forPath(path).size() == size);
            case "childrenWithValues" -> i -> {
                List<String> names = zk.getChildren().forPath(path);
                pipeline(size, (n, answered) -> zk.getData().inBackground(answered).forPath(path + "/" + names.get(n)));
            };
            case "watch" -> i -> {
                CountDownLatch changed = new CountDownLatch(1);
                zk.checkExists().usingWatcher((Watcher) event -> changed.countDown()).forPath(path);
                zk.setData().forPath(path, SMALL);
                changed.await();
            };
            case "deleteTree" -> i -> {
                List<CuratorOp> writes = new ArrayList<>(List.of(zk.transactionOp().create().forPath(path + "/tree", SMALL)));
                for (int n = 0; n < size; n++) writes.add(zk.transactionOp().create().forPath(path + "/tree/" + n, SMALL));
                zk.transaction().forOperations(writes);
                zk.delete().deletingChildrenIfNeeded().forPath(path + "/tree");
            };
            default -> prepareCoordination(load, zk, path, size);
        };
    }

    private static Step prepareCoordination(String load, CuratorFramework zk, String path, int size) throws Exception {
        return switch (load) {
            case "mutex" -> cycleOf(new InterProcessMutex(zk, path));
            case "readLock" -> cycleOf(new InterProcessReadWriteLock(zk, path).readLock());
            case "writeLock" -> cycleOf(new InterProcessReadWriteLock(zk, path).writeLock());
            case "semaphore" -> {
                InterProcessSemaphoreV2 semaphore = new InterProcessSemaphoreV2(zk, path, 3);
                yield i -> semaphore.acquire().close();
            }
            case "multiLock" -> cycleOf(new InterProcessMultiLock(zk, IntStream.range(0, size).mapToObj(n -> path + "/" + n).toList()));
            case "latch" -> i -> {
                try (LeaderLatch latch = new LeaderLatch(zk, path)) {
                    latch.start();
                    latch.await();
                }
            };
            case "leader" -> i -> require(new LeaderLatch(zk, path).getLeader().isLeader());
            case "selector" -> {
                Semaphore turns = new Semaphore(0);
                LeaderSelector selector = open(new LeaderSelector(zk, path, new LeaderSelectorListenerAdapter() {
                    public void takeLeadership(CuratorFramework ignored) {
                        turns.release();
                    }
                }));
                selector.autoRequeue();
                yield i -> {
                    if (i == 0) selector.start();
                    turns.acquire();
                };
            }
            case "barrier" -> i -> {
                DistributedBarrier barrier = new DistributedBarrier(zk, path + "/barrier");
                barrier.setBarrier();
                Future<Boolean> passed = THREADS.submit(() -> barrier.waitOnBarrier(1, TimeUnit.MINUTES));
                new DistributedBarrier(zk, path + "/barrier").removeBarrier();
                require(passed.get());
            };
            case "doubleBarrier" -> round -> {
                DistributedDoubleBarrier barrier = new DistributedDoubleBarrier(zk, path + "/" + round, size);
                require(barrier.enter(10, TimeUnit.SECONDS) && barrier.leave(10, TimeUnit.SECONDS));
            };
            default -> prepareData(load, zk, path, size);
        };
    }

    private static Step prepareData(String load, CuratorFramework zk, String path, int size) throws Exception {
        DistributedAtomicLong number = new DistributedAtomicLong(zk, path + "/number", RETRY);
        return switch (load) {
            case "increment" -> i -> require(number.increment().succeeded());
            case "cachedNumbers" -> {
                CachedAtomicLong numbers = new CachedAtomicLong(number, 1_000);
                yield i -> require(numbers.next().succeeded());
            }
            case "sharedCount" -> {
                SharedCount count = open(new SharedCount(zk, path + "/count", 0));
                count.start();
                yield count::setCount;
            }
            case "queue" -> {
                SimpleDistributedQueue items = new SimpleDistributedQueue(zk, path);
                yield i -> {
                    items.offer(SMALL);
                    items.take();
                };
            }
            case "cacheLoad" -> i -> {
                try (CuratorCache copy = loadedCache(zk, path)) {
                    require(copy.size() == size + 1);
                }
            };
            case "cacheUpdate" -> {
                Semaphore changes = new Semaphore(0);
                open(loadedCache(zk, path)).listenable().addListener((type, before, after) -> changes.release());
                yield i -> {
                    zk.setData().forPath(path, SMALL);
                    changes.acquire();
                };
            }
            default -> prepareMembership(load, zk, path, size);
        };
    }

    private static Step prepareMembership(String load, CuratorFramework zk, String path, int size) throws Exception {
        return switch (load) {
            case "persistentNode" -> i -> {
                try (PersistentNode node = new PersistentNode(zk, CreateMode.EPHEMERAL, false, path + "/node", SMALL)) {
                    node.start();
                    require(node.waitForInitialCreate(1, TimeUnit.MINUTES));
                }
            };
            // GroupMember consists of these two, and has no way to wait for them.
            case "group" -> i -> {
                try (PersistentNode node = new PersistentNode(zk, CreateMode.EPHEMERAL, false, path + "/member", SMALL)) {
                    node.start();
                    try (CuratorCache members = loadedCache(zk, path)) {
                        require(node.waitForInitialCreate(1, TimeUnit.MINUTES) && members.size() > size);
                    }
                }
            };
            case "register" -> {
                ServiceDiscovery<Void> discovery = startedDiscovery(zk, path);
                yield i -> {
                    ServiceInstance<Void> instance = new ServiceInstance<>(
                        "api", UUID.randomUUID().toString(), null, 80, null, null, 0, ServiceType.DYNAMIC, null);
                    discovery.registerService(instance);
                    discovery.unregisterService(instance);
                };
            }
            case "provider" -> {
                ServiceProvider<Void> provider = open(startedDiscovery(zk, path).serviceProviderBuilder().serviceName("api").build());
                provider.start();
                yield i -> require(provider.getInstance() != null);
            }
            default -> throw new IllegalArgumentException("There is no load " + load + ".");
        };
    }

    private static Step cycleOf(InterProcessLock lock) {
        return i -> {
            lock.acquire();
            lock.release();
        };
    }

    private static void pipeline(int count, Call call) throws Exception {
        BlockingQueue<Integer> resultCodes = new LinkedBlockingQueue<>();
        for (int i = 0; i < count; i++) call.send(i, (zk, event) -> resultCodes.add(event.getResultCode()));
        for (int i = 0; i < count; i++) require(resultCodes.take() == 0);
    }

    private static CuratorCache loadedCache(CuratorFramework zk, String path) throws Exception {
        CuratorCache copy = CuratorCache.build(zk, path);
        CountDownLatch loaded = new CountDownLatch(1);
        copy.listenable().addListener(CuratorCacheListener.builder().forInitialized(loaded::countDown).build());
        copy.start();
        loaded.await();
        return copy;
    }

    private static ServiceDiscovery<Void> startedDiscovery(CuratorFramework zk, String path) throws Exception {
        ServiceDiscovery<Void> discovery = open(ServiceDiscoveryBuilder.builder(Void.class).client(zk).basePath(path).build());
        discovery.start();
        return discovery;
    }

    /** Closes the recipe after the run. */
    private static <R extends AutoCloseable> R open(R recipe) {
        OPENED.push(recipe);
        return recipe;
    }

    private static void require(boolean isRight) {
        if (!isRight) throw new IllegalStateException("The result is wrong or incomplete.");
    }
}
