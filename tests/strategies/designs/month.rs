//! What failures with rates cost in a month.

use super::{BILLING, MS, records};
use aftermath_record::format::monthly::MONTH_NS;
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{Record, Time};
use aftermath_record::summary::Report;

#[test]
fn the_month_adds_up_each_failure_at_its_rate_and_for_all_its_instances() {
    let tried = records(&format!(
        "strategies = ['passive-standby']
        pipeline.parallelism.total = 2
        fault = [
            {{ machine-loss = {{ node = 'any' }}, at = '2.2s', per_month = 2 }},
            {{ partition = {{ from = 'orders', to = 'pair' }}, at = '1s', for = '200ms', per_month = 0.5 }},
        ]{BILLING}"
    ));
    let counts = [2.0, 2.0, 2.0, 2.0, 4.0, 4.0, 2.0, 0.5];
    assert_eq!(tried.len(), counts.len());
    let sum = |value: fn(&Record) -> u64| {
        tried.iter().zip(counts).map(|(record, count)| count * value(record) as f64).sum::<f64>()
            as u64
    };
    let month = tried[0].monthly.expect("the failures have rates");
    let downtime = sum(|record| record.stopped_ns().unwrap_or(0));
    assert!(downtime > 1_500 * MS && month.duplicates > 0, "{month:?}");
    assert!(month.downtime.ns().is_some_and(|ns| ns.abs_diff(downtime) <= 1), "{month:?}");
    assert_eq!((month.lost, month.duplicates), (0, sum(|record| record.counts.duplicates)));
    assert_eq!(
        month.availability_ppm(),
        Some(1_000_000 - (downtime * 1_000_000).div_ceil(MONTH_NS))
    );
}

#[test]
fn what_a_nuisance_costs_all_day_is_not_charged_to_a_failure() {
    let tried = records(&format!(
        "strategies = ['passive-standby']
        fault = [
            {{ redelivery = {{ from = 'orders', to = 'pair', probability = '20%', within = '1s', first_fails = '100%' }}, at = '1s' }},
            {{ slow-link = {{ from = 'pair', to = 'total', by = '10ms' }}, at = '2s', for = '2s', per_month = 100 }},
        ]{BILLING}"
    ));
    let month = tried[0].monthly.expect("the failure has a rate");
    assert!(tried[0].counts.lost > 0 && month.lost == 0, "{month:?}");
    assert!(month.downtime.ns().is_some_and(|ns| ns <= 100 * 10 * MS), "{month:?}");
}

#[test]
fn a_machine_that_never_returns_leaves_the_availability_unknown() {
    let tried = records(&format!(
        "strategies = ['amnesia']
        protection.spares = 0
        fault = [{{ machine-loss = {{ node = 'any' }}, at = '2.2s', per_month = 2 }}]{BILLING}"
    ));
    let is_open = |time| matches!(time, Time::MoreThanNs(_));
    assert!(tried[0].monthly.is_none_or(|month| is_open(month.downtime)), "{:?}", tried[0].monthly);
    assert_eq!(Quantity::Availability.read(&tried[0]), None);
}

/// Young and Daly: the best interval is √(2 δ M), for a pause δ and a mean time M between failures.
/// They let lost work take as long again. A job at the load ρ replays it faster, so M becomes M / ρ.
#[test]
#[ignore = "gate"]
fn the_interval_with_the_least_lost_time_is_that_of_young_and_daly() {
    const PAUSE_S: f64 = 0.5;
    const LOAD: f64 = 0.5;
    for per_month in [200.0, 800.0, 3_200.0] {
        let between_failures = MONTH_NS as f64 / 1e9 / per_month;
        let best = (2.0 * PAUSE_S * between_failures / LOAD).sqrt();
        let shares = [0.5, 0.7, 0.8, 0.88, 0.94, 1.0, 1.06, 1.12, 1.25, 1.4, 2.0];
        let intervals = shares.map(|share| format!("{:.0}ms", share * best * 1e3));
        let tried = records(&format!(
            "seeds = '0..1'
            strategies = ['checkpoint-rollback']
            input = {{ generated = {{ tuples = {tuples:.0}, keys = 5 }}, rate_per_s = 4 }}
            timing = {{ heartbeat = '1s', misses = 2, phases = {{ checkpoint = '0ms' }} }}
            storage.serialize_bytes_per_s = '2MB'
            pipeline.state_bytes.count = '1MB'
            pipeline.capacity_per_s.count = 8
            pipeline.operators.clicks = {{ kind = 'source' }}
            pipeline.operators.count = {{ kind = 'count', from = 'clicks' }}
            pipeline.operators.out = {{ kind = 'sink', from = 'count' }}
            [[fault]]
            machine-loss = {{ node = 'count' }}
            at = {{ stepped_from = '{from:.0}s' }}
            per_month = {per_month}
            [[case]]
            matrix.'timing.interval' = {intervals:?}",
            tuples = 4.0 * 9.0 * best,
            from = 2.5 * best,
        ));
        let rows = Report::of(&tried, &[]).rows;
        let lost = Vec::from_iter(rows.iter().map(|row| row[Quantity::MonthlyLostTime].max));
        let least = (0..shares.len()).min_by_key(|at| lost[*at]).expect("there are intervals");
        println!("{per_month} a month: {best:.1} s, least at {} of it; {lost:?}", shares[least]);
        assert!(lost[least] > 0 && (0.9..=1.1).contains(&shares[least]), "{per_month}: {lost:?}");
    }
}
