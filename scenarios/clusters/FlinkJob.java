// The job of flink.toml: reads a log, keeps a running count per key, and writes one line for each
// input, "OFFSET VALUE COUNT". `scenarios/clusters/install flink` compiles it.

import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.serialization.SimpleStringEncoder;
import org.apache.flink.api.common.state.ListState;
import org.apache.flink.api.common.state.ListStateDescriptor;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.api.connector.sink2.SinkWriter;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.connector.file.sink.FileSink;
import org.apache.flink.core.fs.Path;
import org.apache.flink.runtime.state.FunctionInitializationContext;
import org.apache.flink.runtime.state.FunctionSnapshotContext;
import org.apache.flink.streaming.api.checkpoint.CheckpointedFunction;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.filesystem.bucketassigners.BasePathBucketAssigner;
import org.apache.flink.streaming.api.functions.sink.filesystem.rollingpolicies.OnCheckpointRollingPolicy;
import org.apache.flink.streaming.api.functions.source.legacy.SourceFunction;

public class FlinkJob {
    /** As in flink_client.py, which checks the counts. */
    static final long KEYS = 10;

    public static void main(String[] arguments) throws Exception {
        String run = System.getenv("RUN");
        var environment = StreamExecutionEnvironment.getExecutionEnvironment();
        environment
                .addSource(new Log(run + "/log", Boolean.parseBoolean(System.getenv("REPLAY"))))
                .keyBy(input -> input.f0 % KEYS, Types.LONG)
                .map(new Count())
                .sinkTo(sink(System.getenv("SINK"), run + "/output"));
        environment.execute("keyed-count");
    }

    static Sink<String> sink(String kind, String folder) {
        return switch (kind) {
            case "append" -> new Append(folder + "/lines");
            // Its files are hidden until their checkpoint is complete.
            case "transactional" ->
                    FileSink.forRowFormat(new Path(folder), new SimpleStringEncoder<String>())
                            .withBucketAssigner(new BasePathBucketAssigner<>())
                            .withRollingPolicy(OnCheckpointRollingPolicy.build())
                            .build();
            default -> throw new IllegalArgumentException(
                    "vars.SINK is \"" + kind + "\"; write \"append\" or \"transactional\"");
        };
    }

    /** Follows a file of 64-bit values, as a consumer follows a partition. Emits (offset, value). */
    static class Log implements SourceFunction<Tuple2<Long, Long>>, CheckpointedFunction {
        private final String path;
        private final boolean replays;
        private transient ListState<Long> saved;
        private long offset;
        private volatile boolean cancelled;

        Log(String path, boolean replays) {
            this.path = path;
            this.replays = replays;
        }

        @Override
        public void initializeState(FunctionInitializationContext context) throws Exception {
            var descriptor = new ListStateDescriptor<>("offset", Types.LONG);
            saved = context.getOperatorStateStore().getListState(descriptor);
            for (long restored : saved.get()) {
                offset = replays ? restored : new File(path).length() / Long.BYTES;
            }
        }

        @Override
        public void snapshotState(FunctionSnapshotContext context) throws Exception {
            saved.update(List.of(offset));
        }

        @Override
        public void run(SourceContext<Tuple2<Long, Long>> context) throws Exception {
            // For `leads` in flink.toml.
            File running = new File("/run/job-is-running");
            running.createNewFile();
            try (var log = new RandomAccessFile(path, "rw")) {
                log.seek(offset * Long.BYTES);
                while (!cancelled) {
                    if (offset >= log.length() / Long.BYTES) {
                        Thread.sleep(5);
                        continue;
                    }
                    long value = log.readLong();
                    synchronized (context.getCheckpointLock()) {
                        context.collect(Tuple2.of(offset++, value));
                    }
                }
            } finally {
                running.delete();
            }
        }

        @Override
        public void cancel() {
            cancelled = true;
        }
    }

    static class Count extends RichMapFunction<Tuple2<Long, Long>, String> {
        private transient ValueState<Long> count;

        @Override
        public void open(OpenContext context) {
            count = getRuntimeContext().getState(new ValueStateDescriptor<>("count", Types.LONG));
        }

        @Override
        public String map(Tuple2<Long, Long> input) throws IOException {
            count.update(count.value() == null ? 1 : count.value() + 1);
            return input.f0 + " " + input.f1 + " " + count.value();
        }
    }

    /** Writes each line at once, and takes no part in checkpoints. */
    static class Append implements Sink<String> {
        private final String path;

        Append(String path) {
            this.path = path;
        }

        @Override
        public SinkWriter<String> createWriter(WriterInitContext context) throws IOException {
            var file = new FileOutputStream(path, true);
            return new SinkWriter<>() {
                @Override
                public void write(String line, Context context) throws IOException {
                    file.write((line + "\n").getBytes(StandardCharsets.UTF_8));
                }

                @Override
                public void flush(boolean endOfInput) {}

                @Override
                public void close() throws IOException {
                    file.close();
                }
            };
        }
    }
}
