//! Files that are too large to be compared row by row.

use super::project::Project;
use crate::support::Scratch;
use aftermath_record::record::Status;

/// Each input adds a row to `orders.txt`. The scripts make `big.txt` when it says.
fn project(at_start: &str, for_input: &str, further: &str) -> Project {
    let scenario = format!(
        r#"
drain_within = "1s"
{further}

[[nodes]]
role = "worker"
start = """
{at_start}
touch "$RUN/in"
exec python3 -Sc "
import os, time
inputs = open('$RUN/in')
while True:
    for line in inputs.readlines():
        os.system('{for_input}')
        print(line, end='', file=open('orders.txt', 'a'), flush=True)
    time.sleep(0.1)
"
"""
ready = 'test -e "$RUN/in"'

[inputs.orders]
append = "$RUN/in"
count = 1
"#
    );
    let project = Project { folder: Scratch::new("sizes") };
    project.folder.write("app.toml", scenario);
    project
}

const MAKE_BIG: &str = "seq 250001 >big.txt";

fn reference_run(project: &Project) -> (Status, String) {
    project.aftermath(&["run", "app.toml", "--seeds", "0..1"]);
    let record = project.records().remove(0);
    (record.status, record.reasons.join(" "))
}

#[test]
#[ignore = "gate"]
fn a_file_above_the_limit_keeps_a_run_from_holding_only_if_the_inputs_change_it() {
    let (status, reasons) = reference_run(&project("", MAKE_BIG, ""));
    assert_eq!(status, Status::Inconclusive, "{reasons}");
    assert!(reasons.contains("`big.txt`") && reasons.contains("250000 rows"), "{reasons}");

    for harmless in [project(MAKE_BIG, "", ""), project("", MAKE_BIG, "discovered.big_txt = false")]
    {
        let (status, reasons) = reference_run(&harmless);
        assert_eq!(status, Status::Held, "{reasons}");
    }
}

#[test]
#[ignore = "gate"]
fn a_written_output_above_the_limit_is_refused_by_its_name() {
    let project = project("", MAKE_BIG, "outputs.numbers.files = 'big.txt'");
    let ran = project.aftermath(&["run", "app.toml", "--seeds", "0..1"]).exits(2);
    ran.complains("cannot read big.txt").complains("250000 rows");
}
