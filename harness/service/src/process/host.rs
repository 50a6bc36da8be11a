//! What the processes of one host share with each other and with the world.

use super::preemption::Preemptions;
use super::{Point, lock};
use crate::clock::Clock;
use crate::kernel::{Kernel, Packet};
use aftermath_core::hosts::HostPoint;
use aftermath_units::MILLISECOND;
use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};

/// The points of all nodes, in order.
pub(crate) type PointLog = Arc<Mutex<Vec<HostPoint>>>;

const NEVER: u64 = u64::MAX;

pub(crate) struct HostState {
    pub name: Arc<str>,
    pub is_node: bool,
    pub clock: Clock,
    pub preemptions: Preemptions,
    /// Whether a process has called `Host::kept`.
    pub uses_kept: AtomicBool,
    /// By kind of point: how many its processes have passed.
    points: [AtomicU64; 3],
    log: Option<PointLog>,
    /// The ms of the next timed crash.
    crash_ms: AtomicU64,
    /// By kind of point: the number of the next one at which the host crashes.
    crash_points: [AtomicU64; 3],
    outbox: Mutex<Outbox>,
}

/// The packets of a process whose local time is ahead of the world's.
#[derive(Default)]
struct Outbox {
    /// With the ms in which they leave.
    packets: VecDeque<(u64, Packet)>,
    /// The latest ms for which the network stack has been asked.
    latest_ms: u64,
}

impl HostState {
    pub fn new(name: &str, is_node: bool, log: Option<PointLog>) -> HostState {
        HostState {
            name: name.into(),
            is_node,
            clock: Clock::default(),
            preemptions: Preemptions::default(),
            uses_kept: false.into(),
            points: Default::default(),
            log: log.filter(|_| is_node),
            crash_ms: NEVER.into(),
            crash_points: [NEVER; 3].map(AtomicU64::new),
            outbox: Mutex::default(),
        }
    }

    /// How many points of this kind its processes have passed.
    pub fn points(&self, kind: Point) -> u64 {
        self.points[kind as usize].load(Relaxed)
    }

    /// Counts a point. Returns whether the host crashes at it.
    pub(super) fn pass(&self, kind: Point, ms: u64, describe: impl FnOnce() -> String) -> bool {
        let nth = self.points[kind as usize].fetch_add(1, Relaxed) + 1;
        if let Some(log) = &self.log {
            let host = self.name.to_string();
            let description = describe();
            lock(log).push(HostPoint { at: ms * MILLISECOND, host, kind, nth, description });
        }
        nth >= self.crash_points[kind as usize].load(Relaxed)
    }

    /// Forgets the announced crashes.
    pub fn expect_no_crash(&self) {
        self.crash_points.iter().chain([&self.crash_ms]).for_each(|at| at.store(NEVER, Relaxed));
    }

    /// Announces a crash at the start of this ms.
    pub fn expect_crash_at(&self, ms: u64) {
        self.crash_ms.fetch_min(ms, Relaxed);
    }

    /// Announces a crash right after this point.
    pub fn expect_crash_after(&self, kind: Point, nth: u64) {
        self.crash_points[kind as usize].fetch_min(nth, Relaxed);
    }

    pub(super) fn crash_ms(&self) -> u64 {
        self.crash_ms.load(Relaxed)
    }

    /// Takes what the network stack has to send, to let it leave in this ms.
    pub(super) fn hold_packets(&self, kernel: &Kernel, ms: u64) {
        let outbox = &mut *lock(&self.outbox);
        let ms = outbox.latest_ms.max(ms);
        outbox.latest_ms = ms;
        kernel.stack().send(ms, |packet| outbox.packets.push_back((ms, packet)));
    }

    /// Passes on the packets that leave in this ms. None overtakes one that is held.
    pub fn send(&self, kernel: &Kernel, now: u64, mut each: impl FnMut(Packet)) {
        let mut outbox = lock(&self.outbox);
        let due = outbox.packets.partition_point(|(ms, _)| *ms <= now);
        if due > 0 {
            outbox.packets.drain(..due).for_each(|(_, packet)| each(packet));
        }
        if outbox.packets.is_empty() {
            kernel.stack().send(outbox.latest_ms.max(now), each);
        }
    }

    /// Takes all held packets, whenever they were due.
    pub fn take_held(&self) -> Vec<Packet> {
        lock(&self.outbox).packets.drain(..).map(|(_, packet)| packet).collect()
    }
}
