//! Leaves out of a recording what a program does only to read files, which is most of a start.
//!
//! | left out | why that changes nothing |
//! |---|---|
//! | reading a file, and moving its position | the position is set before a call uses it, and at the end |
//! | `stat` of a file of the machine | its numbers are the same in every run |
//! | a stop that only lists a file | the recorded run has listed it |
//! | opening a file for reading, with its `close` | no kept call in between uses or gets a descriptor |
//!
//! None of these calls is scheduled. The few counters of the simulator that they change are recorded
//! with the next stop.

use super::format::Event;
use crate::call::Call;
use crate::file::Kind;
use crate::world::World;
use aftermath_interpose::trace::arch::calls::*;
use aftermath_interpose::trace::step::Tracee;
use std::collections::BTreeMap;

#[derive(Default)]
pub struct Omissions {
    /// The last stop at a call, until it is known what its handler has made of it.
    last_stop: Option<StopAtCall>,
    /// For each process, the files that it has opened since its last call that had to be kept: the
    /// descriptor, and the place of the event.
    unused_opens: BTreeMap<Tracee, Vec<(i32, usize)>>,
    /// Whether the `close` that the kernel is making belongs to an `open` that was left out.
    is_closing_unused: bool,
}

struct StopAtCall {
    call: Call,
    place: usize,
    must_stay: bool,
    /// The virtual time, which passes if a call is scheduled or blocks.
    now_ns: i64,
}

impl Omissions {
    /// Takes a call that the kernel has made, and that has been recorded at this place.
    pub fn note_passed(&mut self, call: &Call, result: Option<i64>, place: usize) {
        match result.map(|fd| fd as i32).filter(|fd| opens_for_reading(call, *fd)) {
            Some(fd) => self.unused_opens.entry(call.process).or_default().push((fd, place)),
            None => self.note_kept(call),
        }
    }

    pub fn omits_close(&mut self, call: &Call) -> bool {
        call.number == SYS_close && std::mem::take(&mut self.is_closing_unused)
    }

    fn note_kept(&mut self, call: &Call) {
        if !is_without_descriptors(call) {
            self.unused_opens.remove(&call.process);
        }
    }

    /// The place of the `open` that a `close` undoes. It must be the last one, because the number of
    /// a later descriptor depends on it.
    fn take_unused_open(&mut self, close: &Call) -> Option<usize> {
        let opens = self.unused_opens.get_mut(&close.process)?;
        opens.pop_if(|(fd, _)| *fd == close.int(0)).map(|(_, place)| place)
    }
}

impl World {
    /// Takes a stop at a call, which has been recorded at this place.
    pub(super) fn note_stop_at_call(&mut self, id: Tracee, place: usize, must_stay: bool) {
        let stop = StopAtCall { call: self.call_of(id), place, must_stay, now_ns: self.time.now };
        self.skipping().recorder.omissions.last_stop = Some(stop);
    }

    /// Takes the last stop off the tape if it does not matter. `next` is the thread that runs now.
    pub(super) fn decide_on_last_stop(&mut self, next: Option<Tracee>) {
        let Some(stop) = self.skipping().recorder.omissions.last_stop.take() else { return };
        let call = &stop.call;
        let goes_on = next == Some(call.thread) && stop.now_ns == self.time.now && !stop.must_stay;
        if goes_on && self.only_reads(&stop) {
            self.skipping().tape.events().truncate(stop.place);
            return;
        }
        let skipping = self.skipping();
        let omissions = &mut skipping.recorder.omissions;
        if goes_on
            && call.number == SYS_close
            && let Some(open) = omissions.take_unused_open(call)
        {
            let mut events = skipping.tape.events();
            events.truncate(stop.place);
            events[open] = Event::Omitted;
            omissions.is_closing_unused = true;
        } else {
            omissions.note_kept(call);
        }
    }

    fn only_reads(&mut self, StopAtCall { call, place, .. }: &StopAtCall) -> bool {
        match call.number {
            SYS_read | SYS_readv | SYS_pread64 | SYS_preadv => {
                let file = self.processes[&call.process].files.get(&call.int(0));
                file.is_some_and(|file| matches!(file.kind, Kind::Disk(_)))
            }
            SYS_stat | SYS_lstat | SYS_fstat | SYS_newfstatat | SYS_statx => {
                let events = self.skipping().tape.events();
                !events.range(place..).any(|event| matches!(event, Event::Shown(_)))
            }
            _ => self.stops_only_for_listing(call),
        }
    }
}

/// Whether a call has opened a regular file or a folder as `fd`, only to read it.
fn opens_for_reading(call: &Call, fd: i32) -> bool {
    let flags = match call.number {
        SYS_open => call.int(1),
        SYS_openat => call.int(2),
        _ => return false,
    };
    let about = std::fs::metadata(call.thread.file(&format!("fd/{fd}")));
    flags & O_ACCMODE == O_RDONLY && about.is_ok_and(|it| it.is_file() || it.is_dir())
}

/// Whether a call neither uses a descriptor, nor gets or copies one.
fn is_without_descriptors(call: &Call) -> bool {
    match call.number {
        SYS_mmap => call.int(3) & MAP_ANONYMOUS != 0,
        SYS_brk | SYS_munmap | SYS_mprotect | SYS_mremap | SYS_madvise | SYS_futex
        | SYS_sched_yield | SYS_clock_gettime | SYS_clock_nanosleep | SYS_getrandom => true,
        _ => false,
    }
}
