//! Hand-made records, for tests.

use crate::format::application::{self, Application, Cost, Output};
use crate::format::history::{self, Anomaly, History, Interval, Tenure, kind};
use crate::format::record::*;
use crate::format::timeline::*;
use crate::summary::Report;
use std::collections::BTreeMap;

const MS: u64 = 1_000_000;

fn exactly_once() -> Guarantee {
    Guarantee {
        gap: false,
        duplicates: false,
        value: ValueClass::Same,
        state_same: true,
        memory_bounded: Some(true),
        settles: true,
    }
}

/// A run in which all went well.
pub fn record(scenario: &str, case: &str, strategy: &str, seed: u64) -> Record {
    Record {
        format_version: FORMAT_VERSION,
        run: RunIdentity {
            scenario: scenario.to_owned(),
            case: case.to_owned(),
            strategy: strategy.to_owned(),
            options: BTreeMap::new(),
            planted: None,
            seed,
            stratum: None,
            world: "events".to_owned(),
            repetition: None,
        },
        setting: setting(),
        system: None,
        status: Status::Held,
        reasons: Vec::new(),
        grounds: None,
        claimed: Claimed::Guarantee(exactly_once()),
        observed: exactly_once(),
        counts: Counts { expected: 800, delivered: 800, unique: 800, ..Counts::default() },
        faults: Vec::new(),
        unreached: Vec::new(),
        must_reach: Default::default(),
        overhead: Overhead {
            traffic: BTreeMap::from([("tuple".to_owned(), traffic(2_400, 240_000))]),
            cpu_ns: 900 * MS,
            lag_mean_ns: 12 * MS,
            lag_max_ns: 15 * MS,
            ..Overhead::default()
        },
        checks: Vec::new(),
        witnesses: Vec::new(),
        excuses: Vec::new(),
        demanded: None,
        conditions: Default::default(),
        retained_unpaired: 0,
        handlers: 10_000,
        length_ns: 20_000 * MS,
        unproven: None,
        inputs: None,
        refused: None,
        computer: None,
        history: None,
        restarts: None,
        rescaling: None,
        planned_stop: None,
        back_pressure: None,
        checkpoint_ns: None,
        dedup_bytes: None,
        source_lag: None,
        failed_machine: None,
        monthly: None,
        tuples_needed: None,
        rows_left_out: 0,
        warnings: Vec::new(),
        trace_hash: "00ff".to_owned(),
        twin_hash: "11ee".to_owned(),
        replay: format!("aftermath run {scenario}.toml --case {case} -s {strategy} --seed {seed}"),
        coverage: None,
        step: None,
        schedule: None,
    }
}

fn setting() -> BTreeMap<String, Vec<String>> {
    let sections = [
        ("fault", &["process-crash = { node = \"count\" }, at = \"5s\", for = \"10s\""][..]),
        ("input", &["rate_per_s = 100", "generated = { tuples = 2000, keys = 10 }"]),
        ("timing", &["heartbeat = \"100ms\"", "misses = 2"]),
    ];
    let keys = |keys: &[&str]| keys.iter().map(|key| (*key).to_owned()).collect();
    sections.map(|(section, lines)| (section.to_owned(), keys(lines))).into()
}

fn traffic(messages: u64, bytes: u64) -> Traffic {
    Traffic { messages, bytes }
}

