// Prints what Kafka Streams reads from the configuration in each folder of its arguments, as lines
// of "FOLDER<tab>NAME<tab>VALUE". The name `refused` has the exception instead. A folder has either
// streams.properties, or the application.yml or application.properties of Spring Boot. No client is
// created, so nothing connects to a broker.

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.GroupRebalanceConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.internals.Heartbeat;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.streams.StreamsConfig;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.kafka.autoconfigure.KafkaConfigBuilder;
import org.springframework.boot.kafka.autoconfigure.KafkaProperties;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

public class StreamsLoader {
    public static void main(String[] folders) throws IOException {
        for (var folder : folders) {
            try {
                var plain = Path.of(folder, "streams.properties");
                read(Files.exists(plain) ? properties(plain) : ofSpring(folder)).forEach(
                        (name, value) -> System.out.println(folder + "\t" + name + "\t" + value));
            } catch (RuntimeException error) {
                System.out.println(folder + "\trefused\t" + error.toString().replaceAll("\\s+", " "));
            }
        }
    }

    static Map<String, Object> properties(Path file) throws IOException {
        var properties = new Properties();
        try (var stream = Files.newInputStream(file)) {
            properties.load(stream);
        }
        var values = new HashMap<String, Object>();
        properties.forEach((key, value) -> values.put(key.toString(), value));
        return values;
    }

    static Map<String, Object> ofSpring(String folder) {
        var environment = new StandardEnvironment();
        var sources = environment.getPropertySources();
        sources.remove(StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME);
        sources.addFirst(new MapPropertySource(
                "location", Map.of("spring.config.location", "file:" + folder + "/")));
        ConfigDataEnvironmentPostProcessor.applyTo(environment);
        var kafka = Binder.get(environment).bindOrCreate("spring.kafka", KafkaProperties.class);
        return KafkaConfigBuilder.of(kafka).streams().build();
    }

    static Map<String, Object> read(Map<String, Object> given) {
        given.putIfAbsent("application.id", "job");
        given.putIfAbsent("bootstrap.servers", "localhost:9092");
        var streams = new StreamsConfig(given);
        var ofConsumer = streams.getMainConsumerConfigs("job", "job", 1);
        ofConsumer.put("key.deserializer", ByteArrayDeserializer.class);
        ofConsumer.put("value.deserializer", ByteArrayDeserializer.class);
        var consumer = new ConsumerConfig(ofConsumer);
        // The constructor checks the heartbeat against the session.
        new Heartbeat(new GroupRebalanceConfig(consumer, GroupRebalanceConfig.ProtocolType.CONSUMER),
                Time.SYSTEM);
        var ofProducer = streams.getProducerConfigs("job");
        ofProducer.put("key.serializer", ByteArraySerializer.class);
        ofProducer.put("value.serializer", ByteArraySerializer.class);
        var producer = new ProducerConfig(ofProducer);

        var values = new LinkedHashMap<String, Object>();
        for (var key : List.of(
                "processing.guarantee", "commit.interval.ms", "num.standby.replicas", "group.protocol")) {
            values.put(key, streams.values().get(key));
        }
        for (var key : List.of("session.timeout.ms", "heartbeat.interval.ms")) {
            values.put(key, consumer.values().get(key));
        }
        for (var key : List.of("transaction.timeout.ms", "linger.ms")) {
            values.put(key, producer.values().get(key));
        }
        return values;
    }
}
