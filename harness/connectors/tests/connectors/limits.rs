//! Files, commands and replies that exceed a limit are errors, and never fewer rows.

use crate::support::{Folder, assert_has, shown};
use aftermath_connectors::for_output;
use aftermath_connectors::limits::{COLUMNS, DATABASE, DIGESTED, ROWS, TEXT};
use aftermath_core::application::{Output, Source};
use flate2::Compression;
use flate2::write::GzEncoder;
use std::fs::File;
use std::io::Write;
use std::net::TcpListener;

/// The rows of a pattern, as a written and as a discovered output.
fn read(folder: &Folder, pattern: &str) -> [String; 2] {
    let source = Source::Files(pattern.to_string());
    [false, true].map(|is_discovered| {
        let output = Output::new("output", &["w1".to_string()], source.clone());
        let output = Output { is_discovered, ..output };
        shown(&mut *for_output(&output, None, &folder.context()), &source)
    })
}

/// A file that starts with some bytes, and goes on with a hole.
fn sparse(name: &str, start: &[u8], size: usize) -> Folder {
    let folder = Folder::new();
    folder.write(&format!("w1/{name}"), start);
    let file = File::options().write(true).open(folder.path.join("w1").join(name)).unwrap();
    file.set_len(size as u64).unwrap();
    folder
}

/// Gzip of so many MiB of one byte.
fn packed(byte: u8, mebibytes: usize) -> Vec<u8> {
    let mut member = GzEncoder::new(Vec::new(), Compression::fast());
    member.write_all(&vec![byte; 1 << 20]).unwrap();
    member.finish().unwrap().repeat(mebibytes)
}

#[test]
#[ignore = "gate"]
fn a_file_with_too_much_text_is_refused_by_its_name() {
    let files = [
        ("a.txt", "1\n".repeat(ROWS.max + 1).into_bytes(), "250000 rows"),
        ("a.jsonl", "{}\n".repeat(ROWS.max + 1).into_bytes(), "250000 rows"),
        ("a.json", format!("[{}1]", "1,".repeat(ROWS.max)).into_bytes(), "250000 rows"),
        ("a.csv", "1\n".repeat(ROWS.max + 1).into_bytes(), "250000 rows"),
        ("a.csv", ",".repeat(COLUMNS.max).into_bytes(), "16384 columns"),
        ("a.csv", ("z".repeat(1 << 16) + &"\n1".repeat(600)).into_bytes(), "column names"),
        ("a.txt", vec![b'a'; TEXT.max + 1], "32 MiB of text"),
        ("a.gz", packed(b'a', 4 << 10), "32 MiB of text"),
    ];
    for (name, contents, limit) in files {
        let folder = Folder::new();
        folder.write(&format!("w1/{name}"), contents);
        for rows in read(&folder, name) {
            assert_has(&rows, &format!("error: cannot read {name}: it exceeds the limit"));
            assert_has(&rows, limit);
        }
    }
}

#[test]
#[ignore = "gate"]
fn the_files_of_a_pattern_share_one_limit() {
    let folder = Folder::new();
    for name in ["w1/a.txt", "w1/b.txt"] {
        folder.write(name, "1\n".repeat(ROWS.max / 2 + 1));
    }
    for rows in read(&folder, "*.txt") {
        assert_eq!(rows, "error: cannot read *.txt: it exceeds the limit of 250000 rows");
    }
}

#[test]
fn a_large_binary_file_is_discovered_by_the_digest_of_all_its_bytes() {
    let digest = |size| read(&sparse("a.bin", b"", size), "a.bin")[1].clone();
    let [one, other] = [TEXT.max + 1, TEXT.max + 2].map(digest);
    assert_has(&one, &format!("#bytes={} #digest=", TEXT.max + 1));
    assert_ne!(one.split(' ').nth(1), other.split(' ').nth(1));
    assert_has(
        digest(DIGESTED.max + 1),
        "error: cannot read a.bin: it exceeds the limit of 4096 MiB",
    );

    let folder = Folder::new();
    folder.write("w1/a.gz", packed(0, 4 << 10));
    assert_has(&read(&folder, "a.gz")[1], "#digest=");
}

#[test]
fn a_database_file_above_the_limit_is_not_copied() {
    let folder = sparse("a.db", b"SQLite format 3\0", DATABASE.max + 1);
    let source = Source::Sqlite { file: "a.db".to_string(), query: "select 1".to_string() };
    assert_has(folder.read(&["w1"], &source), "a.db: it exceeds the limit of 1024 MiB");
}

#[test]
fn a_command_that_prints_without_end_is_stopped() {
    for script in ["yes", "yes >&2"] {
        let rows = Folder::new().read(&[], &Source::Command(script.to_string()));
        assert_has(rows, "the command prints too much: it exceeds the limit of 128 MiB");
    }
}

#[test]
fn a_response_without_end_is_refused() {
    for (start, filling, limit) in [
        ("HTTP/1.1 200 OK\r\nContent-Length: 9000000000\r\n\r\n", "a", "128 MiB"),
        ("HTTP/1.1 200 OK\r\n\r\n", "a", "128 MiB"),
        ("HTTP/1.1 200 OK\r\n", "a: b\r\n", "1 MiB"),
    ] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        std::thread::spawn(move || {
            let mut client = listener.accept().unwrap().0;
            let filling = filling.repeat(1 << 16);
            client.write_all(start.as_bytes()).unwrap();
            while client.write_all(filling.as_bytes()).is_ok() {}
        });
        let source = Source::Http { authority: "api".to_string(), port, path: "/".to_string() };
        assert_has(Folder::new().read(&["127.0.0.1"], &source), &format!("the limit of {limit}"));
    }
}
