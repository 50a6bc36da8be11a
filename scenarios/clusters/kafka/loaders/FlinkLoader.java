// Prints what Flink's own classes read from the configuration in each folder of its arguments, as
// lines of "FOLDER<tab>NAME<tab>VALUE". The name `refused` has the exception instead.
//
// Options and the loader of restart strategies have moved between versions, so they are looked up
// by reflection.

import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.GlobalConfiguration;

public class FlinkLoader {
    static final String FLINK = "org.apache.flink.";

    static final List<String> CLASSES_WITH_OPTIONS = List.of(
            "configuration.CheckpointingOptions",
            "configuration.CoreOptions",
            "configuration.ExecutionOptions",
            "configuration.HeartbeatManagerOptions",
            "configuration.JobManagerOptions",
            "configuration.StateBackendOptions",
            "configuration.StateRecoveryOptions",
            "configuration.TaskManagerOptions",
            "streaming.api.environment.ExecutionCheckpointingOptions");

    // Each setting has the keys of its option, from the newest version to the oldest.
    static final List<List<String>> SETTINGS = List.of(
            List.of("parallelism.default"),
            List.of("taskmanager.numberOfTaskSlots"),
            List.of("execution.checkpointing.interval"),
            List.of("execution.checkpointing.min-pause"),
            List.of("execution.checkpointing.mode"),
            List.of("execution.checkpointing.timeout"),
            List.of("execution.checkpointing.tolerable-failed-checkpoints"),
            List.of("execution.checkpointing.unaligned.enabled", "execution.checkpointing.unaligned"),
            List.of("execution.checkpointing.incremental", "state.backend.incremental"),
            List.of("execution.state-recovery.from-local", "state.backend.local-recovery"),
            List.of("execution.buffer-timeout.interval", "execution.buffer-timeout"),
            List.of("heartbeat.interval"),
            List.of("heartbeat.timeout"),
            List.of("heartbeat.rpc-failure-threshold"),
            List.of("jobmanager.execution.failover-strategy"),
            List.of("slot.request.timeout"));

    public static void main(String[] folders) throws ReflectiveOperationException {
        var options = options();
        for (var folder : folders) {
            try {
                read(folder, options).forEach(
                        (name, value) -> System.out.println(folder + "\t" + name + "\t" + value));
            } catch (RuntimeException | InvocationTargetException error) {
                var reason = String.valueOf(error.getCause() == null ? error : error.getCause());
                System.out.println(folder + "\trefused\t" + reason.replaceAll("\\s+", " "));
            }
        }
    }

    static Map<String, Object> read(String folder, Map<String, ConfigOption<?>> options)
            throws ReflectiveOperationException {
        var configuration = GlobalConfiguration.loadConfiguration(folder);
        classOrNull("runtime.heartbeat.HeartbeatServices")
                .getMethod("fromConfiguration", Configuration.class).invoke(null, configuration);
        var values = new LinkedHashMap<String, Object>();
        for (var keys : SETTINGS) {
            var key = keys.stream().filter(options::containsKey).findFirst().orElseThrow();
            Object value = configuration.get(options.get(key));
            if (value != null) {
                values.put(keys.get(0), value instanceof Duration time ? time.toMillis() : value);
            }
        }
        var backend = options.getOrDefault("state.backend.type", options.get("state.backend"));
        configuration.getOptional(backend).ifPresent(name -> values.put("chosen backend", name));
        values.put("restart-strategy", restartStrategy(configuration));
        return values;
    }

    static Map<String, ConfigOption<?>> options() throws IllegalAccessException {
        var options = new LinkedHashMap<String, ConfigOption<?>>();
        for (var name : CLASSES_WITH_OPTIONS) {
            var holder = classOrNull(name);
            for (Field field : holder == null ? new Field[0] : holder.getFields()) {
                if (field.get(null) instanceof ConfigOption<?> option) {
                    options.putIfAbsent(option.key(), option);
                }
            }
        }
        return options;
    }

    // The strategy of a job that takes checkpoints and chooses no strategy in its code.
    static Object restartStrategy(Configuration cluster) throws ReflectiveOperationException {
        var failover = "runtime.executiongraph.failover.";
        var loader = classOrNull(failover + "RestartBackoffTimeStrategyFactoryLoader");
        if (loader == null) {
            loader = classOrNull(failover + "flip1.RestartBackoffTimeStrategyFactoryLoader");
        }
        Method load = List.of(loader.getMethods()).stream()
                .filter(method -> method.getName().equals("createRestartBackoffTimeStrategyFactory"))
                .findFirst().orElseThrow();
        var types = load.getParameterTypes();
        var arguments = new Object[types.length];
        for (int index = 0; index < types.length - 2; index++) {
            arguments[index] = types[index] == Configuration.class
                    ? new Configuration()
                    : types[index].getEnclosingClass().getMethod("fallBackRestart").invoke(null);
        }
        arguments[types.length - 2] = cluster;
        arguments[types.length - 1] = true;
        return load.getReturnType().getMethod("create").invoke(load.invoke(null, arguments));
    }

    static Class<?> classOrNull(String name) {
        try {
            return Class.forName(FLINK + name);
        } catch (ClassNotFoundException missing) {
            return null;
        }
    }
}
