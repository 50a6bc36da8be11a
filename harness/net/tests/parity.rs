//! The same code compiles against tokio and against the facade, and gives the same results.

macro_rules! exercise {
    ($name:ident, $from:ident) => {
        async fn $name() -> std::io::Result<Vec<String>> {
            use tokio::io::{AsyncReadExt, AsyncWriteExt};
            use $from::{fs, net};

            let folder = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join(stringify!($name));
            if fs::try_exists(&folder).await? {
                fs::remove_dir_all(&folder).await?;
            }
            fs::create_dir_all(&folder).await?;
            let mut file: fs::File =
                fs::OpenOptions::new().create(true).append(true).open(folder.join("new")).await?;
            file.write_all(b"entry").await?;
            file.sync_all().await?;
            fs::rename(folder.join("new"), folder.join("log")).await?;

            let mut seen = Vec::new();
            let mut entries: fs::ReadDir = fs::read_dir(&folder).await?;
            while let Some(entry) = entries.next_entry().await? {
                let name = entry.file_name();
                let length = entry.metadata().await?.len();
                let text = fs::read_to_string(entry.path()).await?;
                seen.push(format!("{} {length} {text}", name.display()));
            }

            let listener = net::TcpListener::bind("127.0.0.1:0").await?;
            let client = net::TcpStream::connect(listener.local_addr()?).await?;
            let (_, mut writer): (net::tcp::OwnedReadHalf, _) = client.into_split();
            writer.write_u8(7).await?;
            seen.push(listener.accept().await?.0.read_u8().await?.to_string());
            Ok(seen)
        }
    };
}

exercise!(with_tokio, tokio);
exercise!(with_facade, aftermath_net);

#[test]
fn the_facade_behaves_as_tokio_outside_a_run() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    assert_eq!(runtime.block_on(with_tokio()).unwrap(), ["log 5 entry", "7"]);
    assert_eq!(runtime.block_on(with_facade()).unwrap(), ["log 5 entry", "7"]);
}
