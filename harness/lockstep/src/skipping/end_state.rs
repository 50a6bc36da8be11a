//! What a recording saves at the end of the start, and what a replay loads and compares there.

use super::format::{EndState, Event, SavedProcess, SavedThread};
use super::pages::{self, Mapping};
use super::processor::SavedRegisters;
use super::{give_up, inputs};
use crate::call::Result;
use crate::procfs;
use crate::signals::bit;
use crate::world::World;
use aftermath_core::start::StartCost;
use aftermath_interpose::trace::step::Tracee;
use libc::{O_APPEND, S_IFMT, SIGSEGV, SIGSTOP};
use std::collections::BTreeSet;
use std::fmt::Write;
use std::fs;
use std::hash::Hasher;
use std::os::unix::fs::MetadataExt;

/// With this flag, a JVM uses only its fast compiler.
const FAST_COMPILER: &str = "-XX:TieredStopAtLevel=1";

impl World {
    pub(super) fn save_end_state(&mut self) -> Result<StartCost> {
        self.decide_on_last_stop(None);
        let living = self.processes_on_tape();
        if self.skipping().recorder.shared.unsaved().any(|process| !living.contains(&process)) {
            return give_up("a process was killed while it had mapped a file for writing");
        }
        let cost = self.cost_of(&living);
        let mut saved_mappings = BTreeSet::new();
        let mut processes = Vec::new();
        for process in living {
            processes.push(self.save_process(process, &mut saved_mappings)?);
        }
        let state = EndState { trace: self.trace_so_far(), processes, cost };
        let skipping = self.skipping();
        let mut events = Vec::from(std::mem::take(&mut *skipping.tape.events()));
        events.retain(|event| !matches!(event, Event::Omitted));
        skipping.file.write_index(&events, &state).map_err(pages::unwritable)?;
        Ok(state.cost)
    }

    pub(super) fn load_end_state(&mut self) -> Result<StartCost> {
        let state = self.skipping().end_state.take();
        let unplayed = self.skipping().tape.take();
        let (Some(state), None) = (state, unplayed) else {
            return give_up("the start ended earlier");
        };
        let living = self.processes_on_tape();
        let has_same_processes =
            living.iter().map(|it| it.id()).eq(state.processes.iter().map(|it| it.id));
        if state.trace != self.trace_so_far() || !has_same_processes {
            return give_up("the start had another trace");
        }
        for (process, saved) in living.iter().zip(&state.processes) {
            self.load_process(*process, saved)?;
        }
        for (process, saved) in living.iter().zip(&state.processes) {
            let thread = self.any_thread(*process);
            let own = describe(thread, &pages::mappings(thread));
            if let Some((_, (subject, _))) =
                own.iter().zip(&saved.description).find(|(a, b)| a != b)
            {
                let name = procfs::read(*process, "comm");
                return give_up(format!("`{}` had other {subject}", name.trim().escape_debug()));
            }
        }
        Ok(state.cost)
    }

    fn processes_on_tape(&mut self) -> Vec<Tracee> {
        let all = self.skipping().processes.clone();
        all.into_iter().filter(|it| self.processes.contains_key(it)).collect()
    }

    /// The first thread of a process may have ended, and then its files in /proc are empty.
    fn any_thread(&self, process: Tracee) -> Tracee {
        self.processes[&process].threads.first().copied().unwrap_or(process)
    }

    fn trace_so_far(&self) -> [u64; 4] {
        [self.hash.finish(), self.network.hash, self.calls, self.time.now as u64]
    }

    fn cost_of(&mut self, living: &[Tracee]) -> StartCost {
        let mut cost =
            StartCost { cpu_ns: self.skipping().recorder.exited_ns, ..StartCost::default() };
        for process in living {
            let cpu_ns = process.cpu_ns().unwrap_or(0) as u64;
            cost.cpu_ns += cpu_ns;
            let thread = self.any_thread(*process);
            let has = |file, text| procfs::read(thread, file).contains(text);
            if let Some(host) = self.processes[process].host
                && has("maps", "/libjvm.so")
                && !has("cmdline", FAST_COMPILER)
                && !has("environ", FAST_COMPILER)
            {
                *cost.of_jvms_ns.entry(self.hosts[host].name.clone()).or_default() += cpu_ns;
            }
        }
        cost
    }

    /// `saved_mappings` has the shared mappings that an earlier process has saved.
    fn save_process(
        &mut self,
        process: Tracee,
        saved_mappings: &mut BTreeSet<String>,
    ) -> Result<SavedProcess> {
        let mut threads = Vec::new();
        for id in &self.processes[&process].threads {
            let thread = &self.threads[id];
            threads.push(SavedThread {
                id: id.id(),
                registers: SavedRegisters::of(thread.registers),
                vector_registers: id.vector_registers()?,
                blocked_signals: id.blocked_signals()?,
                is_at_entry: thread.is_at_entry && thread.is_blocked,
            });
        }
        let thread = self.any_thread(process);
        let mappings = pages::mappings(thread);
        // Each host numbers its System V segments from 0.
        let host = self.processes[&process].host;
        let identity = |it: &Mapping| {
            format!("{host:?} {} {} {}", it.source, it.name, it.range.end - it.range.start)
        };
        let shared =
            mappings.iter().filter(|it| it.is_shared && saved_mappings.insert(identity(it)));
        let file = &mut self.skipping().file;
        Ok(SavedProcess {
            id: process.id(),
            description: describe(thread, &mappings),
            private_pages: pages::save_private(thread, &mappings, file)?,
            shared_pages: pages::save_shared(thread, shared, file)?,
            positions: positions(thread),
            threads,
        })
    }

