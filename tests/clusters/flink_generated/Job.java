import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.jobgraph.JobGraph;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.datastream.KeyedStream;
import org.apache.flink.streaming.api.datastream.SingleOutputStreamOperator;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.co.ProcessJoinFunction;
import org.apache.flink.streaming.api.windowing.assigners.EventTimeSessionWindows;
import org.apache.flink.streaming.api.windowing.assigners.SlidingEventTimeWindows;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.streaming.api.windowing.assigners.WindowAssigner;
import org.apache.flink.streaming.api.windowing.windows.TimeWindow;
import org.apache.flink.util.Collector;

/** Builds a generated job from Flink's own operators. compare.py writes its lines. */
final class Job {
    private static final TypeInformation<Tuple2<Long, Long>> PAIR = Types.TUPLE(Types.LONG, Types.LONG);

    private final Configuration configuration = new Configuration();
    private final List<String[]> operators = new ArrayList<>();
    final ArrayList<GatedSource.Event> events = new ArrayList<>();
    int partitions;

    Job(List<String> lines) {
        for (String line : lines) {
            String[] words = line.split(" ");
            switch (words[0]) {
                case "set" -> configuration.setString(words[1], words[2]);
                case "event" -> events.add(new GatedSource.Event(words[1],
                        Long.parseLong(words[2]), Long.parseLong(words[3]), Long.parseLong(words[4])));
                default -> operators.add(words);
            }
        }
    }

    /** An operator is a kind, a name, a parallelism, and then its inputs and arguments. */
    @SuppressWarnings("deprecation") // See GatedSource.
    JobGraph graph() {
        var environment = new StreamExecutionEnvironment(configuration);
        Map<String, DataStream<Tuple2<Long, Long>>> streams = new HashMap<>();
        partitions = 0;
        for (String[] words : operators) {
            int parallelism = Integer.parseInt(words[2]);
            switch (words[0]) {
                case "source" -> {
                    var source = new GatedSource(words[1], events, Long.parseLong(words[3]));
                    streams.put(words[1], environment.addSource(source, PAIR).setParallelism(parallelism));
                    partitions += parallelism;
                }
                case "sink" -> streams.get(words[3]).sinkTo(StoreSink.of(words[4])).setParallelism(1);
                case "join" -> streams.put(words[1],
                        join(streams.get(words[3]), streams.get(words[4]), millis(words[5]))
                                .setParallelism(parallelism));
                default -> streams.put(words[1],
                        unary(streams.get(words[3]), parallelism, words).setParallelism(parallelism));
            }
        }
        return environment.getStreamGraph().getJobGraph();
    }

    private static SingleOutputStreamOperator<Tuple2<Long, Long>> unary(
            DataStream<Tuple2<Long, Long>> input, int parallelism, String[] words) {
        var spread = input.getParallelism() == parallelism ? input : keyed(input);
        return switch (words[0]) {
            case "map" -> spread.map(pair -> Tuple2.of(pair.f0, 2 * pair.f1 + 1), PAIR);
            case "rekey" -> {
                long keys = Long.parseLong(words[4]);
                yield spread.map(pair -> Tuple2.of(pair.f0 % keys, pair.f1), PAIR);
            }
            case "filter" -> words[4].equals("even-keys")
                    ? spread.filter(pair -> pair.f0 % 2 == 0)
                    : spread.filter(pair -> pair.f1 % 2 != 0);
            case "count" -> keyed(ones(input)).sum(1);
            case "sum" -> keyed(input).sum(1);
            default -> {
                var windows = keyed(words[4].equals("count") ? ones(input) : input).window(windows(words));
                // Flink's own `max` changes its first input, which overlapping windows share.
                yield words[4].equals("max")
                        ? windows.reduce((one, other) -> one.f1 >= other.f1 ? one : other)
                        : windows.sum(1);
            }
        };
    }

    private static WindowAssigner<Object, TimeWindow> windows(String[] words) {
        return switch (words[0]) {
            case "tumbling-window" -> TumblingEventTimeWindows.of(millis(words[5]));
            case "hopping-window" -> SlidingEventTimeWindows.of(millis(words[5]), millis(words[6]));
            case "session-window" -> EventTimeSessionWindows.withGap(millis(words[5]));
            default -> throw new IllegalArgumentException(words[0]);
        };
    }

    private static SingleOutputStreamOperator<Tuple2<Long, Long>> join(
            DataStream<Tuple2<Long, Long>> left, DataStream<Tuple2<Long, Long>> right, Duration window) {
        var pairs = keyed(left).intervalJoin(keyed(right)).between(window.negated(), window);
        return pairs.lowerBoundExclusive().upperBoundExclusive().process(new Meeting(), PAIR);
    }

    private static final class Meeting
            extends ProcessJoinFunction<Tuple2<Long, Long>, Tuple2<Long, Long>, Tuple2<Long, Long>> {
        private static final long serialVersionUID = 1;

        @Override
        public void processElement(Tuple2<Long, Long> left, Tuple2<Long, Long> right, Context context,
                Collector<Tuple2<Long, Long>> out) {
            out.collect(Tuple2.of(left.f0, 1000 * left.f1 + right.f1));
        }
    }

    private static DataStream<Tuple2<Long, Long>> ones(DataStream<Tuple2<Long, Long>> input) {
        MapFunction<Tuple2<Long, Long>, Tuple2<Long, Long>> one = pair -> Tuple2.of(pair.f0, 1L);
        return input.map(one, PAIR).setParallelism(input.getParallelism());
    }

    private static KeyedStream<Tuple2<Long, Long>, Long> keyed(DataStream<Tuple2<Long, Long>> input) {
        return input.keyBy(pair -> pair.f0, Types.LONG);
    }

    private static Duration millis(String word) {
        return Duration.ofMillis(Long.parseLong(word.replace("ms", "")));
    }
}
