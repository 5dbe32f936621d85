import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Runs Quorate on free ports: for each test in an instance field with {@code @RegisterExtension},
 * or for the whole class in a static one. Copy this file into your tests. It needs Java 11, a POSIX
 * shell, and the {@code quorate} command on the PATH or in $QUORATE.
 */
public final class QuorateExtension
    implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
  private static final int TIMEOUT_MS = 60_000;

  // Stops the servers and removes their data when standard input closes.
  // The shell outlives a JVM that is killed.
  private static final String GUARD = String.join("\n",
      "command -v \"$1\" >/dev/null || { echo \"Cannot find the command \\\"$1\\\". Add Quorate's"
          + " bin directory to PATH, or set QUORATE to the command's path.\"; exit; }",
      "dir=$(mktemp -d) || exit",
      "exec 3<&0",
      "\"$@\" --data-dir \"$dir\" & ensemble=$!",
      "trap '' HUP INT TERM PIPE",
      "(read -r line <&3; kill $ensemble) >/dev/null 2>&1 &",
      "wait $ensemble",
      "kill -9 $! 2>/dev/null",
      "rm -rf \"$dir\"");

  private final List<String> command = new ArrayList<>();
  private volatile String output;
  private ExtensionContext owner;
  private Process process;
  private BufferedReader lines;

  /** Takes the number of servers, and further options of {@code quorate ensemble}. */
  public QuorateExtension(int size, String... options) {
    // In a session of its own, the shell also survives a kill of the JVM's process group.
    if (Files.isExecutable(Path.of("/usr/bin/setsid"))) command.add("/usr/bin/setsid");
    String quorate = System.getenv().getOrDefault("QUORATE", "quorate");
    command.addAll(List.of("/bin/sh", "-c", GUARD, "sh", quorate, "ensemble"));
    command.addAll(List.of("--size", String.valueOf(size), "--client-port", "0"));
    command.addAll(List.of(options));
  }

  public String connectString() {
    return last("connection string: (\\S+)");
  }

  /** Returns the ID of the leader, or of the only server. Waits for an election. */
  public int leader() throws InterruptedException {
    String[] addresses = connectString().split(",");
    for (long start = System.nanoTime(); isInTime(start); Thread.sleep(50)) {
      for (int i = 0; i < addresses.length; i++) {
        String[] address = addresses[i].split(":");
        try (Socket socket = new Socket(address[0], Integer.parseInt(address[1]))) {
          socket.setSoTimeout(5_000);
          socket.getOutputStream().write("srvr".getBytes(UTF_8));
          String status = new String(socket.getInputStream().readAllBytes(), UTF_8);
          if (status.contains("Mode: leader") || status.contains("Mode: standalone")) return i + 1;
        } catch (IOException ignored) {
          // This server is restarting.
        }
      }
    }
    throw new IllegalStateException("Quorate has no leader:\n" + output);
  }

  /** Kills the leader with SIGKILL, and waits until it has restarted and serves again. */
  public synchronized void killLeader() throws IOException, InterruptedException {
    String server = "server " + leader();
    long pid = Long.parseLong(last(server + " .*process (\\d+)"));
    ProcessHandle.of(pid).orElseThrow().destroyForcibly();
    readUntil(server + " is serving again");
  }

  /** Expires a session, and waits until the leader has deleted its ephemeral nodes. */
  public synchronized void expire(long sessionId) throws IOException, InterruptedException {
    String password = Files.readString(Path.of(last("password in (.+)"))).trim();
    String login = Base64.getEncoder().encodeToString(("admin:" + password).getBytes(UTF_8));
    String admin = last("server " + leader() + " .*(http://\\S+)");
    URI session = URI.create(admin + "/v1/sessions/0x" + Long.toHexString(sessionId));
    var request = (HttpURLConnection) session.toURL().openConnection(Proxy.NO_PROXY);
    request.setRequestMethod("DELETE");
    request.setRequestProperty("Authorization", "Basic " + login);
    request.setReadTimeout(TIMEOUT_MS);
    if (request.getResponseCode() == 204) return;
    String reason = new String(request.getErrorStream().readAllBytes(), UTF_8);
    throw new IOException("Cannot expire the session: " + reason);
  }

  @Override
  public synchronized void beforeAll(ExtensionContext context) throws IOException {
    if (owner != null) return;
    process = new ProcessBuilder(command).redirectErrorStream(true).start();
    lines = new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8));
    owner = context;
    output = "";
    readUntil("connection string: ");
  }

  @Override
  public synchronized void afterAll(ExtensionContext context) throws IOException {
    if (owner != context) return;
    owner = null;
    process.getOutputStream().close();
    process.onExit().join();
  }

  @Override
  public void beforeEach(ExtensionContext context) throws IOException {
    beforeAll(context);
  }

  @Override
  public void afterEach(ExtensionContext context) throws IOException {
    afterAll(context);
  }

  private String last(String pattern) {
    if (output == null) throw new IllegalStateException("Quorate has not started yet.");
    var matches = Pattern.compile(pattern).matcher(output).results();
    return matches.reduce((earlier, later) -> later).orElseThrow().group(1);
  }

  private void readUntil(String text) throws IOException {
    // The command keeps printing lines while a server is not serving.
    long start = System.nanoTime();
    for (String line; isInTime(start) && (line = lines.readLine()) != null; ) {
      output += line + "\n";
      if (line.contains(text)) return;
    }
    throw new IOException("Quorate did not start:\n" + output);
  }

  private static boolean isInTime(long startNanos) {
    return System.nanoTime() - startNanos < TIMEOUT_MS * 1_000_000L;
  }
}
