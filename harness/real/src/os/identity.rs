//! Which process a signal reaches. A number alone does not tell: the system uses it again. So a
//! process is known by its number and its start time, and gets a signal only if both are right.

use super::orphans::Adoption;
use rustix::process::{Pid, Signal, WaitOptions, kill_process, waitpid};
use std::thread::sleep;
use std::time::{Duration, Instant};

/// A dead process is gone after some microseconds, unless the system holds it back.
const GONE_WITHIN: Duration = Duration::from_secs(5);

/// A server that is asked to end has so long.
const ENDS_WITHIN: Duration = Duration::from_secs(2);

/// A process of this computer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Identity {
    pub number: u32,
    /// In ticks since the computer was started.
    pub started: u64,
}

/// A process as the system tells it.
struct Entry {
    identity: Identity,
    parent: u32,
    session: u32,
    has_ended: bool,
    /// CPU time that it has taken, with that of its ended children, in ticks.
    ran: u64,
}

impl Entry {
    fn of(number: u32) -> Option<Entry> {
        let told = std::fs::read(format!("/proc/{number}/stat")).ok()?;
        let told = String::from_utf8_lossy(&told);
        // The name of the program stands in parentheses, and may have some of its own.
        let (_, rest) = told.rsplit_once(") ")?;
        let fields: Vec<&str> = rest.split(' ').collect();
        let field = |at: usize| fields.get(at)?.parse::<u64>().ok();
        Some(Entry {
            identity: Identity { number, started: field(19)? },
            parent: field(1)? as u32,
            session: field(3)? as u32,
            // Its parent has not asked yet how it ended.
            has_ended: ["Z", "X"].contains(&fields[0]),
            ran: (11..15).filter_map(field).sum(),
        })
    }
}

impl Identity {
    /// The process that has this number now.
    pub fn of(number: u32) -> Option<Identity> {
        Entry::of(number).map(|entry| entry.identity)
    }

    pub fn is_alive(self) -> bool {
        Entry::of(self.number).is_some_and(|entry| entry.identity == self && !entry.has_ended)
    }

    /// Sends a signal to this process, and to no other. Returns whether it was sent.
    pub fn signal(self, signal: Signal) -> bool {
        // 0 is a whole group of processes, and 1 the first process of the system.
        let is_right = self.number >= 2 && Identity::of(self.number) == Some(self);
        is_right && self.pid().is_some_and(|pid| kill_process(pid, signal).is_ok())
    }

    fn pid(self) -> Option<Pid> {
        i32::try_from(self.number).ok().and_then(Pid::from_raw)
    }

    /// This process, all that descend from it, and all in the session that it leads.
    pub fn family(self) -> Vec<Identity> {
        if Identity::of(self.number) != Some(self) {
            return Vec::new();
        }
        let numbers = std::fs::read_dir("/proc").into_iter().flatten().flatten();
        let numbers = numbers.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        let all: Vec<Entry> = numbers.filter_map(Entry::of).collect();
        let mut family = vec![self];
        let mut next = 0;
        while let Some(parent) = family.get(next).map(|member| member.number) {
            let is_child = |entry: &&Entry| entry.parent == parent || entry.session == self.number;
            for child in all.iter().filter(is_child) {
                if !family.contains(&child.identity) {
                    family.push(child.identity);
                }
            }
            next += 1;
        }
        family
    }

    /// The CPU time that the family has taken, ns.
    pub fn cpu_ns(self) -> u64 {
        let members = self.family().into_iter().filter_map(|member| Entry::of(member.number));
        let ticks: u64 = members.map(|member| member.ran).sum();
        ticks * 1_000_000_000 / rustix::param::clock_ticks_per_second()
    }

    /// Sends a signal to the whole family.
    pub fn signal_family(self, signal: Signal) {
        // The search for the others takes some milliseconds, in which this one would go on.
        self.signal(signal);
        for member in self.family().into_iter().filter(|member| *member != self) {
            member.signal(signal);
        }
    }

    /// Asks the process to end, so that a server can remove its shared memory. Kills its family
    /// after some time.
    pub fn end_family(self) {
        // Once it has ended, its children are not known by it any more.
        let mut family = self.family();
        self.signal(Signal::CONT);
        self.signal(Signal::INT);
        // The scan of /proc takes longer than the first pauses, so the clock must set the limit.
        let asked = Instant::now();
        while asked.elapsed() < ENDS_WITHIN && self.is_alive() {
            sleep(asked.elapsed().clamp(Duration::from_millis(1), Duration::from_millis(50)));
            for member in self.family() {
                if !family.contains(&member) {
                    family.push(member);
                }
            }
        }
        family.iter().copied().for_each(Identity::kill_family);
        // A kill in a parallel run may have made us adopt them.
        for member in family.iter().filter(|member| **member != self) {
            member.reap(&family);
        }
    }

