//! The disk of a simulated machine: its files, and the faults of the device below them.
//!
//! Files are those of `turmoil-fs`, which keeps writes apart until they are synced. A crash of the
//! process loses nothing: its operating system has the writes. A loss of power loses all that was
//! not synced. A kill does the same if the disk tears, or if it has lied about a sync.

use aftermath_core::faults::StorageEffect;
use aftermath_core::seed::{Draw, Seed};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{Error, ErrorKind, Result};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::Duration;
use turmoil_fs::{Fs, FsEnterGuard};

thread_local! {
    /// The disk of the machine whose code this thread runs.
    static HERE: RefCell<Option<Disk>> = const { RefCell::new(None) };
}

#[derive(Clone)]
pub(crate) struct Disk(Rc<RefCell<Device>>);

struct Device {
    files: Fs,
    seed: u64,
    /// Faults that are on, by their number.
    faults: Vec<(usize, StorageEffect)>,
    /// How often each fault had this effect.
    effects: BTreeMap<(usize, &'static str), u64>,
    /// Files and folders that have changed since they were synced.
    unsynced: BTreeSet<PathBuf>,
    has_lied: bool,
    draw: Draw,
}

/// A sync that the device has taken on.
pub(crate) struct Sync {
    /// How much longer it takes.
    pub slower: Duration,
    /// Whether the device only says that it has synced.
    pub lies: bool,
}

/// While it lives, this thread runs code of a machine.
pub(crate) struct Here(#[expect(dead_code, reason = "its end is what matters")] FsEnterGuard);

impl Drop for Here {
    fn drop(&mut self) {
        HERE.set(None);
    }
}

impl Disk {
    pub fn new(seed: u64, host: &str) -> Disk {
        Disk(Rc::new(RefCell::new(Device {
            files: Fs::builder().seed(seed).build(),
            seed,
            faults: Vec::new(),
            effects: BTreeMap::new(),
            unsynced: BTreeSet::new(),
            has_lied: false,
            draw: Seed(seed).stream(&format!("storage-faults/{host}")),
        })))
    }

    /// The disk of the machine whose code this thread runs; `None` outside a simulated run.
    pub fn here() -> Option<Disk> {
        HERE.with_borrow(Clone::clone)
    }

    pub fn is_here() -> bool {
        HERE.with_borrow(Option::is_some)
    }

    pub fn enter(&self, now: Duration) -> Here {
        HERE.set(Some(self.clone()));
        let device = self.0.borrow();
        device.files.set_now(now);
        Here(device.files.enter())
    }

    pub fn begin(&self, fault: usize, effect: StorageEffect) {
        self.0.borrow_mut().faults.push((fault, effect));
    }

    pub fn end(&self, fault: usize) {
        self.0.borrow_mut().faults.retain(|(number, _)| *number != fault);
    }

    /// The effects that this fault had since the last question, and how often.
    pub fn take_effects(&self, fault: usize) -> Vec<(&'static str, u64)> {
        let mut of_fault = Vec::new();
        self.0.borrow_mut().effects.retain(|(number, effect), times| {
            if *number == fault {
                of_fault.push((*effect, *times));
            }
            *number != fault
        });
        of_fault
    }

    /// The process is killed. Writes that were not synced are lost if a fault of the device makes
    /// this a loss of power.
    pub fn kill(&self) {
        let device = self.0.borrow();
        let tears = device.faults.iter().find(|(_, effect)| *effect == StorageEffect::Tear);
        let tears = tears.map(|(number, _)| *number);
        if tears.is_none() && !device.has_lied {
            return;
        }
        drop(device);
        let lost = self.lose_power();
        if let Some(fault) = tears.filter(|_| lost > 0) {
            let effects = &mut self.0.borrow_mut().effects;
            *effects.entry((fault, "files and folders torn")).or_default() += lost;
        }
    }

    /// Writes that were not synced are lost. Returns the number of files and folders that had such
    /// writes.
    pub fn lose_power(&self) -> u64 {
        let mut device = self.0.borrow_mut();
        device.files.crash();
        device.has_lied = false;
        std::mem::take(&mut device.unsynced).len() as u64
    }

    /// The machine is lost, and its disk with it.
    pub fn replace(&self) {
        let mut device = self.0.borrow_mut();
        device.files = Fs::builder().seed(device.seed).build();
        device.unsynced.clear();
        device.has_lied = false;
    }

    /// A process writes to this file, or changes the entries of this folder.
    ///
    /// # Errors
    /// When a fault refuses it.
    pub fn write(&self, path: &Path) -> Result<()> {
        let mut device = self.0.borrow_mut();
        device.refuse()?;
        if !device.unsynced.contains(path) {
            device.unsynced.insert(path.to_path_buf());
        }
        Ok(())
    }

    /// A process syncs this file or folder.
    ///
    /// # Errors
    /// When a fault refuses it.
    pub fn sync(&self, path: &Path) -> Result<Sync> {
        let mut device = self.0.borrow_mut();
        device.refuse()?;
        let mut sync = Sync { slower: Duration::ZERO, lies: false };
        let Device { faults, effects, draw, .. } = &mut *device;
        for (fault, effect) in faults {
            let effect = match effect {
                StorageEffect::Slow { by_ns } => {
                    sync.slower += Duration::from_nanos(*by_ns);
                    "fsyncs delayed"
                }
                StorageEffect::Lose { millionths }
                    if draw.below(1_000_000) < (*millionths).into() =>
                {
                    sync.lies = true;
                    "fsyncs acknowledged and skipped"
                }
                _ => continue,
            };
            *effects.entry((*fault, effect)).or_default() += 1;
        }
        if sync.lies {
            device.has_lied = true;
        } else {
            device.unsynced.remove(path);
        }
        Ok(sync)
    }
}

impl Device {
    fn refuse(&mut self) -> Result<()> {
        for (fault, effect) in &self.faults {
            if let StorageEffect::Refuse { millionths } = effect
                && self.draw.below(1_000_000) < (*millionths).into()
            {
                *self.effects.entry((*fault, "writes failed")).or_default() += 1;
                return Err(Error::new(ErrorKind::StorageFull, "no space left on the disk"));
            }
        }
        Ok(())
    }
}
