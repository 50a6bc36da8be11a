//! An operator without a cost changes nothing, wherever it stands. `AFTERMATH_SEEDS` sets the number
//! of random jobs.

use super::{SECOND, assert_within, held, value};
use crate::support::effort::{Effort, quick_and_gate};
use aftermath_core::seed::{Draw, Seed};
use aftermath_record::quantity::Quantity;
use aftermath_record::record::Record;

/// Writes the operators of a job, with chains of free maps between them.
#[derive(Default)]
struct Operators {
    text: String,
    maps: usize,
}

impl Operators {
    /// Adds `count` maps behind the operator `from`, and returns the name of the last operator.
    fn maps_behind(&mut self, from: &str, count: u64) -> String {
        let mut last = from.to_string();
        for _ in 0..count {
            self.maps += 1;
            let name = format!("map{}", self.maps);
            self.add(&name, &format!("kind = 'map', from = '{last}'"));
            last = name;
        }
        last
    }

    fn add(&mut self, name: &str, keys: &str) {
        self.text += &format!("pipeline.operators.{name} = {{ {keys} }}\n");
    }
}

/// A count at half load with a transactional sink. It is down from 105 s to 230 s.
fn long_outage(maps: u64, rest: &str) -> Record {
    let mut operators = Operators::default();
    operators.add("in", "kind = 'source'");
    let last = operators.maps_behind("in", maps);
    operators.add("count", &format!("kind = 'count', from = '{last}'"));
    operators.add("out", "kind = 'sink', from = 'count'");
    let text = format!(
        "input = {{ generated = {{ tuples = 5_000, keys = 100 }}, rate_per_s = 10 }}
        timing = {{ heartbeat = '1s', misses = 5, redirect = '120s', interval = '10s', phases = {{ checkpoint = '0ms', heartbeat = '0ms' }} }}
        protection.dedup = 'off'
        sink = {{ kind = 'transactional', reads = 'every-write' }}
        fault = [{{ machine-loss.node = 'count', at = '105s' }}]
        pipeline.capacity_per_s.count = 20
        {rest}
        {}",
        operators.text
    );
    held("checkpoint-rollback", &text)
}

#[test]
fn the_first_checkpoint_after_a_restart_does_not_wait_for_the_replay() {
    // The commit of 110 s is missed, and the next one is that of 240 s.
    let timeout = "strategy.checkpoint_timeout = '20s'";
    let cheap_map = "pipeline.service.map1 = '1ms'";
    for (maps, rest) in [(0, timeout), (1, ""), (1, timeout), (1, cheap_map)] {
        let record = long_outage(maps, rest);
        assert_within(1, value(&record, Quantity::Stopped), 130 * SECOND, rest);
        assert_within(1, value(&record, Quantity::NormalAgain), 255 * SECOND, rest);
        assert_eq!(record.restarts, Some(1), "{maps} maps, {rest}");
    }
}

#[test]
fn with_credits_a_barrier_waits_for_the_buffer_of_each_channel() {
    // The 20 tuples of a channel take 1 s.
    for maps in [0, 1] {
        let record = long_outage(maps, "network.credits = 20");
        let downtime = value(&record, Quantity::Stopped);
        assert!(downtime.abs_diff((131 + maps) * SECOND) < SECOND / 4, "{maps}: {downtime}");
    }
}

#[test]
fn a_free_map_does_not_dilute_the_network_overhead() {
    let [without, with] = [0, 1].map(|maps| long_outage(maps, "").overhead.bytes_per_hop_ppm);
    assert_within(2, with, without, "network overhead");
}

/// A random job with one or two slow operators, and two failures of which the second comes while
/// the job replays.
#[derive(Debug)]
struct Job {
    settings: String,
    has_two_sources: bool,
    has_second_operator: bool,
    /// The numbers of maps behind each source and each slow operator.
    maps: [u64; 4],
}

fn one_of<'a>(draw: &mut Draw, choices: &[&'a str]) -> &'a str {
    choices[draw.below(choices.len() as u64) as usize]
}