    /// Kills the family, and waits until it has ended.
    pub fn kill_family(self) {
        self.kill_until(|member, _| !member.is_alive());
    }

    /// The same, and reaps all members but this process, which must be a child of ours.
    pub fn kill_and_reap_family(self) {
        let _adoption = Adoption::begin();
        let is_gone = |member: Identity, family: &[Identity]| {
            if member == self { !self.is_alive() } else { member.reap(family) }
        };
        self.kill_until(is_gone);
    }

    fn kill_until(self, is_gone: impl Fn(Identity, &[Identity]) -> bool) {
        // They stand still first, so that none starts another one meanwhile.
        let mut family = Vec::new();
        loop {
            let mut new = self.family();
            new.retain(|member| !family.contains(member));
            if new.is_empty() {
                break;
            }
            for member in &new {
                member.signal(Signal::STOP);
            }
            family.extend(new);
        }
        for member in &family {
            member.signal(Signal::KILL);
        }
        let mut waited = Duration::ZERO;
        while waited < GONE_WITHIN && !family.iter().all(|member| is_gone(*member, &family)) {
            sleep(Duration::from_millis(1));
            waited += Duration::from_millis(1);
        }
    }

    /// Reaps a killed member of a family if we have adopted it. Returns whether it is gone, or has
    /// ended and is another process's to reap.
    fn reap(self, family: &[Identity]) -> bool {
        let Some(entry) = Entry::of(self.number).filter(|entry| entry.identity == self) else {
            return true;
        };
        if entry.parent == std::process::id() {
            let wait = |pid| waitpid(Some(pid), WaitOptions::NOHANG);
            return !matches!(self.pid().map(wait), Some(Ok(None)));
        }
        entry.has_ended && !family.iter().any(|member| member.number == entry.parent)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::{Child, Command};

    fn sleeper() -> (Child, Identity) {
        let child = Command::new("sleep").arg("600").spawn().expect("there is `sleep`");
        let identity = Identity::of(child.id()).expect("it runs");
        (child, identity)
    }

    #[test]
    fn a_signal_reaches_no_process_that_has_the_number_of_another() {
        let (mut child, own) = sleeper();
        let earlier = Identity { started: own.started - 1, ..own };
        assert!(!earlier.signal(Signal::KILL));
        earlier.kill_family();
        assert!(own.is_alive());
        assert!(own.signal(Signal::KILL));
        child.wait().expect("it is a child");
        assert!(!own.is_alive() && !own.signal(Signal::KILL));
    }

    #[test]
    fn groups_and_the_first_process_are_refused() {
        let first = Identity::of(1).expect("each system has one");
        assert!(!first.signal(Signal::CONT));
        assert!(!Identity { number: 0, ..first }.signal(Signal::CONT));
    }

    #[test]
    fn the_family_of_a_process_that_ends_by_itself_dies_with_it() {
        let mut shell = Command::new("sh");
        let mut shell = shell.args(["-c", "sleep 600 & exec sleep 600"]).spawn().expect("`sh`");
        let own = Identity::of(shell.id()).expect("it runs");
        while own.family().len() < 2 {
            sleep(Duration::from_millis(1));
        }
        let family = own.family();
        // Its parent asks at once how it has ended, as the first process of a system does.
        let parent = std::thread::spawn(move || shell.wait());
        own.end_family();
        assert!(family.iter().all(|member| !member.is_alive()), "{family:?}");
        parent.join().expect("it waits").expect("it is a child");
    }

    #[test]
    fn a_family_dies_as_a_whole() {
        let mut shell = Command::new("sh");
        let mut shell = shell.args(["-c", "sleep 600 & sleep 600; true"]).spawn().expect("`sh`");
        let own = Identity::of(shell.id()).expect("it runs");
        while own.family().len() < 3 {
            sleep(Duration::from_millis(1));
        }
        let family = own.family();
        own.kill_and_reap_family();
        assert!(family.iter().all(|member| !member.is_alive()), "{family:?}");
        // Not even as zombies, which a server takes for a running predecessor.
        assert!(family[1..].iter().all(|member| Identity::of(member.number) != Some(*member)));
        shell.wait().expect("it is a child");
    }
}