/// A crash from which the run recovers after these times, ms.
pub fn crash(r2_ms: u64, r3_ms: Option<u64>) -> Fault {
    let r2 = r2_ms * MS;
    Fault {
        rate: None,
        kind: "process-crash".to_owned(),
        node: "count/0/0".to_owned(),
        at_ns: 5_000 * MS,
        healed_ns: 15_000 * MS,
        met: vec!["stopped the active replica".to_owned()],
        recovery: Some(Recovery {
            r1: Time::Ns(r2),
            r2: Time::Ns(r2),
            r3: r3_ms.map_or(Time::MoreThanNs(9_000 * MS), |ms| Time::Ns(ms * MS)),
            silence_ns: r2 + 10 * MS,
            peak_lag_ns: r2 + 2 * MS,
            late: None,
            down: Time::None,
            detect: Time::Ns(200 * MS),
            redirect: Time::Ns(50 * MS),
            restore: Time::Ns(50 * MS),
            replay: Time::Ns(r2 - 300 * MS),
            catch_up: r3_ms.map_or(Time::MoreThanNs((9_000 * MS).saturating_sub(r2)), |ms| {
                Time::Ns(ms * MS - r2)
            }),
            disruption: None,
            running_again: None,
            is_of_nuisance: false,
        }),
        noun: "a crashed process".to_owned(),
        point: None,
    }
}

/// Adds the overhead of a cause. The pipeline has three hops.
pub fn pay(record: &mut Record, cause: &str, messages: u64, bytes: u64) {
    record.overhead.traffic.insert(cause.to_owned(), traffic(messages, bytes));
    let sum = |heartbeats: bool| -> u64 {
        let counts = |c: &str| c != "tuple" && (heartbeats || c != "heartbeat");
        record.overhead.traffic.iter().filter(|(c, _)| counts(c)).map(|(_, t)| t.bytes).sum()
    };
    let all = sum(true);
    let protocol = sum(false);
    record.overhead.bytes_ppm = all * 1_000_000 / 240_000;
    record.overhead.bytes_per_hop_ppm = protocol * 1_000_000 / 80_000;
}

/// A take-over: 30 outputs come again, 60 come late, and two values are wrong.
pub fn timeline() -> Timeline {
    let operator = |name: &str, struck| Operator { name: name.into(), spares: 1, struck };
    let lane = |name: &str, part: &str, leads, down| Lane {
        name: name.into(),
        part: part.into(),
        leads,
        down,
    };
    let flow = |from, to, fate, first: Micros, count: u64| Messages {
        from,
        to,
        fate,
        count,
        each: 5,
        committed: None,
        drawn: (0..count as i64 / 5)
            .map(|n| (first + n * 9_000, first + n * 9_000 + 900))
            .collect(),
    };
    let moment = |at, lane, what, to| Moment { at, lane, what, to };
    let leg = |from, sent, to| Leg { from, sent, to, arrived: sent + 900, lost: false };
    let said = |at, value: &str, due: &str| Said { at, value: value.into(), due: due.into() };
    Timeline {
        strategy: "a standby is sent the state".into(),
        dataflow: Dataflow {
            operators: vec![
                operator("source", false),
                operator("count", true),
                operator("sink", false),
            ],
            edges: vec![(0, 1), (1, 2)],
        },
        surplus: vec![(-200_000, 0), (0, 0), (300_000, -90), (420_000, 30), (900_000, 30)],
        wrong: Some((330_000, 410_000)),
        stays_wrong: false,
        stretch: (-150_000, 450_000),
        lanes: vec![
            lane("source", "", vec![], vec![]),
            lane("count", "first machine", vec![(-150_000, 0)], vec![(0, 450_000)]),
            lane("count", "standby", vec![(260_000, 450_000)], vec![]),
            lane("sink", "", vec![], vec![]),
        ],
        messages: vec![
            flow(0, 1, Fate::Normal, -140_000, 70),
            flow(0, 1, Fate::Lost, 5_000, 130),
            flow(2, 3, Fate::Again, 270_000, 30),
            flow(2, 3, Fate::Late, 330_000, 60),
        ],
        moments: vec![
            moment(-60_000, 1, What::LastState(16_600), Some((2, -59_000))),
            moment(0, 1, What::Fault("lost machine".into()), None),
            moment(20_000, 2, What::MissingHeartbeat, None),
            moment(120_000, 2, What::MissingHeartbeat, None),
            moment(210_000, 2, What::Suspects, None),
            moment(260_000, 2, What::TakesOver, None),
            moment(260_000, 2, What::AsksAgain, Some((0, 261_000))),
        ],
        phases: [("detecting", 210_000), ("redirecting", 260_000), ("catching up", 400_000)]
            .map(|(name, until)| Phase { name: name.into(), until })
            .to_vec(),
        followed: Some(Followed {
            name: "origin DTW, row 51".into(),
            ways: vec![
                vec![leg(0, -50_000, 1), leg(1, -48_000, 3)],
                vec![leg(0, 262_000, 2), leg(2, 280_000, 3)],
            ],
        }),
        values: Some(Values {
            key: "key 13".into(),
            said: vec![said(-30_000, "61", "61"), said(330_000, "61", "67")],
        }),
    }
}

