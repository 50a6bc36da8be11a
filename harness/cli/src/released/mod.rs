//! The paths under which programs for earlier releases import the other crates. Our own code uses
//! the real paths.

pub mod campaign;

pub use aftermath_core::{
    EngineEntry, OptionDoc, OptionKind, Options, Program, Registry, ServiceEntry, check, cluster,
    faults, seed, units, workload,
};
pub use aftermath_runner::dataflow::world;
pub use aftermath_scenario::formulas;

pub mod explore {
    pub use crate::{baseline, pick, records, search, shrink};
    pub use aftermath_runner::dataflow::{aim, drawn};
    pub use aftermath_runner::explore::fault_search as exploration;
    pub use aftermath_runner::explore::*;
    pub use aftermath_runner::subject::{
        activity, generated, references as twins, service, workload,
    };
    pub use aftermath_runner::threads;

    pub mod sweep {
        pub use crate::sweep::*;
        pub use aftermath_record::swept::SweptOutcome as Seen;
        pub use aftermath_runner::dataflow::sweep::*;
    }

    pub mod subject {
        pub use aftermath_runner::dataflow::subject::{ReferenceRun as Twin, StrategySubject};
        pub use aftermath_runner::subject::{JudgedRun, Subject};
    }
}

pub mod hosts {
    pub use aftermath_core::hosts::{RunError as NoRun, RunResult as Seen, *};
}

pub mod judge {
    pub use aftermath_runner::dataflow::judge::*;
    pub use aftermath_runner::judge::*;

    pub mod record {
        pub use aftermath_runner::dataflow::judge::record::*;
        pub use aftermath_runner::judge::record::*;
    }
}

pub mod plan {
    pub use aftermath_runner::dataflow::plan::*;
    pub use aftermath_runner::plan::*;

    pub mod swarm {
        pub use aftermath_runner::dataflow::plan::swarm::*;
        pub use aftermath_runner::plan::swarm::*;
    }
}

pub mod scenario {
    pub use aftermath_scenario::*;
    pub use aftermath_tables::{self as table, diagnostic};
}
