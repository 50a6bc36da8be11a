//! Preempts a thread that waits for another in a loop without system calls.
//!
//! The [watchdog](crate::watchdog) interrupts a long turn at a moment that differs between runs, so
//! the thread cannot simply be set aside there. But if a round of its loop leaves all registers and
//! all memory as they were, it does not matter how many rounds it has made. The tracer proves that
//! by single-stepping two rounds. It then steps on to a place that depends only on the loop, and
//! parks the thread. Any other thread goes on as if it had not been interrupted.
//!
//! A parked thread gets turns again, in which it is single-stepped until it leaves the loop. Each
//! such turn ends at a place that the seed draws, so a loop that takes a lock cannot keep it.

use crate::call::{MICROSECOND, MILLISECOND, Outcome, Result};
use crate::memory::Reach;
use crate::signals::{actions, bit};
use crate::thread::{Spin, Stepped};
use crate::world::World;
use aftermath_interpose::trace::step::{Place, Stop, Tracee, can_step};
use libc::SIGTRAP;
use std::collections::BTreeSet;

/// How long a thread is parked at first. The time doubles while it goes on spinning.
const FIRST_PAUSE_NS: i64 = 50 * MICROSECOND;

/// About the real time of a single step. Pauses grow to this for each instruction of a round, or to
/// 1 ms if that is more, so that a virtual second of spinning costs about a CPU second at most.
const STEP_NS: i64 = 10 * MICROSECOND;

/// A thread polls if it has made this many unscheduled calls in a row, such as `stat`.
const UNSCHEDULED_MAX: u32 = 10_000;

/// Single-steps a thread for as long as its instructions stay out of the kernel.
struct Stepper<'a> {
    world: &'a mut World,
    id: Tracee,
    place: Place,
    /// The addresses of the instructions that [`can_step`] has accepted.
    checked: BTreeSet<u64>,
    other_stop: Option<Stop>,
}

impl World {
    /// Parks a thread that the watchdog has interrupted, if its loop has no effect.
    pub fn look_for_spin(&mut self, id: Tracee) -> Result<Stepped> {
        let round_max = self.thread(id).interruption.take().unwrap_or(0);
        // The kernel would restart an interrupted call with the first step.
        if self.thread(id).registers.number() != -1 {
            return Ok(Stepped::Free);
        }
        self.step_with(id, |stepper| stepper.find_spin(round_max))
    }

    /// Starts the turn of a thread. If it is parked, it makes one to two rounds of its loop.
    pub fn continue_spin(&mut self, id: Tracee) -> Result<Stepped> {
        match self.thread(id).spin.take() {
            Some(spin) => self.step_with(id, |stepper| stepper.follow_spin(spin)),
            None => Ok(Stepped::Free),
        }
    }

    /// Schedules the calls of a thread that keeps looking at a file, so that another can change it.
    pub fn schedule_if_polling(&mut self, id: Tracee, outcome: Outcome) -> Outcome {
        let calls = &mut self.thread(id).unscheduled_calls;
        match outcome {
            Outcome::Unscheduled(result) if *calls >= UNSCHEDULED_MAX => {
                return Outcome::Done(result);
            }
            Outcome::Unscheduled(_) => *calls += 1,
            _ => *calls = 0,
        }
        outcome
    }

    /// Lets `steps` move a thread, and parks the thread where it then stands if it spins.
    fn step_with(
        &mut self,
        id: Tracee,
        steps: impl FnOnce(&mut Stepper) -> Result<Option<Spin>>,
    ) -> Result<Stepped> {
        // A step raises SIGTRAP. If the thread ignores or blocks that, the kernel resets its action.
        let [_, ignored] = actions(id);
        if ignored & bit(SIGTRAP) != 0 {
            return Ok(Stepped::Free);
        }
        let blocked = id.blocked_signals()?;
        id.block_signals(blocked & !bit(SIGTRAP))?;
        let place = Place::of(&self.thread(id).registers);
        let mut stepper =
            Stepper { world: self, id, place, checked: BTreeSet::new(), other_stop: None };
        let spin = steps(&mut stepper)?;
        let other_stop = stepper.other_stop;
        id.block_signals(id.blocked_signals()? | blocked & bit(SIGTRAP))?;
        match spin {
            Some(spin) => {
                self.take_registers(id)?;
                self.park(id, spin);
                Ok(Stepped::Parked)
            }
            None => Ok(other_stop.map_or(Stepped::Free, Stepped::Stopped)),
        }
    }