/// The report with a story for every run that its pictures show.
pub fn told(mut report: Report) -> Report {
    let wanted = report.wanted().into_iter();
    report.timelines = wanted.map(|run| TracedRun { run, timeline: timeline() }).collect();
    report
}

/// Three strategies with three seeds each: one that loses, one that recovers quickly at a price,
/// one that recovers slowly for nearly nothing and is broken once.
pub fn three_strategies() -> Vec<Record> {
    let mut records = Vec::new();
    for seed in 1..=3 {
        let mut amnesia = record("crash-count", "crash", "amnesia", seed);
        let gap = Guarantee {
            gap: true,
            value: ValueClass::Diverges,
            state_same: false,
            ..exactly_once()
        };
        amnesia.claimed = Claimed::Guarantee(gap);
        amnesia.observed = gap;
        amnesia.counts = Counts {
            lost: 24 + seed,
            unique: 776 - seed,
            delivered: 776 - seed,
            wrong: 410,
            ..amnesia.counts
        };
        amnesia.faults.push(crash(304 + seed, Some(340)));
        pay(&mut amnesia, "heartbeat", 600, 4_800);
        records.push(amnesia);
    }
    for seed in 1..=3 {
        let mut passive = record("crash-count", "crash", "passive-standby", seed);
        let repeats = Guarantee { duplicates: true, ..exactly_once() };
        passive.claimed = Claimed::Guarantee(repeats);
        passive.observed = repeats;
        passive.counts = Counts { duplicates: 10 + seed, delivered: 810 + seed, ..passive.counts };
        passive.faults.push(crash(539 + 50 * seed, Some(700 + 80 * seed)));
        pay(&mut passive, "state", 200, 31_000);
        pay(&mut passive, "ack", 40, 1_000);
        pay(&mut passive, "heartbeat", 600, 4_800);
        records.push(passive);
    }
    for seed in 1..=3 {
        let mut upstream = record("crash-count", "crash", "upstream-backup", seed);
        upstream.faults.push(crash(1_000 + 150 * seed, (seed != 3).then_some(2_600)));
        pay(&mut upstream, "ack", 4, 24);
        pay(&mut upstream, "trim", 4, 24);
        pay(&mut upstream, "heartbeat", 600, 4_800);
        if seed == 2 {
            upstream.status = Status::Broken;
            upstream.observed.gap = true;
            upstream.counts = Counts { lost: 1, unique: 799, delivered: 799, ..upstream.counts };
            upstream.reasons =
                vec!["claimed exactly once, observed a gap <1 output> & no more".to_owned()];
            upstream.witnesses = vec![Witness {
                checker: Checker::Lost,
                subject: "origin DTW, row 51".to_owned(),
                expected: "count=17, sum=402".to_owned(),
                observed: "nothing".to_owned(),
                at_ns: Some(5_120 * MS),
            }];
        }
        records.push(upstream);
    }
    records
}

