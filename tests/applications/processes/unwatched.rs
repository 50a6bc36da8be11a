//! The shop of the template with outputs that miss some of its data, and with none.

use super::project::Project;
use crate::support::text_of;
use aftermath_record::record::{Record, Status};

const CRASHES: [&str; 6] =
    ["--step", "answer POST /orders", "--step", "POST /charges", "--faults", "process-crash"];

/// The shop with these lines in the place of its outputs.
fn shop_with(outputs: &str) -> Project {
    let project = Project::impatient_shop();
    let text = text_of(&project.folder.at("shop.toml"));
    let own = &text[text.find("[outputs.").unwrap()..text.find("[[case]]").unwrap()];
    project.edit("shop.toml", own, &format!("{outputs}\n"));
    project
}

fn sweep(project: &Project, case: &str, exit_code: i32) -> String {
    let command = [&["sweep", "shop.toml", "--all", "--case", case], &CRASHES[..]].concat();
    project.aftermath(&command).exits(exit_code).stdout
}

fn at_step<'a>(records: &'a [Record], step: &str) -> &'a Record {
    let steps = |record: &'a Record| record.history.as_ref().unwrap().steps.trial.iter();
    records.iter().find(|record| steps(record).any(|tried| tried.step.starts_with(step))).unwrap()
}

#[test]
#[ignore = "gate"]
fn an_output_that_has_only_some_orders_is_blind() {
    for (end, unseen) in
        [("limit 3", "orders-4 and 1 further input"), ("desc limit 3", "orders-1,")]
    {
        let query = format!("select id from orders order by id {end}");
        let project = shop_with(&format!("[outputs.orders]\nsqlite = 'shop.db'\nsql = '{query}'"));
        sweep(&project, "correct", 3);
        let record = &project.records()[0];
        let reason = &record.reasons[0];
        assert!(
            reason.starts_with(&format!("no output would show the loss of {unseen}")),
            "{reason}"
        );
        assert!(reason.contains("the table `orders` in shop.db"), "{reason}");
        assert_eq!(record.application().unwrap().unwatched, ["the calls `POST /charges` to bank"]);
    }
}

#[test]
#[ignore = "gate"]
fn a_filter_holds_once_its_position_and_its_log_are_dropped() {
    let project = shop_with("[outputs.orders]\nsqlite = 'shop.db'\nsql = 'select * from orders'");
    let filter = "def store(order, amount):
    database = sqlite3.connect('shop.db', isolation_level=None)
    database.execute('create table if not exists offsets (name primary key, id)')
    database.execute('insert or replace into offsets values (1, ?)', [order])
    print('got', order, file=open('shop.log', 'a'))
    if amount == 7:
        return";
    project.edit("shop.py", "def store(order: str, amount: int) -> None:", filter);
    sweep(&project, "correct", 3);
    let reason = &project.records()[0].reasons[0];
    assert!(reason.contains("`shop_log = false` and `offsets = false`"), "{reason}");
    project.edit(
        "shop.toml",
        "\nabout =",
        "\ndiscovered = { shop_log = false, offsets = false }\nabout =",
    );
    sweep(&project, "correct", 0);
}

#[test]
#[ignore = "gate"]
fn rejected_inputs_are_not_blamed_on_missing_outputs() {
    let project = shop_with("");
    let reject =
        "        self.send_error(404)\n        return\n        if IS_BUGGY:\n            # Bug 1";
    project.edit("shop.py", "        if IS_BUGGY:\n            # Bug 1", reject);
    let ran = project.aftermath(&["sweep", "shop.toml", "--case", "correct"]).exits(2);
    ran.complains("no input was accepted");
    ran.complains("404");
}

#[test]
#[ignore = "gate"]
fn only_its_own_name_says_that_an_unreadable_role_keeps_no_data() {
    let scenario = r#"drain_within = "2s"
        discovered."k*" = false
        inputs.orders = { http = "POST http://api:8000/orders", count = 3 }
        nodes = [
            { role = "keeper", start = 'exec python3 -BS "$HERE/keeper.py" keeper' },
            { role = "api", start = 'exec python3 -BS "$HERE/keeper.py" api' },
        ]"#;
    let project = Project::of_program("keeper.py", scenario);
    let command =
        ["sweep", "app.toml", "--faults", "process-crash", "--step", "answer POST /orders"];
    let printed = project.aftermath(&command).exits(3).unwrapped();
    assert!(printed.contains("keeper, whose data cannot be discovered"), "{printed}");
    project.edit("app.toml", "\"k*\"", "keeper");
    project.aftermath(&command).exits(0);
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn a_discovered_table_in_which_only_a_generated_value_changes_stops_no_sweep() {
        let project = shop_with("");
        let table = "database.execute(\"create table if not exists head as select 'a' as room, \
                     hex(randomblob(16)) as token\")\nhas_new_orders = ";
        project.edit("shop.py", "has_new_orders = ", table);
        let update =
            "own.execute('update head set token = hex(randomblob(16))')\n        own.commit()";
        project.edit("shop.py", "own.commit()", update);
        assert!(sweep(&project, "correct", 0).contains("of head are not compared"));
        sweep(&project, "buggy", 1);
    }

    #[test]
    #[ignore = "wide"]
    fn discovered_outputs_break_on_a_loss_and_ask_about_a_duplicate() {
        let project = shop_with("");
        let printed = sweep(&project, "buggy", 1);
        let records = project.records();
        assert_eq!(at_step(&records, "answer POST /orders").status, Status::Broken);
        let duplicated = at_step(&records, "POST /charges");
        assert_eq!(duplicated.status, Status::Inconclusive);
        assert!(duplicated.reasons[0].contains(r#"guarantee = "exactly-once""#), "{duplicated:?}");
        sweep(&project, "correct", 0);

        let pasted =
            &printed[printed.find("\n[outputs.").unwrap()..printed.find("\ncost per").unwrap()];
        let project = shop_with(pasted);
        sweep(&project, "buggy", 1);
        assert_eq!(at_step(&project.records(), "POST /charges").status, Status::Broken);
    }
}
