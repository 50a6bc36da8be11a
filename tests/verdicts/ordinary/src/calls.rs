//! Other sockets and runtimes, and calls that block.

use crate::store::*;

#[test]
fn admin_unix_socket() {
    async fn main(buggy: bool) -> R {
        let _ = fs::remove_file("/admin.sock");
        let _admin = tokio::net::UnixListener::bind("/admin.sock")?;
        plain(buggy).await
    }
    right(set(|s, buggy| store(s, move || main(buggy))), runs(60));
}

#[test]
fn smol_server() {
    use smol::io::{AsyncReadExt, AsyncWriteExt};
    async fn main(buggy: bool) -> R {
        let mut log = Log::open(!buggy)?;
        let listener = smol::Async::<std::net::TcpListener>::bind(([0, 0, 0, 0], 7000))?;
        loop {
            let mut peer = listener.accept().await?.0;
            let mut request = [0; 8];
            let read = async { AsyncReadExt::read_exact(&mut peer, &mut request).await.is_ok() };
            let timeout = async {
                smol::Timer::after(ms(200)).await;
                false
            };
            if smol::future::or(read, timeout).await {
                let numbers = log.answer(i64::from_be_bytes(request))?;
                let _ = AsyncWriteExt::write_all(&mut peer, &response(numbers)).await;
            }
        }
    }
    right(
        set(|s, buggy| store(s, move || blocking(move || smol::block_on(main(buggy))))),
        runs(60),
    );
}

#[test]
fn block_in_place() {
    async fn main(buggy: bool) -> R {
        let mut log = Log::open(!buggy)?;
        serve(async |request| tokio::task::block_in_place(|| log.answer(request))).await
    }
    right(set(|s, buggy| store(s, move || main(buggy))), runs(60));
}

#[test]
fn sleeps_on_the_runtime() {
    async fn main(buggy: bool) -> R {
        std::thread::sleep(ms(2));
        plain(buggy).await
    }
    right(set(|s, buggy| store(s, move || main(buggy))), runs(60));
}

#[test]
fn tokio_main() {
    #[tokio::main]
    async fn run(buggy: bool) -> R {
        plain(buggy).await
    }
    let system = |s: &mut System, buggy| {
        s.program("a", move |_| run(buggy)).clients("client", 2, |_| perform);
    };
    right(set(system), runs(30));
}