/// The cases of [`three_strategies`].
pub fn three_strategies_cases() -> Vec<CaseResult> {
    let check = |what: &str, expected: &str, measured: &str, held| Check {
        what: what.to_owned(),
        expected: expected.to_owned(),
        measured: measured.to_owned(),
        held,
    };
    let case = |strategy: &str, status, checks| CaseResult {
        format_version: FORMAT_VERSION,
        scenario: "crash-count".to_owned(),
        case: "crash".to_owned(),
        strategy: strategy.to_owned(),
        status,
        runs: BTreeMap::from([("held".to_owned(), 3)]),
        checks,
        accepts_loss: false,
        is_expected_uncovered: false,
    };
    vec![
        case(
            "amnesia",
            Status::Broken,
            vec![
                check("mean lost", "amnesia.lost = 30.000 within 1% or 2 tuples", "26.000", false),
                check("mean recovery.r2", "amnesia.r2 = 306.000 ms within 1%", "306.000 ms", true),
            ],
        ),
        case(
            "passive-standby",
            Status::Held,
            vec![check(
                "mean recovery.r2",
                "passive.r2 = 639.000 ms within 1% or 2 tuples",
                "639.000 ms",
                true,
            )],
        ),
    ]
}

/// Twelve cases of one scenario, four for each of three strategies, the last ones not covered.
pub fn twelve_cases() -> Vec<Record> {
    let mut records = Vec::new();
    for (nth, m) in [50_u64, 250, 500, 1000].into_iter().enumerate() {
        for (which, strategy) in
            ["passive-standby", "upstream-backup", "checkpoint-rollback"].into_iter().enumerate()
        {
            let case = format!("interval-{m}-ms-{}", ["a", "b", "c"][which]);
            for seed in 1..=5 {
                let mut r = record("checkpoint-interval-sweep", &case, strategy, seed);
                if nth == 3 && which == 2 {
                    r.status = Status::NotCovered;
                    r.claimed = Claimed::NotCovered("two failures within one repair".to_owned());
                } else {
                    let base = 320 + m * (which as u64 + 1) / 2;
                    r.faults.push(crash(base + 20 * seed, Some(base + 400 + 30 * seed)));
                }
                if nth == 2 && which == 1 && seed == 4 {
                    r.status = Status::Inconclusive;
                    r.reasons = vec!["no fault had an effect".to_owned()];
                }
                pay(&mut r, "state", 200, [3_200_000, 32_000 * 50, 900][which] / m);
                pay(&mut r, "heartbeat", 600, 4_800);
                records.push(r);
            }
        }
    }
    records
}

/// Thirty cases with long names of one strategy; recovery takes from milliseconds to a minute.
pub fn long_names() -> Vec<Record> {
    let case = |nth: u64| {
        let case = format!("a-case-with-a-name-of-some-length-number-{nth}-of-thirty");
        let mut r = record(
            "a-scenario-whose-name-is-longer-than-names-should-be",
            &case,
            "active-standby",
            7,
        );
        r.run.options.insert("m_ms".to_owned(), "250".to_owned());
        r.faults.push(crash(310 + nth * nth * 70, Some(900 + nth * nth * 75)));
        pay(&mut r, "copy", nth, nth * 250_000 / 30);
        r
    };
    (0..30).map(case).collect()
}

/// Eight strategies with 2 to 3 decades of overhead, in two cases, most in the same place.
pub fn crowded() -> Vec<Record> {
    let mut records = Vec::new();
    for case in ["crash", "machine-loss"] {
        for nth in 0..8 {
            let strategy = format!("strategy-{nth}");
            for seed in 0..4 {
                let mut r = record("crowded", case, &strategy, seed);
                r.faults
                    .push(crash(400 + 6 * nth + 20 * seed + 15 * case.len() as u64, Some(2_000)));
                pay(&mut r, "copy", 5, 150 * (nth / 2) + seed * 10);
                if nth == 3 {
                    r.status = Status::Broken;
                }
                records.push(r);
            }
        }
    }
    records
}

