//! A small network program for the nodes, which start it as `$AFTERMATH peer ...`.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{TcpListener, TcpStream, ToSocketAddrs, UdpSocket};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

pub const COMMAND: &str = "peer";

const PORT: u16 = 7000;
const CONNECT_WITHIN: Duration = Duration::from_secs(1);

pub fn main() -> ! {
    let arguments: Vec<String> = std::env::args().skip(2).collect();
    let done = match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["serve"] => serve(),
        ["echo", host, bytes] => echo(host, bytes.parse().expect("a number")),
        ["send", host, name] => send(host, name),
        _ => panic!("unknown arguments: {arguments:?}"),
    };
    match &done {
        Ok(()) => {}
        Err(error) if error.kind() == ErrorKind::ConnectionRefused => println!("refused"),
        Err(_) => println!("silent"),
    }
    std::process::exit(done.is_err().into());
}

/// Echoes TCP. For each datagram, creates the file in `$DIR` that it names.
fn serve() -> io::Result<()> {
    let datagrams = UdpSocket::bind(("0.0.0.0", PORT))?;
    thread::spawn(move || {
        let mut buffer = [0; 8000];
        while let Ok(length) = datagrams.recv(&mut buffer) {
            let name = String::from_utf8_lossy(&buffer[..length]);
            std::fs::write(Path::new(name.trim()), "").expect("the folder is writable");
        }
    });
    for stream in TcpListener::bind(("0.0.0.0", PORT))?.incoming() {
        let stream = stream?;
        thread::spawn(move || io::copy(&mut &stream, &mut &stream));
    }
    Ok(())
}

/// Has some bytes echoed, and prints how many milliseconds that took.
fn echo(host: &str, bytes: usize) -> io::Result<()> {
    let begun = Instant::now();
    let address = (host, PORT).to_socket_addrs()?.next().expect("it has an address");
    let stream = TcpStream::connect_timeout(&address, CONNECT_WITHIN)?;
    let sent: Vec<u8> = (0..=250).cycle().take(bytes).collect();
    let mut received = vec![0; bytes];
    thread::scope(|scope| {
        scope.spawn(|| (&stream).write_all(&sent));
        (&stream).read_exact(&mut received)
    })?;
    assert!(sent == received, "the echo differs");
    println!("{}", begun.elapsed().as_millis());
    Ok(())
}

/// Sends a short datagram, and one that is fragmented and names the file `NAME-long`.
fn send(host: &str, name: &str) -> io::Result<()> {
    let socket = UdpSocket::bind(("0.0.0.0", 0))?;
    socket.set_broadcast(true)?;
    socket.send_to(name.as_bytes(), (host, PORT))?;
    socket.send_to(format!("{name}-long{:4000}", "").as_bytes(), (host, PORT)).map(drop)
}
