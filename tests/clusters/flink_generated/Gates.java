import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/** What the driver of one run shares with its job: the gates of the sources, and the external store. */
final class Gates {
    /** Flink copies its functions, so they find the gates here. */
    static volatile Gates current;

    /** The sources may emit the events with a lower number. */
    volatile int limit;
    /** For each partition, the number of its next event. */
    final Map<String, Integer> next = new ConcurrentHashMap<>();
    /** The partition that is to emit neither events nor barriers, and whether it has stopped. */
    volatile String held = "";
    volatile boolean isHolding;
    final AtomicBoolean crash = new AtomicBoolean();
    final AtomicInteger starts = new AtomicInteger();
    final AtomicInteger snapshots = new AtomicInteger();

    volatile boolean isDown;
    /** Whether a flush waits for the store. */
    volatile boolean isBlocked;
    /** The outputs that have reached the writer. */
    final AtomicInteger received = new AtomicInteger();
    /** What a reader of the store sees. */
    final List<String> visible = new CopyOnWriteArrayList<>();
    final AtomicLong lastTransaction = new AtomicLong();
    final Map<Long, List<String>> prepared = new ConcurrentHashMap<>();

    static void await(String what, BooleanSupplier condition) throws InterruptedException {
        long deadline = System.nanoTime() + 60_000_000_000L;
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() > deadline) {
                throw new IllegalStateException("waited a minute for " + what);
            }
            Thread.sleep(1);
        }
    }
}
