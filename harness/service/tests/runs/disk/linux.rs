//! The same file operations have the same result in a run and, through tokio, on the real disk.

use crate::{MS, Service, System, plan};
use aftermath_core::hosts::Hosts;
use aftermath_service::Sink;
use aftermath_service::fs::{self, File};
use std::io::{Result, SeekFrom};
use std::path::PathBuf;
use tokio::io::{AsyncReadExt, AsyncSeekExt, AsyncWriteExt};

/// An empty directory, and two names in it.
struct Names {
    dir: PathBuf,
    a: PathBuf,
    b: PathBuf,
}

async fn perform(dir: PathBuf, case: impl AsyncFn(&Names) -> Result<String>) -> String {
    fs::create_dir_all(&dir).await.unwrap();
    let names = Names { a: dir.join("a"), b: dir.join("b"), dir };
    let result = case(&names).await;
    fs::remove_dir_all(&names.dir).await.unwrap();
    assert!(!fs::try_exists(&names.dir).await.unwrap());
    result.unwrap_or_else(|error| format!("{:?}", error.kind()))
}

fn assert_on_both<C>(name: &str, expected: &str, case: C)
where
    C: AsyncFn(&Names) -> Result<String> + Copy + Send + Sync + 'static,
{
    let service = Service::new("files", move |system: &mut System| {
        system.host("idle", |_| std::future::pending::<Result<()>>());
        system.source("client", |_| async { Result::Ok(()) });
        system.sink("sink", move |sink: Sink| async move {
            sink.output(0, perform("some/dir".into(), case).await);
            Result::Ok(())
        });
    });
    let mut plan = plan(1);
    plan.quiet_ns = 100 * MS;
    let seen = service.run(&plan).unwrap();
    let simulated = seen.outputs.first().map(|output| &*output.value);
    assert_eq!(simulated, Some(expected), "{:?}", seen.ended);
    let dir = format!("{}/{name}-{}", env!("CARGO_TARGET_TMPDIR"), std::process::id());
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    assert_eq!(runtime.block_on(perform(dir.into(), case)), expected, "on the real disk");
}

async fn put(file: &mut File, text: &str) -> Result<()> {
    file.write_all(text.as_bytes()).await?;
    file.flush().await?;
    file.sync_all().await
}

async fn save(path: &PathBuf, text: &str) -> Result<()> {
    put(&mut File::create(path).await?, text).await
}

async fn append(path: &PathBuf, text: &str) -> Result<()> {
    put(&mut File::options().create(true).append(true).open(path).await?, text).await
}

impl Names {
    async fn sync(&self) -> Result<()> {
        File::open(&self.dir).await?.sync_all().await
    }

    /// Writes `b`, and renames it to `a`.
    async fn replace(&self, text: &str) -> Result<()> {
        save(&self.b, text).await?;
        fs::rename(&self.b, &self.a).await
    }
}

/// Each case gives the content of `a` at its end, unless it returns something else or fails.
macro_rules! cases {
    ($($name:ident($at:ident) == $expected:literal $body:block)*) => {$(
        #[test]
        #[allow(unreachable_code)]
        fn $name() {
            assert_on_both(stringify!($name), $expected, async |$at: &Names| {
                $body;
                fs::read_to_string(&$at.a).await
            });
        }
    )*};
}

