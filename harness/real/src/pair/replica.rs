//! The state of one node: an epoch and a log, both on disk.
//!
//! Each promotion starts an epoch. One node owns the even epochs and the other the odd ones, so an
//! epoch has one primary, and two logs of the same epoch differ only in length. A node that hears
//! of a later epoch replaces its log with that epoch's. Epoch 0 is an empty disk.
//!
//! With synchronous replication, a write is acknowledged when it is in both logs or when the other
//! node is fenced. So every running node above epoch 0 has all acknowledged writes, and may be
//! promoted once the other is known not to be primary.
//!
//! There is no fsync, because no fault of a cluster loses the page cache.

use super::wire::Status;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

pub struct Replica {
    /// The epoch in the first line, and one value in each further line.
    path: PathBuf,
    owns_even_epochs: bool,
    epoch: u64,
    log: Vec<i64>,
    is_primary: bool,
}

impl Replica {
    /// Recovers the state in a folder. A node always starts as a backup.
    pub fn open(folder: &Path, owns_even_epochs: bool) -> io::Result<Replica> {
        let path = folder.join("pair.log");
        let text = match fs::read_to_string(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
            read => read?,
        };
        // A kill can cut the last line short.
        let mut lines = text.split_inclusive('\n').filter_map(|line| line.strip_suffix('\n'));
        let epoch = lines.next().map_or(Ok(0), str::parse).map_err(io::Error::other)?;
        let log = lines.map(str::parse).collect::<Result<_, _>>().map_err(io::Error::other)?;
        let mut replica = Replica { path, owns_even_epochs, epoch, log: vec![], is_primary: false };
        replica.replace(epoch, log)?;
        Ok(replica)
    }

    pub fn status(&self) -> Status {
        Status { is_primary: self.is_primary, epoch: self.epoch, length: self.log.len() }
    }

    pub fn log(&self) -> &[i64] {
        &self.log
    }

    /// Whether this node should lead when both are up and neither does. It is true for one of them.
    pub fn outranks(&self, peer: Status) -> bool {
        self.epoch > peer.epoch || (self.epoch == peer.epoch && self.owns(self.epoch))
    }

    pub fn promote(&mut self) -> io::Result<()> {
        let epoch = self.epoch + if self.owns(self.epoch) { 2 } else { 1 };
        self.replace(epoch, self.log.clone())?;
        self.is_primary = true;
        Ok(())
    }

    pub fn append(&mut self, values: &[i64]) -> io::Result<()> {
        File::options().append(true).open(&self.path)?.write_all(lines(values).as_bytes())?;
        self.log.extend(values);
        Ok(())
    }

    /// Applies the log of a primary from the index `from` on. Ignores an earlier epoch, and values
    /// that would leave a gap. A delayed message never shortens the log of its epoch.
    pub fn follow(&mut self, epoch: u64, from: usize, values: Vec<i64>) -> io::Result<()> {
        if epoch > self.epoch && from == 0 {
            eprintln!(
                "backup in epoch {epoch}: {} values replace {}",
                values.len(),
                self.log.len()
            );
            self.is_primary = false;
            return self.replace(epoch, values);
        }
        match self.log.len().checked_sub(from).and_then(|known| values.get(known..)) {
            Some(new) if epoch == self.epoch => self.append(new),
            _ => Ok(()),
        }
    }

    fn owns(&self, epoch: u64) -> bool {
        epoch.is_multiple_of(2) == self.owns_even_epochs
    }

    /// Changes epoch and log atomically.
    fn replace(&mut self, epoch: u64, log: Vec<i64>) -> io::Result<()> {
        let new = self.path.with_extension("new");
        fs::write(&new, format!("{epoch}\n{}", lines(&log)))?;
        fs::rename(new, &self.path)?;
        self.epoch = epoch;
        self.log = log;
        Ok(())
    }
}

fn lines(values: &[i64]) -> String {
    values.iter().map(|value| format!("{value}\n")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Folder(PathBuf);

    impl Folder {
        fn new(name: &str) -> Folder {
            let name = format!("aftermath-pair-{name}-{}", std::process::id());
            let path = std::env::temp_dir().join(name);
            fs::create_dir(&path).unwrap();
            Folder(path)
        }
    }

    impl Drop for Folder {
        fn drop(&mut self) {
            let _ = fs::remove_dir_all(&self.0);
        }
    }

    #[test]
    fn a_restart_keeps_whole_lines_and_gives_up_the_lead() {
        let folder = Folder::new("restart");
        let mut replica = Replica::open(&folder.0, true).unwrap();
        replica.promote().unwrap();
        replica.append(&[7, 8]).unwrap();
        File::options().append(true).open(&replica.path).unwrap().write_all(b"12").unwrap();
        Replica::open(&folder.0, true).unwrap().append(&[9]).unwrap();
        let replica = Replica::open(&folder.0, true).unwrap();
        assert_eq!(replica.status(), Status { is_primary: false, epoch: 2, length: 3 });
        assert_eq!(replica.log(), [7, 8, 9]);
    }

    #[test]
    fn only_the_whole_log_of_a_later_epoch_removes_values() {
        let folder = Folder::new("follow");
        let mut replica = Replica::open(&folder.0, false).unwrap();
        replica.follow(2, 0, vec![1, 2]).unwrap();
        replica.follow(2, 1, vec![2, 3]).unwrap();
        for (epoch, from) in [(2, 0), (2, 4), (1, 0), (1, 3), (4, 3)] {
            replica.follow(epoch, from, vec![1]).unwrap();
            assert_eq!((replica.epoch, replica.log()), (2, &[1, 2, 3][..]), "{epoch}, {from}");
        }
        replica.promote().unwrap();
        replica.follow(4, 0, vec![5]).unwrap();
        assert_eq!(replica.status(), Status { is_primary: false, epoch: 4, length: 1 });
    }

    #[test]
    fn exactly_one_node_outranks_the_other_and_never_with_an_earlier_epoch() {
        let folders = [Folder::new("even"), Folder::new("odd")];
        let mut even = Replica::open(&folders[0].0, true).unwrap();
        let mut odd = Replica::open(&folders[1].0, false).unwrap();
        for epochs in (0..4).flat_map(|a| (0..4).map(move |b| (a, b))) {
            (even.epoch, odd.epoch) = epochs;
            let even_wins = even.outranks(odd.status());
            assert_ne!(even_wins, odd.outranks(even.status()), "{epochs:?}");
            assert!(epochs.0 == epochs.1 || even_wins == (epochs.0 > epochs.1), "{epochs:?}");
        }
    }
}
