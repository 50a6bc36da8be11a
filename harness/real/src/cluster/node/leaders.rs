//! Who leads when. A thread for each node runs its leader probe about ten times a second. In
//! virtual time probes cost more than the cluster, so they run only while the answer is needed.

use super::Node;
use super::instance::Instance;
use crate::cluster::host::protocol::{Exit, ScriptResult};
use crate::cluster::threads::{Lock, poll_until, sleep_until};
use std::collections::BTreeMap;
use std::sync::{Arc, Condvar};
use std::time::{Duration, Instant};

const PERIOD: Duration = Duration::from_millis(100);

/// How long the first answers are waited for when probing starts again.
pub const WARM_UP: Duration = Duration::from_millis(150);

/// A probe that fails only after this long has not seen whether the node led meanwhile.
const OBSERVES_WITHIN: Duration = Duration::from_secs(2);

/// A time in which all probes of a node succeeded: from the end of the first to the start of the
/// last.
#[derive(Clone, Copy)]
pub struct Term {
    pub node: usize,
    pub from: Instant,
    pub until: Instant,
}

pub struct Leaders {
    pub are_always_watched: bool,
    state: Lock<State>,
    demanded: Condvar,
}

/// Keeps the probes running.
pub struct Interest<'l>(&'l Leaders);

impl Drop for Interest<'_> {
    fn drop(&mut self) {
        self.0.state.lock().interests -= 1;
    }
}

/// Keeps probes that otherwise always run from running.
pub struct Suspension<'l>(&'l Leaders);

impl Drop for Suspension<'_> {
    fn drop(&mut self) {
        let mut state = self.0.state.lock();
        state.interests += 1;
        // Nobody knows who led meanwhile, so no term may continue across the gap.
        state.latest.clear();
        state.valid_from = Some(Instant::now());
        self.0.demanded.notify_all();
    }
}

#[derive(Default)]
struct State {
    interests: u32,
    /// Probes that started before this time are outdated, because none followed them.
    valid_from: Option<Instant>,
    terms: Vec<Term>,
    /// The times in which a node ran and its probes observed nothing.
    unobserved: Vec<Term>,
    /// For each node whose probe is running, when that started.
    asked: BTreeMap<usize, (Instant, Arc<Instance>, u64)>,
    /// The last probe of each node.
    latest: BTreeMap<usize, Reading>,
}

struct Reading {
    instance: Arc<Instance>,
    resumes: u64,
    started: Instant,
    result: ScriptResult,
    /// The index of its term, if the node leads.
    term: Option<usize>,
    /// When it began to lead. A leader that wakes from a pause starts a term, but is no new leader.
    leads_since: Option<Instant>,
}

impl State {
    /// Notes whether a probe has observed its node. `exit` is `None` if it is still running.
    fn end_probe(&mut self, node: usize, exit: Option<Exit>) {
        let Some((from, instance, resumes)) = self.asked.remove(&node) else { return };
        // A probe waits for a paused server, which does nothing meanwhile.
        let was_paused = instance.is_paused() || instance.resumes() != resumes;
        let is_slow =
            from.elapsed() > OBSERVES_WITHIN && exit != Some(Exit::SUCCESS) && !was_paused;
        if !is_slow && !exit.is_some_and(Exit::is_missing_program) {
            return;
        }
        let until = Instant::now();
        let last = self.unobserved.iter_mut().rfind(|last| last.node == node);
        match last.filter(|last| from.duration_since(last.until) < 2 * PERIOD) {
            Some(last) => last.until = until,
            None => self.unobserved.push(Term { node, from, until }),
        }
    }
}

impl Leaders {
    pub fn new(are_always_watched: bool) -> Leaders {
        let state = Lock::new(State { interests: are_always_watched.into(), ..State::default() });
        Leaders { are_always_watched, state, demanded: Condvar::new() }
    }

