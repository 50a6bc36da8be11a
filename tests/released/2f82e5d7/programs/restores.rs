// Strategies that wrap a built-in one, and use or omit the two new ways to shorten a restore.

use super::FOLDER;
use aftermath::strategy::*;
use aftermath::{Registry, Scenario, Status};

struct Wrapped {
    inner: Box<dyn Strategy>,
    shortens_restores: bool,
}

fn built_in(name: &str) -> StrategyEntry {
    *Registry::built_in().find(name).unwrap()
}

fn wrap(name: &str, options: &Options, shortens_restores: bool) -> Box<dyn Strategy> {
    Box::new(Wrapped { inner: (built_in(name).build)(options), shortens_restores })
}

impl Strategy for Wrapped {
    fn cancels_restore(&self, cx: &Cx, restore: RestartFrom, message: &[u8]) -> Option<RestartFrom> {
        if self.shortens_restores { self.inner.cancels_restore(cx, restore, message) } else { None }
    }

    fn keeps_state_on_disk(&self) -> bool {
        self.shortens_restores && self.inner.keeps_state_on_disk()
    }

    fn node(&self, plan: &Plan, me: NodeId) -> Box<dyn Node> {
        assert_eq!(plan.settings.serialize_bytes_per_s, 0);
        self.inner.node(plan, me)
    }

    fn coordinator(&self, plan: &Plan, me: NodeId) -> Option<Box<dyn Node>> {
        self.inner.coordinator(plan, me)
    }

    fn input_demand(&self) -> Demand {
        self.inner.input_demand()
    }

    fn is_coordinated(&self) -> bool {
        self.inner.is_coordinated()
    }

    fn hears_refusals(&self) -> bool {
        self.inner.hears_refusals()
    }

    fn restart_delay_max(&self) -> Nanos {
        self.inner.restart_delay_max()
    }

    fn log_survives(&self) -> bool {
        self.inner.log_survives()
    }

    fn claim(&self, situation: &Situation) -> Answer {
        self.inner.claim(situation)
    }
}

/// The time from the crash until the job runs again, ms.
fn running_again(file: &str, inner: &str, build: fn(&Options) -> Box<dyn Strategy>) -> u64 {
    let entry = StrategyEntry { name: "wrapped", build, ..built_in(inner) };
    let results = Scenario::load(format!("{FOLDER}/{file}")).with(entry).run();
    let record = &results.records()[0];
    assert_eq!(record.status, Status::Held, "{record:?}");
    let recovery = record.faults[0].recovery.unwrap();
    assert!(recovery.downtime().ns() > Some(0), "{recovery:?}");
    recovery.running_again.unwrap().ns().unwrap() / 1_000_000
}

#[test]
fn a_strategy_cancels_the_restore_of_an_older_checkpoint() {
    const INNER: &str = "checkpoint-rollback";
    let once = running_again("cancel.toml", INNER, |options| wrap(INNER, options, true));
    let twice = running_again("cancel.toml", INNER, |options| wrap(INNER, options, false));
    assert_eq!((once / 400, twice / 400), (1, 2), "{once} and {twice} ms");
}

#[test]
fn a_strategy_with_its_state_on_disk_downloads_nothing() {
    const INNER: &str = "uncoordinated";
    let kept = running_again("disk.toml", INNER, |options| wrap(INNER, options, true));
    let downloaded = running_again("disk.toml", INNER, |options| wrap(INNER, options, false));
    assert_eq!((kept / 1000, downloaded / 1000), (2, 12));
}
