//! The names and addresses of the hosts of a run.

use std::net::{Ipv4Addr, SocketAddrV4};

pub(crate) struct Names(Vec<(String, Ipv4Addr)>);

impl Names {
    /// A host that is named by an address has that address. The others count from 192.168.0.1.
    ///
    /// # Errors
    /// When a name would not lead to its host.
    pub fn new(names: &[String]) -> Result<Names, String> {
        let counted = Ipv4Addr::new(192, 168, 0, 1)..=Ipv4Addr::BROADCAST;
        let mut free = counted.filter(|address| !names.contains(&address.to_string()));
        let mut hosts = Names(Vec::new());
        for name in names {
            let address = name.parse().ok().or_else(|| free.next()).expect("there are enough");
            if name == "localhost" || address.is_loopback() || address.is_unspecified() {
                return Err(format!("every host reaches itself as `{name}`: rename this host"));
            }
            if hosts.resolve(name).is_some() {
                return Err(format!("two hosts are called `{name}`: rename one"));
            }
            hosts.0.push((name.clone(), address));
        }
        Ok(hosts)
    }

    pub fn resolve(&self, name: &str) -> Option<Ipv4Addr> {
        let host = self.0.iter().find(|(known, _)| known == name);
        host.map(|(_, address)| *address).or((name == "localhost").then_some(Ipv4Addr::LOCALHOST))
    }

    /// Resolves a name as DNS does: in any case, with or without a final dot.
    pub fn resolve_loosely(&self, name: &str) -> Option<Ipv4Addr> {
        let name = name.strip_suffix('.').unwrap_or(name);
        let mut known = self.0.iter().map(|(known, _)| &**known).chain(["localhost"]);
        self.resolve(known.find(|known| known.eq_ignore_ascii_case(name))?)
    }

    pub fn address(&self, host: usize) -> Ipv4Addr {
        self.0[host].1
    }

    pub fn host(&self, address: Ipv4Addr) -> Option<usize> {
        self.0.iter().position(|(_, known)| *known == address)
    }

    /// "a:7000", or the address itself if no host has it.
    pub fn describe(&self, address: SocketAddrV4) -> String {
        match self.host(*address.ip()) {
            Some(host) => format!("{}:{}", self.0[host].0, address.port()),
            None if address.ip().is_loopback() => format!("localhost:{}", address.port()),
            None => address.to_string(),
        }
    }

    /// "a, b, client".
    pub fn list(&self) -> String {
        self.0.iter().map(|(name, _)| &**name).collect::<Vec<_>>().join(", ")
    }
}