/// A run of a cluster of three that holds: the leader is cut off from 2 s to 7 s, and another node
/// takes over after about a second.
pub fn cluster(scenario: &str, case: &str, seed: u64) -> Record {
    let downtime = Time::Ns((1_100 + 100 * (seed % 5)) * MS);
    let interval = |nth: u64| match nth * 100 {
        2_000..3_100 => {
            Interval { errors: u32::from(nth.is_multiple_of(5)), ..Interval::default() }
        }
        3_100..7_000 => {
            Interval { ok: 4, errors: 1, p50_ns: 3 * MS, max_ns: (4 + nth % 7) * MS, lost: 0 }
        }
        _ => Interval { ok: 6, errors: 0, p50_ns: 2 * MS, max_ns: (3 + nth % 3) * MS, lost: 0 },
    };
    let tenure = |node: &str, from: u64, until: u64| Tenure {
        node: node.to_owned(),
        from_ns: from * MS,
        until_ns: until * MS,
    };
    let texts = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect();
    let history = History {
        workload: "set".to_owned(),
        checked: texts(&[
            "no acknowledged write lost",
            "no stale reads",
            "no duplicates",
            "no unexpected values",
        ]),
        counted: texts(&[kind::LOST, kind::STALE, kind::DUPLICATED, kind::UNEXPECTED]),
        nodes: texts(&["n1", "n2", "n3"]),
        ok: 456,
        failed: 30,
        unknown: 12,
        acknowledged_writes: 228 + seed,
        stale: Some(0),
        leaders: Some(vec![tenure("n1", 0, 2_900), tenure("n2", 3_100, 10_400)]),
        split_brain_ns: Some(0),
        downtime,
        downtimes: vec![downtime],
        downtime_after_healing: Time::Ns(50 * MS),
        throughput_recovery: Time::Ns(5_050 * MS),
        throughput_drop_ppm: Some(1_000_000),
        steady_ppm: 800_000,
        steady_per_s: Some(60),
        latency_p50_ns: Some(2 * MS),
        latency_p99_ns: Some(5 * MS),
        bytes_per_write: Some(1_500 + 10 * seed),
        load_end_ns: 10_000 * MS,
        interval_ns: 100 * MS,
        intervals: (0..100).map(interval).collect(),
        startup_ns: 700 * MS,
        harness_ns: 150 * MS,
        folder: Some(format!("runs/{scenario}/{}/{seed}", case.replace(' ', "-"))),
        ..History::default()
    };
    let partition = Fault {
        kind: "partition".to_owned(),
        node: "n1 <-> n2, n3".to_owned(),
        at_ns: 2_000 * MS,
        healed_ns: 7_000 * MS,
        met: vec!["dropped 310 frames".to_owned()],
        rate: None,
        recovery: None,
        noun: "a partition".to_owned(),
        point: None,
    };
    let mut record = record(scenario, case, "cluster", seed);
    record.run.world = REAL.to_owned();
    let engine = String::new();
    Record {
        setting: BTreeMap::from([("workload".to_owned(), texts(&["kind = \"set\""]))]),
        counts: Counts { expected: 228 + seed, delivered: 456, ..Counts::default() },
        faults: vec![partition],
        overhead: Overhead::default(),
        computer: Some(Computer { engine, cores: 2, late_ns: MS, cpu_ns: 0, outputs_per_s: 0 }),
        history: Some(Box::new(history)),
        length_ns: 10_400 * MS,
        replay: format!("aftermath replay {scenario}.toml --case '{case}' --seed {seed}"),
        ..record
    }
}

