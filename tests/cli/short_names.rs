//! The short names of quantities mean the same in expectations and searches as elsewhere.

use crate::support::{SMALL, Scratch, aftermath, parse};
use aftermath_harness::search::Until;
use aftermath_record::measure::bare_share_warning;
use aftermath_scenario::config::Quantity;

#[test]
fn an_expectation_with_a_short_name_is_that_of_its_quantity() {
    let expect = |keys: &str| {
        parse(&format!("{SMALL}[expect]\n{keys}\n"), "short.toml").cases[0].expect.clone()
    };
    for (short, full) in [
        ("recovery = { max = '1s' }", "output.normal_again = { max = '1s' }"),
        ("mean.downtime = '30ms'", "mean.output.stopped = '30ms'"),
        ("network = { max = '150.5%' }", "overhead.bytes_per_hop_ppm = { max = 1505000 }"),
        ("storage = { max = '1kB' }", "overhead.saved_bytes = { max = 1000 }"),
        ("max.memory = { max = 7 }", "max.overhead.retained_max = { max = 7 }"),
        ("latency.max = '9ms'", "overhead.lag_p99.max = '9ms'"),
        ("mean_latency.max = '9ms'", "overhead.lag_mean.max = '9ms'"),
        ("overhead = { max = '10%' }", "overhead.bytes_per_hop_ppm = { max = 100000 }"),
        ("overhead_per_s = { max = '1kB' }", "overhead.bytes_per_s = { max = 1000 }"),
    ] {
        assert_eq!(expect(short).bounds().count(), 1, "{short}");
        assert_eq!(expect(short), expect(full));
    }
    assert!(expect("memory = 'bounded'").memory.is_some());
}

#[test]
fn a_wrong_bound_with_a_short_name_is_an_error() {
    let scratch = Scratch::new("short-names");
    for (keys, error) in [
        ("network = { max = 10 }", "`expect.network` must be a percentage"),
        ("network = 'much'", "`expect.network` must be a percentage"),
        ("recovery = 100", "must be a duration"),
        ("downtime = { min = '2s', max = '1s' }", "`min` is greater than `max`"),
        ("recovery = '1s'\n'output.normal_again' = '2s'", "are the same quantity"),
    ] {
        let path = scratch.write("wrong.toml", format!("{SMALL}[expect]\n{keys}\n"));
        aftermath(&["run", &path]).exits(2).complains(error).complains("wrong.toml:");
    }
}

#[test]
fn a_search_reads_short_names_in_the_unit_of_its_scenario() {
    let quantity = |text, has_history| Until::parse_for(text, has_history).ok()?.quantity();
    assert_eq!(quantity("recovery > 1s", false), Some(Quantity::NormalAgain));
    assert_eq!(quantity("network > 10%", false), Some(Quantity::BytesPerHopPpm));
    assert_eq!(quantity("network > 2000", true), Some(Quantity::BytesPerWrite));
    assert_eq!(quantity("network > 10%", true), None);
}

#[test]
fn only_a_share_without_its_percent_sign_gets_a_warning() {
    for limit in ["network < 10", "overhead < 10", "overhead.mean <= 10"] {
        assert!(bare_share_warning(limit).is_some(), "{limit}");
    }
    for limit in ["overhead < 10%", "overhead.saves < 10", "overhead.saves.mean < 10"] {
        assert_eq!(bare_share_warning(limit), None);
    }
}
