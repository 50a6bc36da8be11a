//! The name server that Docker gives to each container. Most programs find a name in /etc/hosts, but
//! nginx and HAProxy ask this address themselves. It knows the same names as that file.

use nix::sys::socket::{
    AddressFamily, SockFlag, SockType, SockaddrIn, bind, setsockopt, socket, sockopt,
};
use std::fs;
use std::io;
use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::os::fd::AsRawFd;
use std::thread;

pub const ADDRESS: Ipv4Addr = Ipv4Addr::new(127, 0, 0, 11);
const PORT: u16 = 53;

// The parts of a message, as in RFC 1035.
const HEADER_BYTES: usize = 12;
const ADDRESS_IN_INTERNET: [u8; 4] = [0, 1, 0, 1];
/// Of an answer with recursion, without its code.
const ANSWER_FLAGS: [u8; 2] = [0x81, 0x80];
const NO_SUCH_NAME: u8 = 3;
/// Points to the name of the question.
const SAME_NAME: [u8; 2] = [0xc0, HEADER_BYTES as u8];

/// The lifetime of Docker's answers.
const LIFETIME_S: u32 = 600;

/// Has its port, so that no question is lost before it serves.
pub struct Resolver {
    socket: UdpSocket,
    hosts: String,
}

impl Resolver {
    pub fn bind() -> io::Result<Resolver> {
        let hosts = fs::read_to_string("/etc/hosts")?;
        let socket = socket(AddressFamily::Inet, SockType::Datagram, SockFlag::SOCK_CLOEXEC, None)?;
        // The program may be a name server itself.
        setsockopt(&socket, sockopt::ReuseAddr, &true)?;
        bind(socket.as_raw_fd(), &SockaddrIn::from(SocketAddrV4::new(ADDRESS, PORT)))?;
        Ok(Resolver { socket: socket.into(), hosts })
    }

    /// Answers in a thread, for as long as the process lives.
    pub fn serve(self) {
        thread::spawn(move || {
            let mut query = [0; 512];
            loop {
                if let Ok((length, sender)) = self.socket.recv_from(&mut query)
                    && let Some(answer) = answer(&query[..length], &self.hosts)
                {
                    let _ = self.socket.send_to(&answer, sender);
                }
            }
        });
    }
}

/// The answer to the first question of a query; `None` if that is cut off.
fn answer(query: &[u8], hosts: &str) -> Option<Vec<u8>> {
    let mut labels = Vec::new();
    let mut at = HEADER_BYTES;
    while let length @ 1.. = usize::from(*query.get(at)?) {
        labels.push(String::from_utf8_lossy(query.get(at + 1..=at + length)?));
        at += length + 1;
    }
    let question = query.get(HEADER_BYTES..=at + ADDRESS_IN_INTERNET.len())?;
    let known = address_of(&labels.join("."), hosts);
    let address = known.filter(|_| question.ends_with(&ADDRESS_IN_INTERNET));

    let code = if known.is_some() { 0 } else { NO_SUCH_NAME };
    let mut answer = vec![query[0], query[1], ANSWER_FLAGS[0], ANSWER_FLAGS[1] | code];
    let counts = [1, u16::from(address.is_some()), 0, 0];
    answer.extend(counts.into_iter().flat_map(u16::to_be_bytes));
    answer.extend(question);
    if let Some(address) = address {
        answer.extend(SAME_NAME);
        answer.extend(ADDRESS_IN_INTERNET);
        answer.extend(LIFETIME_S.to_be_bytes());
        answer.extend(4_u16.to_be_bytes());
        answer.extend(address.octets());
    }
    Some(answer)
}

fn address_of(name: &str, hosts: &str) -> Option<Ipv4Addr> {
    hosts.lines().find_map(|line| {
        let (address, names) = line.split_once(' ')?;
        address.parse().ok().filter(|_| names.split(' ').any(|it| it.eq_ignore_ascii_case(name)))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOSTS: &str = "127.0.0.1 localhost\n10.77.0.12 web1 web\n";

    fn ask(name: &str, kind: u8) -> Vec<u8> {
        let header = [7, 9, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, name.len() as u8];
        answer(&[&header, name.as_bytes(), &[0, 0, kind, 0, 1]].concat(), HOSTS).unwrap()
    }

    #[test]
    fn a_known_name_has_one_address_and_no_other_record() {
        assert!(ask("Web", 1).starts_with(&[7, 9, 0x81, 0x80, 0, 1, 0, 1]));
        assert!(ask("Web", 1).ends_with(&[10, 77, 0, 12]));
        assert!(ask("web", 28).starts_with(&[7, 9, 0x81, 0x80, 0, 1, 0, 0]));
        assert!(ask("other", 1).starts_with(&[7, 9, 0x81, 0x83, 0, 1, 0, 0]));
        assert_eq!(answer(&[0; HEADER_BYTES + 2], HOSTS), None);
    }
}