/// Breaks a run of a cluster with an anomaly. Each step of its witness is (client, text, start in ms).
fn violate(record: &mut Record, kind: &str, count: u64, text: &str, steps: &[(&str, &str, u64)]) {
    let operation = |(client, text, at): &(&str, &str, u64)| history::Operation {
        client: (*client).to_owned(),
        text: (*text).to_owned(),
        invoked_ns: at * MS,
        completed_ns: Some((at + 4) * MS),
    };
    let kind = kind.to_owned();
    let text = text.to_owned();
    let witness = steps.iter().map(operation).collect();
    record.status = Status::Broken;
    record.reasons.push(text.clone());
    let history = record.history.as_mut().expect("a run of a cluster");
    history.anomalies.push(Anomaly {
        output: None,
        kind,
        count,
        text,
        values: Vec::new(),
        allowed: false,
        witness,
        cycle: Vec::new(),
    });
}

/// A run of a cluster whose old leader serves stale reads.
pub fn stale_reads(scenario: &str, case: &str, seed: u64) -> Record {
    let mut record = cluster(scenario, case, seed);
    let count = 28 + seed;
    let steps = [("c2", "add(117) → ok", 3_150), ("c1", "has(117) → false", 3_200)];
    violate(&mut record, kind::STALE, count, &format!("{count} reads were stale"), &steps);
    record.history.iter_mut().for_each(|history| history.stale = Some(count));
    record
}

/// A run of a cluster with two leaders for 5 s, of which one loses the writes that it acknowledged.
pub fn lost_writes(scenario: &str, case: &str, seed: u64) -> Record {
    let mut record = cluster(scenario, case, seed);
    let count = 62 + 8 * seed;
    let text = format!("{count} acknowledged writes were lost: 61, 64, 67, …");
    let steps = [("c1", "add(61) → ok", 2_050), ("c2", "final → [0, 1, 2, …]", 10_300)];
    violate(&mut record, kind::LOST, count, &text, &steps);
    record.counts.lost = count;
    record.observed.gap = true;
    let history = record.history.as_mut().expect("a run of a cluster");
    history.leaders.iter_mut().for_each(|tenures| tenures[0].until_ns = 8_100 * MS);
    history.split_brain_ns = Some(5_000 * MS);
    history.anomalies.push(Anomaly {
        output: None,
        cycle: Vec::new(),
        kind: kind::SPLIT_BRAIN.to_owned(),
        count: 1,
        text: "n1 and n2 both led for 5.0 s".to_owned(),
        values: Vec::new(),
        allowed: true,
        witness: Vec::new(),
    });
    let node = "n1".to_owned();
    let what = "was fenced".to_owned();
    history.events.push(history::Event { at_ns: 8_100 * MS, node, what });
    record
}

/// A run of a cluster that never started.
pub fn never_ready(scenario: &str, case: &str, seed: u64) -> Record {
    let record = cluster(scenario, case, seed);
    let History { workload, checked, nodes, folder, .. } =
        *record.history.clone().expect("a run of a cluster");
    let why = "n2 was not ready within 60s; the end of its log:\nbind: address <in> use\nexiting";
    Record {
        status: Status::Inconclusive,
        reasons: vec![why.to_owned()],
        unproven: Some(crate::format::evidence::Unproven::Failed),
        counts: Counts::default(),
        faults: Vec::new(),
        history: Some(Box::new(History { workload, checked, nodes, folder, ..History::default() })),
        ..record
    }
}

/// One scenario with three seeds of four cases, and their verdicts: one holds, one is broken as
/// expected, one is broken, and one never starts.
pub fn clusters() -> (Vec<Record>, Vec<CaseResult>) {
    type Make = fn(&str, &str, u64) -> Record;
    let cases: [(&str, Make, Status); 4] = [
        ("linearizable reads", cluster, Status::Held),
        ("serializable reads", stale_reads, Status::Held),
        ("asynchronous", lost_writes, Status::Broken),
        ("wrong port", never_ready, Status::Inconclusive),
    ];
    let mut records = Vec::new();
    let mut results = Vec::new();
    for (case, make, status) in cases {
        let mut runs: Vec<Record> = (0..3).map(|seed| make("store", case, seed)).collect();
        if runs[0].status != status {
            let histories = runs.iter_mut().flat_map(|run| &mut run.history);
            histories.for_each(|history| history.expected_status = Some("broken".to_owned()));
        }
        results.push(CaseResult {
            format_version: FORMAT_VERSION,
            scenario: "store".to_owned(),
            case: case.to_owned(),
            strategy: "cluster".to_owned(),
            status,
            runs: BTreeMap::from([(crate::words::status(runs[0].status).to_owned(), 3)]),
            checks: Vec::new(),
            accepts_loss: false,
            is_expected_uncovered: false,
        });
        records.extend(runs);
    }
    (records, results)
}

