//! Writes small images as `docker save` does, from a few programs of this machine.

use crate::support::{command, finish};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use std::collections::BTreeSet;
use std::fs;
use tar::{Builder, EntryType, Header};

const PROGRAMS: [&str; 4] = ["/bin/sh", "/bin/sleep", "/bin/chown", "/usr/bin/id"];

/// Like that of a database, it is content only with the image's own command.
const ENTRYPOINT: &str = "#!/bin/sh\nexport ENTERED=entered\nexec \"$@\"\n";

/// Moves each line from the shared volume to its own, with what it sees of its surroundings.
const WORKER: &str = r#"#!/bin/sh
trap 'echo stopped >>/data/signals.txt; exit' USR1
read -r schema <"${SCHEMA:-/shared/schema}"
read -r seed </data/seed
while :; do
    for job in /shared/job-*; do
        [ -s "$job" ] || continue
        read -r n <"$job"
        [ -z "$ACK_FIRST" ] || : >"$job"
        echo "$n $GREETING $ENTERED $(id -u) $PWD $schema $seed ${ROLE:-clean}" >>"$OUT"
        [ -z "$COPY" ] || echo "$n" >>"$COPY"
        : >"$job"
    done
    sleep 1 &
    wait
done
"#;

/// The name that images have for this processor.
pub const OWN: &str = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };

pub struct Saved {
    pub archive: Vec<u8>,
    pub digest: String,
}

/// The image `worker:1`, for a processor and with a greeting. One with a shorter greeting is newer.
pub fn worker(architecture: &str, greeting: &str) -> Saved {
    let layer = layer();
    let configuration = json!({
        "architecture": architecture,
        "os": "linux",
        "config": {
            "Entrypoint": ["/entrypoint"],
            "Cmd": ["/worker"],
            "Env": [format!("GREETING={greeting}"), "OUT=/data/out.txt"],
            "WorkingDir": "/srv",
            "Volumes": { "/data": {} },
            "StopSignal": "SIGUSR1",
            "User": Value::Null,
            "Healthcheck": { "Test": ["CMD-SHELL", "test -e /shared/healthy"] },
        },
        "created": format!("2026-01-{:02}T00:00:00Z", 20 - greeting.len()),
        "rootfs": { "type": "layers", "diff_ids": [format!("sha256:{}", sha256(&layer))] },
    });
    let configuration = configuration.to_string().into_bytes();
    let manifest =
        json!([{ "Config": "config.json", "RepoTags": ["worker:1"], "Layers": ["1/layer.tar"] }]);
    let mut archive = Builder::new(Vec::new());
    add(&mut archive, "1/layer.tar", &layer);
    add(&mut archive, "config.json", &configuration);
    add(&mut archive, "manifest.json", manifest.to_string().as_bytes());
    Saved { archive: archive.into_inner().unwrap(), digest: sha256(&configuration) }
}

fn layer() -> Vec<u8> {
    let mut ldd = command("ldd");
    ldd.args(PROGRAMS);
    let listed = finish(ldd).exits(0).stdout;
    let paths = listed.split_whitespace().filter(|word| word.starts_with('/'));
    let paths: BTreeSet<&str> = paths.map(|path| path.trim_end_matches(':')).collect();
    let mut layer = Builder::new(Vec::new());
    for path in paths {
        add(&mut layer, &path[1..], &fs::read(path).unwrap());
    }
    let mut data = header(0);
    data.set_entry_type(EntryType::Directory);
    data.set_uid(999);
    layer.append_data(&mut data, "data", &[][..]).unwrap();
    add(&mut layer, "data/seed", b"seeded\n");
    add(&mut layer, "entrypoint", ENTRYPOINT.as_bytes());
    add(&mut layer, "worker", WORKER.as_bytes());
    layer.into_inner().unwrap()
}

fn add(archive: &mut Builder<Vec<u8>>, path: &str, bytes: &[u8]) {
    archive.append_data(&mut header(bytes.len()), path, bytes).unwrap();
}

fn header(size: usize) -> Header {
    let mut header = Header::new_gnu();
    header.set_mode(0o755);
    header.set_size(size as u64);
    header
}

fn sha256(bytes: &[u8]) -> String {
    Sha256::digest(bytes).iter().map(|byte| format!("{byte:02x}")).collect()
}
