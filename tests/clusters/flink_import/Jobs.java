// The Flink jobs that are imported and disturbed: Jobs orders|sensors|tables OUTPUT_FOLDER
//
// The two of compare.py write one line for each output: its identity, when its input was due, when
// it was written, and the instances that it passed. That is all that downtime and duplicates are
// computed from. The job of tables.py writes the numbers of its inputs into file tables.

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.api.connector.sink2.SinkWriter;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.api.connector.source.Boundedness;
import org.apache.flink.api.connector.source.ReaderOutput;
import org.apache.flink.api.connector.source.SourceReader;
import org.apache.flink.api.connector.source.SourceReaderContext;
import org.apache.flink.api.connector.source.lib.NumberSequenceSource;
import org.apache.flink.api.connector.source.lib.NumberSequenceSource.NumberSequenceSplit;
import org.apache.flink.api.connector.source.lib.util.IteratorSourceReader;
import org.apache.flink.core.io.InputStatus;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.util.NumberSequenceIterator;

public class Jobs {
    static final int PARALLELISM = 2;
    /** The numbers of a log's partition n start at n times this. */
    static final long PARTITION = 1L << 40;
    /** With profiles of 8 kB, these customers make 240 MB of state. */
    static final int CUSTOMERS = 30_000;
    static final int PROFILE_BYTES = 8_000;

    public static void main(String[] arguments) throws Exception {
        var environment = StreamExecutionEnvironment.getExecutionEnvironment();
        environment.setParallelism(PARALLELISM);
        switch (arguments[0]) {
            case "orders" -> orders(environment, arguments[1]);
            case "sensors" -> sensors(environment, arguments[1]);
            case "tables" -> tables(environment, arguments[1]);
            default -> throw new IllegalArgumentException("no job is named " + arguments[0]);
        }
        environment.execute(arguments[0]);
    }

    /** Two shuffles, large state, and a filter that keeps 40 %. */
    static void orders(StreamExecutionEnvironment environment, String output) {
        environment.enableCheckpointing(8_000);
        read(environment, "orders", 2_000)
                .keyBy(order -> order.number % CUSTOMERS, Types.LONG)
                .map(new Profile())
                .name("add profile")
                .filter(order -> order.number % 5 < 2)
                .name("large orders")
                .keyBy(order -> order.number % 997, Types.LONG)
                .map(new Total())
                .name("totals")
                .sinkTo(new Lines(output))
                .name("jdbc:postgresql://shop:hunter2@db/orders");
    }

    /** Two sources and no shuffle, so that a failure restarts only one of the two pipelines. */
    static void sensors(StreamExecutionEnvironment environment, String output) {
        environment.enableCheckpointing(5_000);
        read(environment, "temperature", 900)
                .union(read(environment, "pressure", 300))
                .map(new Calibrate())
                .name("calibrate")
                .sinkTo(new Lines(output))
                .name("readings");
    }

    /**
     * SQL writes 400, 200 and 100 rows a second into a plain, a partitioned and a compacted table,
     * each of which has its own operators behind the writer. The profiles make 40 MB of state.
     */
    static void tables(StreamExecutionEnvironment environment, String output) {
        environment.enableCheckpointing(10_000);
        DataStream<Long> visits = read(environment, "visits", 400)
                .keyBy(visit -> visit.number % 5_000, Types.LONG)
                .map(new Profile())
                .name("add profile")
                .map(visit -> visit.number, Types.LONG)
                .name("number");
        var sql = StreamTableEnvironment.create(environment);
        sql.createTemporaryView("visits", sql.fromDataStream(visits).as("id"));
        String files = "'connector' = 'filesystem', 'format' = 'csv', "
                + "'sink.rolling-policy.rollover-interval' = '5s', "
                + "'sink.rolling-policy.check-interval' = '1s', 'path' = 'file://" + output;
        sql.executeSql("CREATE TABLE plain (id BIGINT) WITH (" + files + "/plain')");
        sql.executeSql("CREATE TABLE parted (id BIGINT, shard BIGINT) PARTITIONED BY (shard) WITH ("
                + files + "/parted', 'sink.partition-commit.policy.kind' = 'success-file')");
        sql.executeSql("CREATE TABLE compacted (id BIGINT) WITH ("
                + files + "/compacted', 'auto-compaction' = 'true')");
        sql.createStatementSet()
                .addInsertSql("INSERT INTO plain SELECT id FROM visits")
                .addInsertSql("INSERT INTO parted SELECT id, MOD(id, 3) FROM visits WHERE MOD(id, 2) = 0")
                .addInsertSql("INSERT INTO compacted SELECT id FROM visits WHERE MOD(id, 4) = 0")
                .attachAsDataStream();
    }

