import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.processor.api.Processor;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;

/** A Kafka Streams job that scores each order, and writes its customer's total in a transaction. */
public final class Totals implements Processor<String, String, String, String> {
    private static final String STORE = "totals";

    /** A score stands for a model, and takes about 25 ms of CPU time. */
    private static final int ROUNDS = 10_000_000;

    private ProcessorContext<String, String> context;
    private KeyValueStore<String, Long> totals;

    public static void main(String[] args) {
        StreamsBuilder builder = new StreamsBuilder();
        builder.addStateStore(
                Stores.keyValueStoreBuilder(Stores.persistentKeyValueStore(STORE), Serdes.String(), Serdes.Long()));
        builder.<String, String>stream("orders").process(Totals::new, STORE).to("totals");

        KafkaStreams streams = new KafkaStreams(builder.build(), config());
        streams.setStateListener((state, previous) -> {
            if (state == KafkaStreams.State.RUNNING) {
                markRunning();
            }
        });
        streams.start();
    }

    private static Properties config() {
        Properties config = new Properties();
        config.put(StreamsConfig.APPLICATION_ID_CONFIG, "totals");
        config.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, System.getenv("KAFKA_BOOTSTRAP_SERVERS"));
        config.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
        config.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, System.getenv("INTERVAL") + "000");
        config.put(StreamsConfig.STATE_DIR_CONFIG, System.getenv("DIR") + "/state");
        config.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        config.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        config.put(StreamsConfig.producerPrefix("transaction.timeout.ms"), "60000");
        // A static member gets its partitions back without waiting for its old session to expire.
        config.put(StreamsConfig.consumerPrefix("group.instance.id"), "job");
        return config;
    }

    private static void markRunning() {
        try {
            Files.writeString(Path.of("/run/running"), "");
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
    }

    private static long score(String order) {
        long state = order.hashCode() | 1L;
        for (int round = 0; round < ROUNDS; round++) {
            state ^= state << 13;
            state ^= state >>> 7;
            state ^= state << 17;
        }
        return state & 0xff;
    }

    @Override
    public void init(ProcessorContext<String, String> context) {
        this.context = context;
        totals = context.getStateStore(STORE);
    }

    @Override
    public void process(Record<String, String> order) {
        Long earlier = totals.get(order.key());
        long total = (earlier == null ? 0 : earlier) + score(order.value());
        totals.put(order.key(), total);
        context.forward(order.withKey(order.value()).withValue(Long.toString(total)));
    }
}
