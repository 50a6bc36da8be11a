//! The templates of `aftermath init`. To add one, add an entry to [`ALL`].
//!
//! They are in this package because a packaged crate can embed only files below its own folder.

use aftermath::cli::{Template, Templates};

pub const TEMPLATES: Templates = Templates { all: ALL, checkout: Some(env!("CARGO_MANIFEST_DIR")) };

const ALL: &[Template] = &[
    Template {
        name: "flights",
        summary: "five recovery strategies on 20,000 recorded flights",
        files: &[
            ("flights.toml", include_str!("../flights.toml")),
            ("data/flights.csv", include_str!("../data/flights.csv")),
            ("data/flights-credit.md", include_str!("../templates/flights/credit.md")),
        ],
        command: "aftermath run flights.toml",
        next_step: "Then open aftermath-out/report.html.",
    },
    Template {
        name: "data",
        summary: "a scenario for your own events, with a CSV file to replace",
        files: &[
            ("orders.toml", include_str!("../recorded.toml")),
            ("data/orders.csv", include_str!("../data/orders.csv")),
        ],
        command: "aftermath run orders.toml",
        next_step: "Then name your own file and its columns in the [input] table of orders.toml,\n\
                    and move the fault's `at` into the middle of your stream.",
    },
    Template {
        name: "dataflow",
        summary: "a stream job to adapt: sources, a join, windows and sinks",
        files: &[("dataflow.toml", include_str!("../dataflow.toml"))],
        command: "aftermath run dataflow.toml",
        next_step: "Then describe your job in [pipeline.operators] of dataflow.toml.\n\
                    `aftermath list operators` prints the kinds and their options.",
    },
    Template {
        name: "redelivery",
        summary: "old messages come again: what that does under each guarantee",
        files: &[("redelivery.toml", include_str!("../templates/redelivery/redelivery.toml"))],
        command: "aftermath run redelivery.toml",
        next_step: "Then add --guarantee exactly-once, which only two of the cases meet.",
    },
    Template {
        name: "tradeoff",
        summary: "recovery time against overhead, at four checkpoint intervals",
        files: &[("tradeoff.toml", include_str!("../tradeoff.toml"))],
        command: "aftermath run tradeoff.toml",
        next_step: "Then find the cheapest setting that recovers in time:\n  \
                    aftermath pick tradeoff.toml --require 'recovery < 1s' --least network",
    },
    Template {
        name: "strategy",
        summary: "a crate with a recovery strategy, its test and its command line",
        files: &[
            // The crate systems-under-test/own/resend-all links to these files and tests them.
            ("Cargo.toml", include_str!("../templates/strategy/Cargo.toml.in")),
            ("src/lib.rs", include_str!("../templates/strategy/src/lib.rs")),
            ("src/forgetful.rs", include_str!("../templates/strategy/src/forgetful.rs")),
            ("src/main.rs", include_str!("../templates/strategy/src/main.rs")),
            ("tests/loss.rs", include_str!("../templates/strategy/tests/loss.rs")),
            ("loss.toml", include_str!("../templates/strategy/loss.toml")),
            ("campaign.toml", include_str!("../campaign.toml")),
            ("sweep.toml", include_str!("../sweep.toml")),
        ],
        command: "cargo test",
        next_step: "Then let the crate's own command line find the bug in src/forgetful.rs:\n  \
                    mine() { cargo run --quiet -- \"$@\"; }\n  \
                    mine run loss.toml --strategy resend-and-forget",
    },
    #[cfg(unix)]
    Template {
        name: "service",
        summary: "a crate with a tokio service and a test that crashes it",
        files: &[
            // `cargo package` skips every folder that contains a Cargo.toml.
            ("Cargo.toml", include_str!("../templates/service/Cargo.toml.in")),
            ("src/lib.rs", include_str!("../templates/service/src/lib.rs")),
            ("src/tests.rs", include_str!("../templates/service/src/tests.rs")),
        ],
        command: "cargo test",
        next_step: "Then plant the bug that a comment in src/lib.rs describes, and test again.",
    },
    #[cfg(all(feature = "real", target_os = "linux"))]
    Template {
        name: "app",
        summary: "a Python shop with three bugs, and faults at every step",
        files: &[
            ("shop.toml", include_str!("../templates/app/shop.toml")),
            ("shop.py", include_str!("../templates/app/shop.py")),
            ("test_shop.py", include_str!("../templates/app/test_shop.py")),
        ],
        command: "aftermath sweep shop.toml",
        next_step: "It finds the three bugs of the case `buggy`, and therefore exits with 1.\n\
                    Then put your own programs, inputs and outputs into shop.toml.\n\
                    `pytest` runs the same sweep as a test.",
    },
    #[cfg(all(feature = "real", target_os = "linux"))]
    Template {
        name: "consumer",
        summary: "a queue's consumer under kill -9; to test a worker, use app",
        files: &[
            ("consumer.toml", include_str!("../real/own-consumer.toml")),
            ("consumer.py", include_str!("../real/consumer.py")),
        ],
        command: "aftermath run consumer.toml",
        next_step: "To test a worker of your own, start from `aftermath init app` instead.\n\
                    To compare message queues, edit consumer.py, or set `consumer` in consumer.toml.",
    },
    #[cfg(all(feature = "real", target_os = "linux"))]
    Template {
        name: "cluster",
        summary: "a cluster of real processes and its Python client, partitioned",
        files: &[
            ("cluster.toml", include_str!("../templates/cluster/cluster.toml")),
            ("client.py", include_str!("../templates/cluster/client.py")),
            ("aftermath_client.py", include_str!("../clusters/aftermath_client.py")),
        ],
        command: "aftermath run cluster.toml",
        next_step: "Then put your system's commands into cluster.toml, and its calls into client.py.\n\
                    With --deterministic, it runs in virtual time, and each seed repeats.",
    },
];
