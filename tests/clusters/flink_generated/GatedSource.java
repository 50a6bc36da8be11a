import java.util.ArrayList;
import org.apache.flink.api.common.state.ListState;
import org.apache.flink.api.common.state.ListStateDescriptor;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.runtime.state.FunctionInitializationContext;
import org.apache.flink.runtime.state.FunctionSnapshotContext;
import org.apache.flink.streaming.api.checkpoint.CheckpointedFunction;
import org.apache.flink.streaming.api.functions.source.legacy.RichParallelSourceFunction;
import org.apache.flink.streaming.api.watermark.Watermark;

/**
 * A replayable source that emits only what the driver has released, with a watermark after each event.
 * It has Flink's older interface, because that one can hold back a barrier.
 */
@SuppressWarnings("deprecation")
final class GatedSource extends RichParallelSourceFunction<Tuple2<Long, Long>>
        implements CheckpointedFunction {
    private static final long serialVersionUID = 1;

    record Event(String partition, long key, long time, long value)
            implements java.io.Serializable {}

    private final String name;
    private final ArrayList<Event> events;
    private final long bound;
    private transient ListState<Integer> saved;
    private int position;
    private volatile boolean isCancelled;

    GatedSource(String name, ArrayList<Event> events, long bound) {
        this.name = name;
        this.events = events;
        this.bound = bound;
    }

    @Override
    public void run(SourceContext<Tuple2<Long, Long>> out) throws InterruptedException {
        Gates gates = Gates.current;
        String partition = name + "/" + getRuntimeContext().getTaskInfo().getIndexOfThisSubtask();
        gates.next.put(partition, position);
        gates.starts.incrementAndGet();
        // As with Flink's own generator, a restore forgets the newest time.
        long newest = Long.MIN_VALUE / 2;
        while (!isCancelled) {
            if (gates.crash.getAndSet(false)) {
                throw new IllegalStateException("the planned crash");
            }
            synchronized (out.getCheckpointLock()) {
                if (gates.held.equals(partition)) {
                    gates.isHolding = true;
                    Gates.await("the end of the hold", () -> !gates.held.equals(partition));
                }
                for (; position < gates.limit; position++) {
                    if (position == events.size()) {
                        out.emitWatermark(Watermark.MAX_WATERMARK);
                    } else if (events.get(position).partition().equals(partition)) {
                        Event event = events.get(position);
                        out.collectWithTimestamp(Tuple2.of(event.key(), event.value()), event.time());
                        newest = Math.max(newest, event.time());
                        out.emitWatermark(new Watermark(newest - bound - 1));
                    }
                }
                gates.next.put(partition, position);
            }
            Thread.sleep(1);
        }
    }

    @Override
    public void cancel() {
        isCancelled = true;
    }

    @Override
    public void snapshotState(FunctionSnapshotContext context) throws Exception {
        saved.update(java.util.List.of(position));
        Gates.current.snapshots.incrementAndGet();
    }

    @Override
    public void initializeState(FunctionInitializationContext context) throws Exception {
        var descriptor = new ListStateDescriptor<>("position", Integer.class);
        saved = context.getOperatorStateStore().getListState(descriptor);
        saved.get().forEach(restored -> position = restored);
    }
}
