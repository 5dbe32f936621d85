import java.io.File;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;

/**
 * Writes a snapshot in which the sequence counter of each path is two creates away from its limit.
 * ExhaustedCounters DATA_DIRECTORY PATH...
 */
public class ExhaustedCounters {
    public static void main(String[] words) throws Exception {
        DataTree tree = new DataTree();
        for (int i = 1; i < words.length; i++)
            tree.createNode(words[i], new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, 0, -1, 1, 0);
        for (int i = 1; i < words.length; i++) tree.setCversionPzxid(words[i], Integer.MAX_VALUE - 2, 1);
        tree.lastProcessedZxid = 1;
        File directory = new File(words[0]);
        new FileTxnSnapLog(directory, directory).save(tree, new ConcurrentHashMap<>(), true);
        System.out.println("written");
    }
}
