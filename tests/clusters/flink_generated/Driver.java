import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.flink.api.common.JobID;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.jobgraph.JobGraph;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;

/**
 * Runs the job in each of the given folders twice, by the scripts clean.txt and fault.txt, and writes
 * what the store shows to clean.out and fault.out. No checkpoint comes unless the script takes it.
 */
public final class Driver {
    /** The outputs that the clean run had written at its `mark`. */
    private static int marked;

    private final MiniCluster cluster;
    private final Job job;
    private final JobID id;
    private final Gates gates = new Gates();

    private Driver(MiniCluster cluster, Job job) throws Exception {
        this.cluster = cluster;
        this.job = job;
        Gates.current = gates;
        JobGraph graph = job.graph();
        id = cluster.submitJob(graph).get().getJobID();
        Gates.await("the start", () -> gates.starts.get() == job.partitions);
    }

    private void execute(String[] words) throws Exception {
        switch (words[0]) {
            case "release" -> release(Integer.parseInt(words[1]));
            case "checkpoint" -> checkpoint();
            case "skewed-checkpoint" -> skewedCheckpoint(words[1], Integer.parseInt(words[2]));
            case "attempt-checkpoint" -> {
                var attempt = cluster.triggerCheckpoint(id);
                Gates.await("the checkpoint or the flush", () -> attempt.isDone() || gates.isBlocked);
            }
            case "mark" -> marked = gates.received.get();
            case "await-mark" -> Gates.await("the outputs", () -> gates.received.get() >= marked);
            case "down" -> gates.isDown = true;
            case "expire" -> gates.prepared.clear();
            case "up" -> gates.isDown = false;
            case "crash" -> {
                gates.crash.set(true);
                Gates.await("the restart", () -> gates.starts.get() == 2 * job.partitions);
            }
            default -> throw new IllegalArgumentException(words[0]);
        }
    }

    private void release(int limit) throws InterruptedException {
        gates.limit = limit;
        Gates.await("the sources", () -> gates.next.entrySet().stream()
                .allMatch(next -> next.getValue() == limit || next.getKey().equals(gates.held)));
    }

    /** When it is complete, all operators have processed what the sources had emitted. */
    private void checkpoint() throws InterruptedException {
        // Flink refuses a checkpoint until all tasks run.
        Gates.await("a checkpoint", () -> cluster.triggerCheckpoint(id)
                .handle((path, error) -> error == null).join());
        long transaction = gates.lastTransaction.get();
        Gates.await("the commit", () -> !gates.prepared.containsKey(transaction));
    }

    /** One partition sends its barrier only after the others have gone on to `limit`. */
    private void skewedCheckpoint(String partition, int limit) throws Exception {
        gates.held = partition;
        Gates.await("the hold", () -> gates.isHolding);
        int others = gates.snapshots.get() + job.partitions - 1;
        CompletableFuture<String> checkpoint = cluster.triggerCheckpoint(id);
        Gates.await("the other barriers", () -> gates.snapshots.get() == others);
        release(limit);
        // Aligned tasks take none of these events, so there is nothing to wait for. If the time is too
        // short, fewer of them count twice.
        Thread.sleep(200);
        gates.held = "";
        checkpoint.get();
    }

    private List<String> finish() throws Exception {
        release(job.events.size() + 1);
        checkpoint();
        cluster.cancelJob(id).get();
        cluster.requestJobResult(id).get();
        return gates.visible;
    }

    public static void main(String[] folders) throws Exception {
        Configuration configuration = new Configuration();
        for (String key : List.of("rest.bind-address", "jobmanager.bind-host", "taskmanager.bind-host")) {
            configuration.setString(key, "127.0.0.1");
        }
        configuration.setString("rest.bind-port", "0");
        var cluster = new MiniCluster(new MiniClusterConfiguration.Builder()
                .setConfiguration(configuration).setNumSlotsPerTaskManager(2).build());
        int code = 1;
        try {
            cluster.start();
            for (String name : folders) {
                Path folder = Path.of(name);
                Job job = new Job(Files.readAllLines(folder.resolve("job.txt")));
                for (String run : List.of("clean", "fault")) {
                    System.out.println(name + ": " + run);
                    Driver driver = new Driver(cluster, job);
                    for (String line : Files.readAllLines(folder.resolve(run + ".txt"))) {
                        driver.execute(line.split(" "));
                    }
                    Files.write(folder.resolve(run + ".out"), driver.finish());
                }
            }
            code = 0;
        } catch (Exception error) {
            error.printStackTrace();
            for (var job : cluster.listJobs().get()) {
                var history = cluster.getExecutionGraphInfo(job.getJobId()).get().getExceptionHistory();
                history.forEach(failure -> System.err.println(failure.getExceptionAsString()));
            }
        }
        cluster.closeAsync().get();
        System.exit(code);
    }
}
