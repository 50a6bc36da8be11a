// More tests of the relay in service.rs, against the library of 26e94f0: log files and processes.

use std::io::Write as _;
use std::process::{Command, Stdio};

fn log_file(name: &str) -> (std::path::PathBuf, std::fs::File) {
    let path = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let file = std::fs::File::options().create(true).append(true).open(&path).unwrap();
    (path, file)
}

fn assert_survives_a_crash(scenario: ServiceScenario) {
    scenario
        .claims(Guarantee::AtLeastOnce)
        .inputs(20, 20)
        .fault("process-crash", "relay", "forwarding", "200ms")
        .seeds(0..1)
        .run()
        .assert_held();
}

fn assert_logs(path: std::path::PathBuf, log: impl Fn(String) + Clone + Send + Sync + 'static) {
    let scenario = Scenario::service("logging-relay", move |system: &mut System| {
        let log = log.clone();
        system
            .host("relay", move |host| {
                log(format!("{} starts\n", host.name()));
                relay(host, false)
            })
            .source_stream("client", client)
            .sink("printer", printer);
    });
    assert_survives_a_crash(scenario);
    let logged = std::fs::read_to_string(&path).unwrap();
    std::fs::remove_file(path).unwrap();
    assert!(logged.starts_with("relay starts\nrelay starts\n"), "{logged}");
}

#[test]
fn a_logger_opens_its_file_before_the_run() {
    let (path, file) = log_file("released-direct.log");
    let file = Arc::new(std::sync::Mutex::new(file));
    assert_logs(path, move |line| file.lock().unwrap().write_all(line.as_bytes()).unwrap());
}

#[test]
fn a_logger_writes_on_a_background_thread() {
    let (path, mut file) = log_file("released-background.log");
    let (lines, queue) = std::sync::mpsc::sync_channel::<String>(0);
    std::thread::spawn(move || queue.iter().for_each(|line| file.write_all(line.as_bytes()).unwrap()));
    assert_logs(path, move |line| lines.send(line).unwrap());
}

#[test]
fn a_source_and_a_sink_start_processes() {
    async fn source(input: Input) -> io::Result<()> {
        let echoed = Command::new("echo").arg(input.id.to_string()).output().unwrap().stdout;
        send("relay:7000", String::from_utf8_lossy(&echoed).trim().parse().unwrap()).await
    }
    async fn sink(sink: Sink) -> io::Result<()> {
        assert_eq!(Command::new("false").status()?.code(), Some(1));
        let mut sort = Command::new("sort").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        sort.stdin.take().unwrap().write_all(b"b\na\n")?;
        assert_eq!(sort.wait_with_output()?.stdout, b"a\nb\n");
        printer(sink).await
    }
    assert_survives_a_crash(Scenario::service("relay-with-tools", |system: &mut System| {
        system.host("relay", |host| relay(host, false)).source("client", source).sink("printer", sink);
    }));
}