    fn load_process(&mut self, process: Tracee, saved: &SavedProcess) -> Result<()> {
        let threads = self.processes[&process].threads.clone();
        if !threads.iter().map(|it| it.id()).eq(saved.threads.iter().map(|it| it.id)) {
            return give_up("a process had other threads");
        }
        let any = self.any_thread(process);
        pages::load_private(any, &saved.private_pages, &self.skipping().file)?;
        pages::load_shared(any, &saved.shared_pages, &self.skipping().file)?;
        inputs::set_positions(&self.call_of(any), &saved.positions)?;
        for (id, saved) in threads.into_iter().zip(&saved.threads) {
            if saved.is_at_entry {
                self.enter_call(id, saved.registers)?;
            }
            self.thread(id).registers = saved.registers.get();
            id.set_registers(&saved.registers.get())?;
            id.block_signals(saved.blocked_signals)?;
            SavedRegisters::load_vectors(id, &saved.vector_registers)?;
        }
        Ok(())
    }
}

/// The open descriptors of a process, each with the text of its `fdinfo`.
fn descriptors(thread: Tracee) -> Vec<(i32, String)> {
    let entries = fs::read_dir(thread.file("fd")).into_iter().flatten().flatten();
    let numbers =
        BTreeSet::from_iter(entries.filter_map(|it| it.file_name().to_str()?.parse().ok()));
    numbers.into_iter().map(|fd| (fd, procfs::read(thread, &format!("fdinfo/{fd}")))).collect()
}

/// The positions of its regular files and folders.
fn positions(thread: Tracee) -> Vec<(i32, u64)> {
    let has_position = |fd: &i32| {
        let about = fs::metadata(thread.file(&format!("fd/{fd}")));
        about.is_ok_and(|it| it.is_file() || it.is_dir())
    };
    descriptors(thread)
        .into_iter()
        .filter(|(fd, info)| has_position(fd) && flags_in(info) & libc::O_PATH == 0)
        .filter_map(|(fd, info)| Some((fd, procfs::value_in(&info, "pos").parse().ok()?)))
        .collect()
}

fn flags_in(info: &str) -> i32 {
    i32::from_str_radix(procfs::value_in(info, "flags"), 8).unwrap_or(0)
}

/// What the kernel says about a process, without the numbers that differ between runs.
fn describe(thread: Tracee, mappings: &[Mapping]) -> Vec<(String, String)> {
    let status = procfs::read(thread, "status");
    // The watchdog may have sent SIGSTOP, and a read of the counter may have removed a handler.
    let signals = ["SigPnd", "ShdPnd", "SigIgn", "SigCgt"].map(|key| {
        let set = u64::from_str_radix(procfs::value_in(&status, key), 16).unwrap_or(0);
        set & !(bit(SIGSTOP) | bit(SIGSEGV))
    });
    let keys = ["Name", "Umask", "PPid", "NSpgid", "NSsid", "CapEff", "NoNewPrivs"];
    let attributes = keys.map(|key| procfs::value_in(&status, key));
    let subjects = [
        ("mappings", describe_mappings(mappings)),
        ("open files", describe_descriptors(thread)),
        ("signals", format!("{signals:?}")),
        ("attributes", format!("{attributes:?}")),
        ("limits", procfs::read(thread, "limits")),
    ];
    subjects.map(|(subject, text)| (subject.to_string(), text)).into()
}

/// Whether the kernel joins two mappings depends on when their pages were touched, and a stack grows
/// with its use. So only the addresses at which the permissions change are listed.
fn describe_mappings(mappings: &[Mapping]) -> String {
    let continues = |one: &Mapping, next: &Mapping| {
        one.range.end == next.range.start && one.permissions == next.permissions
    };
    let mut text = String::new();
    for run in mappings.chunk_by(continues) {
        let (first, last) = (&run[0], &run[run.len() - 1]);
        let start = if first.name == "[stack]" { 0 } else { first.range.start };
        let _ = writeln!(text, "{start:x}-{:x} {}", last.range.end, first.permissions);
    }
    text
}

fn describe_descriptors(thread: Tracee) -> String {
    let mut text = String::new();
    for (fd, info) in descriptors(thread) {
        let flags = flags_in(&info);
        let about = fs::metadata(thread.file(&format!("fd/{fd}"))).ok();
        let kind = about.as_ref().map(|it| it.mode() & S_IFMT);
        // A log outside the run grows with each run.
        let length = about.filter(|it| it.is_file() && flags & O_APPEND == 0).map(|it| it.len());
        let count = procfs::value_in(&info, "eventfd-count");
        let _ = writeln!(text, "{fd} {flags} {kind:?} {length:?} {count}");
        // Such as `lock: 1: POSIX ADVISORY WRITE 7 00:2a:19 0 EOF`, where a word names the file.
        for lock in info.lines().filter(|line| line.starts_with("lock:")) {
            text.extend(lock.split_whitespace().filter(|word| !word.contains(':')));
        }
    }
    text
}