    /// Starts the probes unless they run, and gives them a moment to answer.
    pub fn demand(&self, candidates: &[&Node]) -> Interest<'_> {
        let valid_from = {
            let mut state = self.state.lock();
            state.interests += 1;
            if state.interests == 1 {
                state.valid_from = Some(Instant::now() - PERIOD);
            }
            state.valid_from
        };
        self.demanded.notify_all();
        if let Some(from) = valid_from {
            poll_until(from + PERIOD + WARM_UP, || {
                let mut up = candidates.iter().filter(|node| node.running().is_some());
                up.all(|node| self.is_probed_since(node.host.number, from)).then_some(())
            });
        }
        Interest(self)
    }

    /// Stops the probes for as long as the result is kept; `None` if they run only on demand.
    pub fn suspend(&self) -> Option<Suspension<'_>> {
        if !self.are_always_watched {
            return None;
        }
        self.state.lock().interests -= 1;
        Some(Suspension(self))
    }

    /// Whether a probe has told what this node is now.
    pub fn is_known(&self, node: usize) -> bool {
        let valid_from = self.state.lock().valid_from;
        valid_from.is_none_or(|from| self.is_probed_since(node, from))
    }

    /// Probes a node for the rest of the run. Calls `on_timeout` when it stops answering although
    /// it is not paused: it may then lead unobserved.
    pub fn watch(&self, node: &Node, probe: &str, on_timeout: impl Fn()) -> ! {
        let mut previous = Exit::SUCCESS;
        loop {
            drop(self.demanded.wait_while(self.state.lock(), |state| state.interests == 0));
            let started = Instant::now();
            if let Some(instance) = node.running().filter(|instance| instance.has_started()) {
                let asked = (started, Arc::clone(&instance), instance.resumes());
                self.state.lock().asked.insert(node.host.number, asked);
                let result = instance.probe(probe);
                self.state.lock().end_probe(node.host.number, Some(result.exit));
                if result.exit == Exit::TimedOut && previous != result.exit && !instance.is_paused()
                {
                    on_timeout();
                }
                previous = result.exit;
                self.record(node.host.number, instance, started, result);
            }
            sleep_until(started + PERIOD);
        }
    }

    fn record(&self, node: usize, instance: Arc<Instance>, started: Instant, result: ScriptResult) {
        let now = Instant::now();
        let resumes = instance.resumes();
        let mut state = self.state.lock();
        let previous =
            state.latest.get(&node).filter(|last| Arc::ptr_eq(&last.instance, &instance));
        let since = previous.and_then(|last| last.leads_since);
        let leads_since = match result.exit {
            Exit::SUCCESS => since.or(Some(now)),
            Exit::TimedOut => since,
            _ => None,
        };
        // A probe that waited for the end of a pause says nothing about the time in between.
        let continued = previous.filter(|last| last.resumes == resumes).and_then(|last| last.term);
        let term = (result.exit == Exit::SUCCESS).then(|| match continued {
            Some(term) => {
                state.terms[term].until = started;
                term
            }
            None => {
                state.terms.push(Term { node, from: now, until: now });
                state.terms.len() - 1
            }
        });
        state
            .latest
            .insert(node, Reading { instance, resumes, started, result, term, leads_since });
    }

    /// The running nodes whose last probe succeeded. The one that began to lead last comes last.
    pub fn current(&self) -> Vec<usize> {
        let state = self.state.lock();
        let running = state.latest.iter().filter(|(_, last)| last.instance.end().is_none());
        let mut leaders: Vec<(Instant, usize)> = running
            .filter(|(_, last)| Some(last.started) >= state.valid_from)
            .filter_map(|(node, last)| Some((last.term.and(last.leads_since)?, *node)))
            .collect();
        leaders.sort();
        leaders.into_iter().map(|(_, node)| node).collect()
    }

    /// Whether a probe of this node has finished that started after this time.
    pub fn is_probed_since(&self, node: usize, time: Instant) -> bool {
        self.state.lock().latest.get(&node).is_some_and(|last| last.started >= time)
    }

    pub fn last_result(&self, node: usize) -> Option<ScriptResult> {
        self.state.lock().latest.get(&node).map(|last| last.result.clone())
    }

    /// The times in which a node ran and its probes hung or could not run. Call it at the end.
    pub fn unobserved(&self) -> Vec<Term> {
        let mut state = self.state.lock();
        Vec::from_iter(state.asked.keys().copied())
            .into_iter()
            .for_each(|node| state.end_probe(node, None));
        state.unobserved.clone()
    }

    /// In the order of their start.
    pub fn terms(&self) -> Vec<Term> {
        self.state.lock().terms.clone()
    }
}
