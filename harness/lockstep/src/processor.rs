//! Shares the cores of one host among the threads that compute.
//!
//! All get the same share, as under Linux's scheduler: on two cores, three threads each run at two
//! thirds of their speed. So a short piece of work, such as a heartbeat, never waits for a long one.

use std::collections::BTreeMap;

/// A thread with work left.
struct Task<T> {
    /// Threads with the same owner take turns under a lock, so together they use one core at most.
    owner: T,
    left_ns: i64,
    /// Whether its process is paused.
    is_frozen: bool,
}

pub struct Processor<T> {
    cores: i64,
    /// The time up to which the work of the tasks is counted.
    since_ns: i64,
    tasks: BTreeMap<T, Task<T>>,
}

impl<T: Ord + Copy> Processor<T> {
    pub fn new(cores: u32) -> Self {
        Processor { cores: cores.max(1).into(), since_ns: 0, tasks: BTreeMap::new() }
    }

    pub fn is_idle(&self) -> bool {
        self.tasks.is_empty()
    }

    pub fn has(&self, thread: T) -> bool {
        self.tasks.contains_key(&thread)
    }

    pub fn start(&mut self, thread: T, owner: T, work_ns: i64, now_ns: i64) {
        self.advance(now_ns);
        self.tasks.insert(thread, Task { owner, left_ns: work_ns, is_frozen: false });
    }

    /// Brings the work up to date, and returns the threads that are done. `is_frozen` says whether a
    /// thread stands still from now on, or with `None` that it is gone.
    pub fn update(&mut self, now_ns: i64, is_frozen: impl Fn(T) -> Option<bool>) -> Vec<T> {
        self.advance(now_ns);
        let mut done = Vec::new();
        self.tasks.retain(|thread, task| {
            let Some(is_frozen) = is_frozen(*thread) else { return false };
            task.is_frozen = is_frozen;
            if task.left_ns <= 0 {
                done.push(*thread);
            }
            task.left_ns > 0
        });
        done
    }

    /// When the next thread is done, unless another one starts or stops before that.
    pub fn next_end_ns(&self) -> Option<i64> {
        let ends = self.slowdowns().into_iter().map(|(thread, slowdown)| {
            let left_ns = self.tasks[&thread].left_ns;
            self.since_ns + (left_ns * slowdown + self.cores - 1) / self.cores
        });
        ends.min()
    }

    fn advance(&mut self, now_ns: i64) {
        let passed_ns = now_ns - std::mem::replace(&mut self.since_ns, now_ns);
        for (thread, slowdown) in self.slowdowns() {
            let task = self.tasks.get_mut(&thread).expect("it is one of the tasks");
            task.left_ns -= passed_ns * self.cores / slowdown;
        }
    }

    /// Each running thread, with a number by which the host's cores are divided to give its speed.
    fn slowdowns(&self) -> Vec<(T, i64)> {
        let running = self.tasks.iter().filter(|(_, task)| !task.is_frozen);
        let mut threads_of: BTreeMap<T, i64> = BTreeMap::new();
        for (_, task) in running.clone() {
            *threads_of.entry(task.owner).or_default() += 1;
        }
        let shares = self.cores.max(threads_of.len() as i64);
        running.map(|(thread, task)| (*thread, shares * threads_of[&task.owner])).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The times at which tasks end that start together. Each has an owner and its work.
    fn ends(cores: u32, tasks: &[(usize, i64)]) -> Vec<i64> {
        let mut processor = Processor::new(cores);
        for (thread, (owner, work_ns)) in tasks.iter().enumerate() {
            processor.start(thread, *owner, *work_ns, 0);
        }
        let mut ends = vec![0; tasks.len()];
        while let Some(now_ns) = processor.next_end_ns() {
            for thread in processor.update(now_ns, |_| Some(false)) {
                ends[thread] = now_ns;
            }
        }
        ends
    }

    #[test]
    fn threads_share_the_cores_equally() {
        assert_eq!(ends(1, &[(0, 100), (1, 100)]), [200, 200]);
        assert_eq!(ends(2, &[(0, 100), (1, 100)]), [100, 100]);
        assert_eq!(ends(8, &[(0, 100)]), [100]);
        assert_eq!(ends(2, &[(0, 100), (1, 100), (2, 100)]), [150, 150, 150]);
        assert_eq!(ends(1, &[(0, 1_000), (1, 10)]), [1_010, 20]);
    }

    #[test]
    fn the_threads_of_one_owner_use_one_core() {
        assert_eq!(ends(4, &[(0, 100), (0, 100), (2, 100)]), [200, 200, 100]);
    }

    #[test]
    fn a_paused_thread_keeps_its_work_and_a_killed_one_frees_its_core() {
        let mut processor = Processor::new(1);
        processor.start(0, 0, 100, 0);
        processor.start(1, 1, 100, 0);
        assert_eq!(processor.update(40, |thread| (thread == 0).then_some(true)), [0; 0]);
        assert_eq!(processor.next_end_ns(), None);
        assert_eq!(processor.update(1_000, |_| Some(false)), [0; 0]);
        assert_eq!(processor.next_end_ns(), Some(1_080));
    }
}