impl Job {
    fn draw(seed: u64) -> Job {
        let mut draw = Seed(seed).stream("free operators");
        let has_two_sources = draw.below(2) == 0;
        let has_second_operator = draw.below(2) == 0;
        let instances = 1 + draw.below(2);
        let capacity = (18 + draw.below(8)) / instances;
        let barriers = one_of(&mut draw, &["aligned", "aligned", "unaligned"]);
        let sink = one_of(&mut draw, &["append", "transactional"]);
        let first_s = 21 + draw.below(4);
        let second_s = 43 + draw.below(4);
        let mut settings = format!(
            "input = {{ generated = {{ tuples = 2_200, keys = 500 }}, rate_per_s = 10 }}
            timing = {{ heartbeat = '1s', misses = 2, redirect = '15s', interval = '5s', phases = {{ checkpoint = '2530ms', heartbeat = '0ms', tuple = '0ms' }} }}
            source.watermark_every = '100ms'
            sink = {{ kind = '{sink}', reads = 'every-write' }}
            strategy = {{ barriers = '{barriers}', checkpoint_timeout = '4s' }}
            fault = [
                {{ process-crash.node = 'slow/0/0', at = '{first_s}050ms', for = '1s' }},
                {{ process-crash.node = 'slow/0/1', at = '{second_s}050ms', for = '1s' }},
            ]
            pipeline.parallelism.slow = {instances}
            pipeline.capacity_per_s.slow = {capacity}\n"
        );
        if has_second_operator {
            settings += &format!("pipeline.capacity_per_s.second = {}\n", 16 + draw.below(20));
        }
        let maps = [1 + draw.below(2), draw.below(3), draw.below(2), draw.below(2)];
        Job { settings, has_two_sources, has_second_operator, maps }
    }

    fn run(&self, maps: [u64; 4]) -> Record {
        let mut operators = Operators::default();
        operators.add("a", "kind = 'source'");
        let a = operators.maps_behind("a", maps[0]);
        if self.has_two_sources {
            operators.add("b", "kind = 'source', rate_per_s = 2");
            let b = operators.maps_behind("b", maps[1]);
            operators
                .add("slow", &format!("kind = 'union', from = ['{a}', '{b}'], partition = 'key'"));
        } else {
            operators.add("slow", &format!("kind = 'count', from = '{a}'"));
        }
        let mut last = operators.maps_behind("slow", maps[2]);
        if self.has_second_operator {
            operators.add("second", &format!("kind = 'sum', from = '{last}'"));
            last = operators.maps_behind("second", maps[3]);
        }
        operators.add("out", &format!("kind = 'sink', from = '{last}'"));
        held("checkpoint-rollback", &format!("{}{}", self.settings, operators.text))
    }
}

fn late_outputs(record: &Record) -> u64 {
    let disruptions = record.faults.iter().filter_map(|fault| fault.recovery?.disruption);
    disruptions.map(|disruption| disruption.affected).sum()
}

quick_and_gate!(free_maps_change_no_result_of_a_random_job);
fn free_maps_change_no_result_of_a_random_job(effort: Effort) {
    for seed in 0..effort.seeds(4, 40) {
        let job = Job::draw(seed);
        let without = job.run([0; 4]);
        let with = job.run(job.maps);
        assert_eq!([with.restarts, without.restarts], [Some(2); 2], "seed {seed}: {job:?}");
        // The results may differ by a few tuples. A map that merges two instances fixes the order
        // of their tuples, and a barrier waits for the tuple in service, which a trigger does not.
        let tolerances = [
            (Quantity::Stopped, SECOND),
            (Quantity::NormalAgain, SECOND),
            (Quantity::Duplicates, 8),
        ];
        // One such tuple can miss a commit, and is then the last late output, an interval later.
        let differs_by_stragglers = job.settings.contains("transactional")
            && late_outputs(&with).abs_diff(late_outputs(&without)) <= 8;
        for (quantity, tolerance) in tolerances {
            let with = value(&with, quantity);
            let without = value(&without, quantity);
            let name = quantity.name();
            let difference = with.abs_diff(without);
            let is_one_commit = quantity == Quantity::NormalAgain
                && differs_by_stragglers
                && difference.abs_diff(5 * SECOND) <= tolerance;
            assert!(
                difference <= tolerance || is_one_commit,
                "seed {seed}: {name} is {with} with maps, and {without} without: {job:?}"
            );
        }
    }
}
