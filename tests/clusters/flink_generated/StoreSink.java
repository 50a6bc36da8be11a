import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.apache.flink.api.connector.sink2.Committer;
import org.apache.flink.api.connector.sink2.CommitterInitContext;
import org.apache.flink.api.connector.sink2.CommittingSinkWriter;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.api.connector.sink2.SinkWriter;
import org.apache.flink.api.connector.sink2.SupportsCommitter;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.core.io.SimpleVersionedSerializer;

/** Writes to the store in {@link Gates}, with one of the three delivery guarantees of a KafkaSink. */
class StoreSink implements Sink<Tuple2<Long, Long>> {
    private static final long serialVersionUID = 1;

    private final String kind;

    private StoreSink(String kind) {
        this.kind = kind;
    }

    static StoreSink of(String kind) {
        return kind.equals("transactional") ? new Transactional() : new StoreSink(kind);
    }

    @Override
    public SinkWriter<Tuple2<Long, Long>> createWriter(WriterInitContext context) {
        return new Writer(kind, Gates.current, new ArrayList<>());
    }

    private record Writer(String kind, Gates gates, List<String> unsent)
            implements CommittingSinkWriter<Tuple2<Long, Long>, Long> {
        @Override
        public void write(Tuple2<Long, Long> pair, Context context) {
            unsent.add(pair.f0 + " " + context.timestamp() + " " + pair.f1);
            if (!kind.equals("transactional") && !gates.isDown) {
                send();
            }
            gates.received.incrementAndGet();
        }

        @Override
        public void flush(boolean isEnd) throws InterruptedException {
            if (kind.equals("plain") && !unsent.isEmpty()) {
                gates.isBlocked = true;
                Gates.await("the store", () -> !gates.isDown);
                send();
            }
        }

        private void send() {
            gates.visible.addAll(unsent);
            unsent.clear();
        }

        @Override
        public Collection<Long> prepareCommit() {
            if (!kind.equals("transactional")) {
                return List.of();
            }
            long transaction = gates.lastTransaction.incrementAndGet();
            gates.prepared.put(transaction, List.copyOf(unsent));
            unsent.clear();
            return List.of(transaction);
        }

        @Override
        public void close() {}
    }

    private static final class Transactional extends StoreSink implements SupportsCommitter<Long> {
        private static final long serialVersionUID = 1;

        Transactional() {
            super("transactional");
        }

        @Override
        public Committer<Long> createCommitter(CommitterInitContext context) {
            return new StoreCommitter(Gates.current);
        }

        @Override
        public SimpleVersionedSerializer<Long> getCommittableSerializer() {
            return new Serializer();
        }
    }

    /** Like Kafka's committer, it goes on if a transaction has expired or is already committed. */
    private record StoreCommitter(Gates gates) implements Committer<Long> {
        @Override
        public void commit(Collection<CommitRequest<Long>> requests) throws InterruptedException {
            Gates.await("the store", () -> !gates.isDown);
            for (CommitRequest<Long> request : requests) {
                gates.visible.addAll(gates.prepared.getOrDefault(request.getCommittable(), List.of()));
                gates.prepared.remove(request.getCommittable());
            }
        }

        @Override
        public void close() {}
    }

    private static final class Serializer implements SimpleVersionedSerializer<Long> {
        @Override
        public int getVersion() {
            return 1;
        }

        @Override
        public byte[] serialize(Long transaction) {
            return ByteBuffer.allocate(Long.BYTES).putLong(transaction).array();
        }

        @Override
        public Long deserialize(int version, byte[] bytes) {
            return ByteBuffer.wrap(bytes).getLong();
        }
    }
}
