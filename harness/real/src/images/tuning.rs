//! Makes the heavy servers cheap to run from their images. As they come, they have threads that spin,
//! timers that wake them while they are idle, and compilers that work for a load that never comes.
//!
//! No setting here affects what is durable or what a client receives, and one of the user's wins.

use aftermath_core::cluster::Role;
use aftermath_core::image::Unpacked;
use aftermath_core::servers::Protocol;

/// With `--loose-`, a version that lacks a setting only warns.
const MYSQL: [&str; 7] = [
    "--loose-innodb-log-writer-threads=OFF",
    "--loose-innodb-read-io-threads=1",
    "--loose-innodb-write-io-threads=1",
    "--loose-innodb-use-native-aio=OFF",
    "--loose-innodb-buffer-pool-size=32M",
    "--loose-innodb-redo-log-capacity=8M",
    "--loose-performance-schema=OFF",
];

const RABBITMQ: [(&str, &str); 1] = [(
    "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS",
    "+S 1:1 +SDio 2 +IOs false +sbwt none +sbwtdcpu none +sbwtdio none \
     -rabbit collect_statistics_interval 600000 -rabbit memory_monitor_interval 600000 \
     -rabbit vm_memory_calculation_strategy erlang -aten heartbeat_interval 600000",
)];

const KAFKA_JVM: [(&str, &str); 2] = [
    ("KAFKA_HEAP_OPTS", "-Xms256m -Xmx256m"),
    (
        "KAFKA_JVM_PERFORMANCE_OPTS",
        "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -XX:+IgnoreUnrecognizedVMOptions \
         -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote \
         -XX:GuaranteedSafepointInterval=0 -XX:AsyncDeflationInterval=0",
    ),
];

/// Settings of the broker, as the names of variables without their prefix.
const KAFKA_BROKER: [(&str, &str); 8] = [
    ("OFFSETS_TOPIC_NUM_PARTITIONS", "1"),
    ("TRANSACTION_STATE_LOG_NUM_PARTITIONS", "1"),
    ("LOG_CLEANER_DEDUPE_BUFFER_SIZE", "2000000"),
    ("LOG_INDEX_SIZE_MAX_BYTES", "65536"),
    ("NUM_NETWORK_THREADS", "1"),
    ("NUM_IO_THREADS", "2"),
    ("METADATA_MAX_IDLE_INTERVAL_MS", "0"),
    ("REPLICA_HIGH_WATERMARK_CHECKPOINT_INTERVAL_MS", "600000"),
];

/// Changes how a server runs its image. The role's own variables replace those of `image` later.
pub fn apply(role: &Role, image: &mut Unpacked) {
    let mut set = |prefix: &str, variables: &[(&str, &str)]| {
        for (name, value) in variables {
            image.variables.entry(format!("{prefix}{name}")).or_insert(value.to_string());
        }
    };
    match role.server.as_ref().and_then(|server| server.protocol) {
        Some(Protocol::Amqp) => set("", &RABBITMQ),
        Some(Protocol::Kafka) => {
            set("", &KAFKA_JVM);
            // Apache's image drops its default settings as soon as a variable has one.
            let roles = role.variables.keys().find_map(|it| it.strip_suffix("PROCESS_ROLES"));
            roles.into_iter().for_each(|prefix| set(prefix, &KAFKA_BROKER));
        }
        Some(Protocol::Mysql) => add_options(&mut image.arguments, role),
        _ => {}
    }
}

/// Puts our options before the user's. A file of settings would lose against them, so a role that
/// mounts one, or that names one, gets none.
fn add_options(arguments: &mut Vec<String>, role: &Role) {
    let volumes = role.image.iter().flat_map(|image| &image.volumes);
    let has_file = volumes.into_iter().any(|volume| volume.target.starts_with("/etc/"))
        || arguments.iter().any(|word| word.contains("-defaults"));
    let after_program = arguments.iter().position(|word| word == "mysqld").map(|at| at + 1);
    let first_option = || (arguments.get(1)?.starts_with("--")).then_some(1);
    if let Some(at) = after_program.or_else(first_option).filter(|_| !has_file) {
        arguments.splice(at..at, MYSQL.map(String::from));
    }
}
