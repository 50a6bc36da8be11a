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
        name: "consumer",
        summary: "a Python consumer of a message queue, as real processes under kill -9",
        files: &[
            ("consumer.toml", include_str!("../real/own-consumer.toml")),
            ("consumer.py", include_str!("../real/consumer.py")),
        ],
        command: "aftermath run consumer.toml",
        next_step: "Then edit consumer.py, or set `consumer` in consumer.toml to your own command.",
    },
    #[cfg(all(feature = "real", target_os = "linux"))]
    Template {
        name: "cluster",
        summary: "a cluster of real processes and its Python client, under a partition",
        files: &[
            ("cluster.toml", include_str!("../templates/cluster/cluster.toml")),
            ("client.py", include_str!("../templates/cluster/client.py")),
            ("aftermath_client.py", include_str!("../clusters/aftermath_client.py")),
        ],
        command: "aftermath run cluster.toml",
        next_step: "Then put your system's commands into cluster.toml, and its calls into client.py.",
    },
];