/// A run with this recovery time and network overhead.
pub fn point(case: &str, strategy: &str, recovery_ms: u64, percent: u64) -> Record {
    let mut record = record("s", case, strategy, recovery_ms);
    record.faults.push(crash(300, Some(recovery_ms)));
    record.overhead.bytes_per_hop_ppm = percent * 10_000;
    // Cases with the same setting would be one design.
    record.setting.insert("strategy".to_owned(), vec![format!("variant = {case:?}")]);
    record
}

/// A run of an application that held through a crash. Its outputs are `mails`, which may have
/// duplicates, and `payments`.
pub fn application(case: &str, seed: u64) -> Record {
    let output = |name: &str, duplicates, downtime_ms| Output {
        name: name.to_owned(),
        claimed: Guarantee { duplicates, ..exactly_once() },
        end_to_end: false,
        observed: Some(exactly_once()),
        counts: Some(Counts { expected: 10, delivered: 10, unique: 10, ..Counts::default() }),
        from_resends: 0,
        left_out: Vec::new(),
        downtime: Time::Ns(downtime_ms * MS),
        recovery_time: Time::Ns((downtime_ms + 100) * MS),
        wrong_columns: Vec::new(),
        period_ns: 50 * MS,
        definition: Vec::new(),
    };
    let mut record = cluster("shop", case, seed);
    record.run.world = DETERMINISTIC.to_owned();
    record.setting.clear();
    record.faults[0].kind = "process-crash".to_owned();
    record.faults[0].node = "worker1".to_owned();
    record.faults[0].noun = "a crashed process".to_owned();
    let history = record.history.as_mut().expect("a run of a cluster");
    history.workload = application::WORKLOAD.to_owned();
    history.checked = vec!["mails at least once".into(), "payments exactly once".into()];
    history.counted =
        [kind::LOST, kind::DUPLICATED, kind::WRONG, kind::UNEXPECTED].map(str::to_owned).into();
    history.leaders = None;
    history.application = Some(Application {
        offered: 10,
        acknowledged: 10,
        outputs: vec![output("mails", true, 200), output("payments", false, 1_000 + 200 * seed)],
        quiet_ns: 130_000 * MS,
        cost: Some(Cost { inputs: 10, calls: 42, syncs: 20, bytes: 9_100, ..Cost::default() }),
        ..Application::default()
    });
    record
}

/// The application of a record.
pub fn application_of(record: &mut Record) -> &mut Application {
    let history = record.history.as_mut().expect("a run of a cluster");
    history.application.as_mut().expect("a run of an application")
}

/// Lets the output at this position lose the row `n = 7`, which breaks its claim.
pub fn lose_a_row(record: &mut Record, position: usize) {
    let output = &mut application_of(record).outputs[position];
    output.counts.as_mut().expect("compared rows").lost = 1;
    output.observed = Some(Guarantee { gap: true, ..exactly_once() });
    let name = output.name.clone();
    violate(record, kind::LOST, 1, &format!("1 row of {name} was lost: n = 7"), &[]);
    record.observed.gap = true;
    let anomalies = &mut record.history.as_mut().expect("a run of a cluster").anomalies;
    let anomaly = anomalies.last_mut().expect("the loss");
    anomaly.output = Some(name);
    anomaly.values.push("n = 7".to_owned());
}