    static DataStream<Event> read(StreamExecutionEnvironment environment, String name, int rate) {
        Log log = new Log(rate);
        return environment
                .fromSource(log, WatermarkStrategy.noWatermarks(), name)
                .map(number -> Event.of(name, number, log.due(number)))
                .name("parse");
    }

    public static class Event {
        public String source;
        public long number;
        public long due;
        public String route;

        static Event of(String source, long number, long due) {
            Event event = new Event();
            event.source = source;
            event.number = number;
            event.due = due;
            event.route = source + "/" + number / PARTITION;
            return event;
        }
    }

    /** A log that grows with the clock, so that a job which was down finds a backlog. */
    static class Log extends NumberSequenceSource {
        private static final long serialVersionUID = 1;
        private final long start = System.currentTimeMillis();
        private final int rate;

        Log(int rate) {
            super(0, PARALLELISM * PARTITION - 1);
            this.rate = rate;
        }

        long due(long number) {
            return start + number % PARTITION * PARALLELISM * 1_000 / rate;
        }

        @Override
        public Boundedness getBoundedness() {
            return Boundedness.CONTINUOUS_UNBOUNDED;
        }

        @Override
        @SuppressWarnings("try") // Flink declares that a reader's `close` throws any exception.
        public SourceReader<Long, NumberSequenceSplit> createReader(SourceReaderContext context) {
            return new IteratorSourceReader<Long, NumberSequenceIterator, NumberSequenceSplit>(context) {
                private boolean isAtEnd() {
                    return iterator != null && due(iterator.getCurrent()) > System.currentTimeMillis();
                }

                @Override
                public InputStatus pollNext(ReaderOutput<Long> output) {
                    return isAtEnd() ? InputStatus.NOTHING_AVAILABLE : super.pollNext(output);
                }

                @Override
                public CompletableFuture<Void> isAvailable() {
                    if (iterator == null) {
                        return super.isAvailable();
                    }
                    return new CompletableFuture<Void>().completeOnTimeout(null, 10, TimeUnit.MILLISECONDS);
                }
            };
        }
    }

    /** A step that adds its instance to the route of each event. */
    abstract static class Step extends RichMapFunction<Event, Event> {
        private static final long serialVersionUID = 1;

        abstract void process(Event event) throws IOException;

        @Override
        public Event map(Event event) throws IOException {
            process(event);
            int instance = getRuntimeContext().getTaskInfo().getIndexOfThisSubtask();
            event.route += " " + getClass().getSimpleName() + "/" + instance;
            return event;
        }
    }

    static class Profile extends Step {
        private static final long serialVersionUID = 1;
        private transient ValueState<byte[]> profile;

        @Override
        public void open(OpenContext context) {
            profile = getRuntimeContext().getState(new ValueStateDescriptor<>("profile", byte[].class));
        }

        @Override
        void process(Event event) throws IOException {
            if (profile.value() == null) {
                byte[] bytes = new byte[PROFILE_BYTES];
                new Random(event.number).nextBytes(bytes);
                profile.update(bytes);
            }
            // The wait stands for a call to another service, and leaves the processors free.
            LockSupport.parkNanos(200_000);
        }
    }

    static class Total extends Step {
        private static final long serialVersionUID = 1;
        private transient ValueState<Long> total;

        @Override
        public void open(OpenContext context) {
            total = getRuntimeContext().getState(new ValueStateDescriptor<>("total", Types.LONG));
        }

        @Override
        void process(Event event) throws IOException {
            total.update(total.value() == null ? 1 : total.value() + 1);
        }
    }

    static class Calibrate extends Step {
        private static final long serialVersionUID = 1;

        @Override
        void process(Event event) {
            LockSupport.parkNanos(600_000);
        }
    }

    /** Writes each line at once, and takes no part in checkpoints. */
    static class Lines implements Sink<Event> {
        private static final long serialVersionUID = 1;
        private final String folder;

        Lines(String folder) {
            this.folder = folder;
        }

        @Override
        public SinkWriter<Event> createWriter(WriterInitContext context) throws IOException {
            var file = new FileOutputStream(folder + "/lines", true);
            return new SinkWriter<>() {
                @Override
                public void write(Event event, Context context) throws IOException {
                    String line = event.source + ":" + event.number + " " + event.due + " "
                            + System.currentTimeMillis() + " " + event.route + "\n";
                    file.write(line.getBytes(StandardCharsets.UTF_8));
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