    pub fn park(&mut self, id: Tracee, spin: Spin) {
        self.thread(id).spin = Some(spin);
        let call = self.call_of(id);
        self.charge(&call, 0);
        self.set_alarm(id, Some(self.time.now + spin.pause_ns));
        self.notes.add_spin(&call);
    }
}

impl Stepper<'_> {
    /// Proves that the thread is in a loop without effect, and moves it to the canonical place.
    fn find_spin(&mut self, round_max: usize) -> Result<Option<Spin>> {
        // The interruption may have come in the middle of an instruction, such as `rep movsb`.
        if !self.step()? {
            return Ok(None);
        }
        let Some(round) = self.record_round(round_max)? else { return Ok(None) };
        // A second round that passes the same places writes to the same addresses.
        let reach = Reach::of(self.id, &round);
        let Some(before) = self.other_state(&reach) else { return Ok(None) };
        let has_no_effect =
            self.repeat(&round, round.len())? && self.other_state(&reach) == Some(before);
        if has_no_effect && self.repeat(&round, canonical_index(&round))? {
            Ok(Some(Spin { instructions: round.len(), pause_ns: FIRST_PAUSE_NS }))
        } else {
            Ok(None)
        }
    }

    /// Finds out whether a parked thread still spins. It starts at the same place in every run, so
    /// the answer repeats without a look at its memory.
    fn follow_spin(&mut self, spin: Spin) -> Result<Option<Spin>> {
        let start = self.place;
        let mut round = Vec::new();
        for _ in 0..spin.instructions {
            round.push(self.place);
            if !self.step()? {
                return Ok(None);
            }
        }
        let further = self.world.schedule.below(round.len() as u64) as usize;
        self.world.record_draw(self.id);
        if self.place != start || !self.repeat(&round, further)? {
            return Ok(None);
        }
        let longest_ns = (round.len() as i64 * STEP_NS).max(MILLISECOND);
        Ok(Some(Spin { pause_ns: (2 * spin.pause_ns).min(longest_ns), ..spin }))
    }

    /// The places through which the thread goes until it is back at its present one.
    fn record_round(&mut self, round_max: usize) -> Result<Option<Vec<Place>>> {
        let mut round = vec![self.place];
        while round.len() <= round_max && self.step()? {
            if self.place == round[0] {
                return Ok(Some(round));
            }
            round.push(self.place);
        }
        Ok(None)
    }

    /// Makes `count` steps from the start of a round. Returns whether they have followed it.
    fn repeat(&mut self, round: &[Place], count: usize) -> Result<bool> {
        for expected in round.iter().cycle().skip(1).take(count) {
            if !self.step()? || self.place != *expected {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// The vector registers of the thread and a hash of its memory, if both can be read.
    fn other_state(&self, reach: &Reach) -> Option<(Vec<u8>, u64)> {
        Some((self.id.vector_registers().ok()?, reach.hash(self.id).ok()?))
    }

    /// Executes one instruction. Returns whether that was possible.
    fn step(&mut self) -> Result<bool> {
        let address = self.place.address;
        if !self.checked.contains(&address) && !can_step(self.id, address) {
            return Ok(false);
        }
        self.checked.insert(address);
        self.id.single_step()?;
        let stop = self.world.next_stop(self.id, false)?;
        if stop != Stop::Signal(SIGTRAP) {
            self.other_stop = Some(stop);
            return Ok(false);
        }
        self.place = Place::of(&self.id.registers()?);
        Ok(true)
    }
}

/// Chooses the same place of a round wherever its recording began: the one from which the sequence
/// of addresses is lowest. The other registers only break ties, because they may hold leftovers
/// that differ between runs, such as an inode number.
fn canonical_index(round: &[Place]) -> usize {
    let from = |index: usize| round[index..].iter().chain(&round[..index]);
    let addresses = |index: usize| from(index).map(|place| place.address);
    let lowest = (0..round.len()).min_by(|&one, &other| {
        addresses(one).cmp(addresses(other)).then_with(|| from(one).cmp(from(other)))
    });
    lowest.unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn place(address: u64, stack: u64) -> Place {
        let mut place = Place { address, ..Place::default() };
        place.general[Place::STACK_POINTER] = stack;
        place
    }

    #[test]
    fn every_recording_of_a_round_has_the_same_canonical_place() {
        let calls_twice = [place(5, 0), place(1, 7), place(6, 0), place(1, 8)];
        let counts_to_two = [place(1, 9), place(2, 9), place(1, 3), place(2, 3)];
        for (mut round, expected) in [(calls_twice, place(1, 8)), (counts_to_two, place(1, 3))] {
            for _ in 0..round.len() {
                assert_eq!(round[canonical_index(&round)], expected);
                round.rotate_left(1);
            }
        }
    }
}
