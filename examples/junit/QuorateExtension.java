import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Runs Quorate on free ports: for each test in an instance field with {@code @RegisterExtension},
 * or for the whole class in a static one. Copy this file into your tests. It needs Java 11, and the
 * {@code quorate} command on the PATH or in $QUORATE. Servers have the IDs 1, 2 and so on.
 *
 * <p>Classes that inherit one static field share its servers while they run at the same time. A
 * class that starts after the others have ended gets new servers.
 */
public final class QuorateExtension
    implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
  private static final AtomicLong lastId = new AtomicLong();

  private final String name = "servers" + lastId.incrementAndGet();
  private final List<String> arguments = new ArrayList<>();
  /** The running classes and tests that use the servers. The last one to end closes them. */
  private final Set<ExtensionContext> users = new HashSet<>();
  private volatile String connectString;

  /** Takes the number of servers, and the options in {@code quorate test-servers --help}. */
  public QuorateExtension(int size, String... options) {
    arguments.add(String.valueOf(size));
    arguments.addAll(List.of(options));
  }

  /** Adds a line to every server's zoo.cfg. */
  public QuorateExtension set(String key, Object value) {
    if (connectString != null) throw new IllegalStateException("Quorate has started already.");
    arguments.addAll(List.of("--set", key + "=" + value));
    return this;
  }

  public String connectString() {
    if (connectString == null) throw new IllegalStateException("Quorate has not started yet.");
    return connectString;
  }

  /** Returns the ID of the leader, or of the only server. Waits for an election. */
  public int leader() throws InterruptedException {
    try {
      return Integer.parseInt(ask("leader", ""));
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  /** Stops a server as a power failure would. It stays down until {@link #start}. */
  public void kill(int id) throws IOException, InterruptedException {
    ask("kill", id);
  }

  /** Starts a killed server with its port and data, and waits until it serves if it has a quorum. */
  public void start(int id) throws IOException, InterruptedException {
    ask("start", id);
  }

  /** Kills the leader, and waits until it has restarted and serves again. */
  public synchronized void killLeader() throws IOException, InterruptedException {
    int leader = leader();
    kill(leader);
    start(leader);
  }

  /** Expires a session, and waits until the leader has deleted its ephemeral nodes. */
  public void expire(long sessionId) throws IOException, InterruptedException {
    ask("expire", sessionId);
  }

  @Override
  public synchronized void beforeAll(ExtensionContext context)
      throws IOException, InterruptedException {
    if (users.isEmpty()) connectString = ask("open", String.join("\t", arguments));
    users.add(context);
  }

  @Override
  public synchronized void afterAll(ExtensionContext context)
      throws IOException, InterruptedException {
    if (!users.remove(context) || !users.isEmpty()) return;
    connectString = null;
    ask("close", "");
  }

  @Override
  public void beforeEach(ExtensionContext context) throws IOException, InterruptedException {
    beforeAll(context);
  }

  @Override
  public void afterEach(ExtensionContext context) throws IOException, InterruptedException {
    afterAll(context);
  }

  private String ask(String command, Object operands) throws IOException, InterruptedException {
    return Host.shared().ask(command + "\t" + name + "\t" + operands);
  }

  /** The process that runs the servers of all tests. It ends with the JVM, which holds its input. */
  private static final class Host {
    private static final int TIMEOUT_SECONDS = 60;
    private static Host shared;

    private final Process process;
    private final Map<String, CompletableFuture<String>> replyByTag = new ConcurrentHashMap<>();
    private final CompletableFuture<String> ended = new CompletableFuture<>();

    static synchronized Host shared() throws IOException {
      if (shared == null || shared.ended.isDone()) shared = new Host();
      return shared;
    }

    private Host() throws IOException {
      String quorate = System.getenv().getOrDefault("QUORATE", "quorate");
      try {
        process = new ProcessBuilder(quorate, "test-servers").redirectErrorStream(true).start();
      } catch (IOException cause) {
        throw new IOException("Cannot find the command \"" + quorate + "\". Add Quorate's bin"
            + " directory to PATH, or set QUORATE to the command's path.", cause);
      }
      Thread reader = new Thread(this::readReplies, "quorate");
      reader.setDaemon(true);
      reader.start();
      // An exiting JVM waits 300 ms for threads that are blocked on another process.
      Runtime.getRuntime().addShutdownHook(new Thread(process::destroy));
    }

    String ask(String request) throws IOException, InterruptedException {
      String tag = "request" + lastId.incrementAndGet();
      var reply = new CompletableFuture<String>();
      replyByTag.put(tag, reply);
      send(tag + "\t" + request + "\n");
      try {
        return reply.applyToEither(ended, result -> result).get(TIMEOUT_SECONDS, SECONDS);
      } catch (ExecutionException error) {
        throw new IOException(error.getCause().getMessage(), error.getCause());
      } catch (TimeoutException error) {
        throw new IOException("Quorate did not answer within " + TIMEOUT_SECONDS + " s.", error);
      }
    }

    private synchronized void send(String line) {
      try {
        process.getOutputStream().write(line.getBytes(UTF_8));
        process.getOutputStream().flush();
      } catch (IOException ignored) {
        // The process has ended, which the reader reports with its output.
      }
    }

    private void readReplies() {
      var output = new StringBuilder();
      try (var lines = new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8))) {
        for (String line; (line = lines.readLine()) != null; ) {
          String[] words = line.split("\t", 3);
          var reply = replyByTag.remove(words[0]);
          if (reply == null) output.append(line).append('\n');
          else if (words[1].equals("ok")) reply.complete(words[2]);
          else reply.completeExceptionally(new IOException(words[2]));
        }
      } catch (IOException error) {
        output.append(error);
      }
      ended.completeExceptionally(new IOException("Quorate did not start, or has ended:\n" + output));
    }
  }
}