cases! {
    rename_to_a_new_name(at) == "one" {
        at.replace("one").await?;
    }
    rename_over_a_file(at) == "3" {
        for text in ["the first", "second", "3"] {
            at.replace(text).await?;
        }
    }
    rename_over_a_durable_file(at) == "3" {
        for text in ["the first", "second", "3"] {
            at.replace(text).await?;
            at.sync().await?;
        }
    }
    an_open_file_follows_its_rename(at) == "12" {
        let mut file = File::create(&at.b).await?;
        put(&mut file, "1").await?;
        fs::rename(&at.b, &at.a).await?;
        at.sync().await?;
        put(&mut file, "2").await?;
    }
    append_after_a_rename(at) == "12" {
        at.replace("1").await?;
        append(&at.a, "2").await?;
        at.sync().await?;
    }
    append_after_a_durable_rename(at) == "12" {
        at.replace("1").await?;
        at.sync().await?;
        append(&at.a, "2").await?;
        at.sync().await?;
    }
    a_rotated_file_keeps_its_content(at) == "old" {
        at.replace("old").await?;
        save(&at.b, "new").await?;
        at.sync().await?;
    }
    an_open_file_outlives_its_name(at) == "1" {
        save(&at.a, "1").await?;
        let mut file = File::open(&at.a).await?;
        let mut text = String::new();
        fs::remove_file(&at.a).await?;
        at.sync().await?;
        return file.read_to_string(&mut text).await.map(|_| text);
    }
    a_recreated_file_is_empty(at) == "new" {
        save(&at.a, "old").await?;
        fs::remove_file(&at.a).await?;
        append(&at.a, "new").await?;
    }
    truncated_bytes_come_back_as_zeros(at) == "1\0\0" {
        let mut file = File::create(&at.a).await?;
        put(&mut file, "1234").await?;
        file.set_len(1).await?;
        file.set_len(3).await?;
    }
    a_directory_moves_with_its_files(at) == "1" {
        fs::create_dir(&at.b).await?;
        save(&at.b.join("f"), "1").await?;
        File::open(&at.b).await?.sync_all().await?;
        fs::rename(&at.b, &at.a).await?;
        at.sync().await?;
        return fs::read_to_string(at.a.join("f")).await;
    }
    two_dots_are_the_parent(at) == "1" {
        fs::create_dir(&at.b).await?;
        save(&at.b.join("../a"), "1").await?;
    }
    a_dot_is_the_directory(at) == "1" {
        save(&at.dir.join("./a"), "1").await?;
    }
    listed_paths_start_with_the_given_one(at) == "true" {
        save(&at.b, "1").await?;
        save(&at.a, "1").await?;
        return Ok((fs::read_dir(&at.dir).await? == [&*at.a, &*at.b]).to_string());
    }
    remove_a_missing_file(at) == "NotFound" {
        return fs::remove_file(&at.a).await.map(|()| String::new());
    }
    rename_a_missing_file(at) == "NotFound" {
        save(&at.a, "1").await?;
        fs::rename(&at.b, &at.a).await?;
    }
    create_a_directory_twice(at) == "AlreadyExists" {
        fs::create_dir_all(&at.dir).await.unwrap();
        fs::create_dir(&at.dir).await?;
    }
    remove_a_directory_with_a_file(at) == "DirectoryNotEmpty" {
        save(&at.a, "1").await?;
        fs::remove_dir(&at.dir).await?;
    }
    create_a_file_without_its_parent(at) == "NotFound" {
        return save(&at.b.join("f"), "1").await.map(|()| String::new());
    }
    create_a_new_file_twice(at) == "AlreadyExists" {
        save(&at.a, "1").await?;
        File::options().write(true).create_new(true).open(&at.a).await?;
    }
    a_seek_past_the_end_leaves_a_hole(at) == "\0\x001" {
        let mut file = File::create(&at.a).await?;
        file.seek(SeekFrom::Start(2)).await?;
        put(&mut file, "1").await?;
    }
    create_truncates(at) == "1" {
        save(&at.a, "long").await?;
        save(&at.a, "1").await?;
    }
    create_needs_write_access(at) == "InvalidInput" {
        File::options().read(true).create(true).open(&at.a).await?;
    }
    writes_in_flight_come_before_a_seek_and_a_read(at) == "4950" {
        let mut file = File::options().read(true).write(true).create(true).open(&at.a).await?;
        for number in 0..100 {
            file.write_u8(number).await?;
        }
        file.rewind().await?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes).await?;
        return Ok(bytes.into_iter().map(u32::from).sum::<u32>().to_string());
    }
    only_flush_reports_that_a_write_failed(at) == "[true, true, false, true]" {
        save(&at.a, "1").await?;
        let mut file = File::open(&at.a).await?;
        let results =
            [file.write_u8(0).await, file.sync_all().await, file.flush().await, file.flush().await];
        return Ok(format!("{:?}", results.map(|result| result.is_ok())));
    }
}
