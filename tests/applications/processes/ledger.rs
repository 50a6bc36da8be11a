//! The designs of `ledger.py`, whose bugs show only in a discovered output or in a reply.

use super::project::Project;
use aftermath_record::record::Status;

pub const AFTER_COMMITS: [&str; 4] = ["--faults", "process-crash", "--step", "sync"];

/// A design with these further lines, which begin in the table of its input.
pub fn ledger(design: &str, lines: &str) -> Project {
    let scenario = format!(
        r#"drain_within = "2s"
        vars = {{ DESIGN = "{design}", BUGGY = "", SEEDED = 5 }}
        nodes = [{{ role = "api", start = 'exec python3 -BS "$HERE/ledger.py"' }}]
        case = [{{ name = "correct" }}, {{ name = "buggy", set = {{ "vars.BUGGY" = "yes" }} }}]
        [inputs.orders]
        http = "POST http://api:8000/orders"
        count = 3
        {lines}"#
    );
    Project::of_program("ledger.py", &scenario)
}

/// A design with a second input, whose flow has these paths.
pub fn with_flow(design: &str, paths: &[&str]) -> Project {
    let request = |path: &&str| format!("{{ http = 'POST http://api:8000/{path}' }}");
    let requests = Vec::from_iter(paths.iter().map(request)).join(", ");
    ledger(design, &format!("[inputs.other]\nflow = [{requests}]\ncount = 1"))
}

/// The reasons of all runs of a sweep that has this exit code.
#[track_caller]
pub fn sweep(project: &Project, case: &str, options: &[&str], exit_code: i32) -> String {
    project.aftermath(&[&["sweep", "app.toml", "--case", case], options].concat()).exits(exit_code);
    project.records().into_iter().flat_map(|record| record.reasons).collect()
}

#[track_caller]
fn assert_only_the_bug_breaks(project: &Project, options: &[&str], reason: &str) {
    let reasons = sweep(project, "buggy", options, 1);
    assert!(reasons.contains(reason), "{reasons}");
    sweep(project, "correct", options, 0);
}

#[test]
#[ignore = "gate"]
fn a_table_with_any_name_is_watched_until_a_line_drops_it() {
    assert_only_the_bug_breaks(&ledger("lease", ""), &AFTER_COMMITS, "1 row of leases was lost");
    sweep(&ledger("lease", "[discovered]\nleases = false"), "buggy", &AFTER_COMMITS, 0);
}

#[test]
#[ignore = "gate"]
fn a_pattern_drops_the_places_that_no_line_names() {
    sweep(&ledger("lease", "[discovered]\n'lea*' = false"), "buggy", &AFTER_COMMITS, 0);
    sweep(
        &ledger("lease", "[discovered]\n'*s' = false\nleases = true"),
        "buggy",
        &AFTER_COMMITS,
        1,
    );
}

#[test]
#[ignore = "gate"]
fn a_lost_update_of_a_large_table_is_broken_and_costs_no_precision() {
    let project = ledger("stock", "");
    project.edit("app.toml", "SEEDED = 5", "SEEDED = 25000");
    assert_only_the_bug_breaks(&project, &AFTER_COMMITS, "stock is 10 instead of 9 for sku = 1");
    for record in project.records() {
        let products = &record.application().unwrap().outputs[1];
        assert_eq!((products.counts.unwrap().delivered, products.period_ns / 100_000_000), (3, 0));
    }
}

#[test]
#[ignore = "gate"]
fn a_lost_decrement_is_not_taken_for_a_version_that_has_grown() {
    assert_only_the_bug_breaks(&ledger("bundle", ""), &AFTER_COMMITS, "stock is 9 instead of 8");
}

#[test]
#[ignore = "gate"]
fn a_row_without_its_file_is_broken_and_a_spare_file_is_not() {
    let options = [&AFTER_COMMITS[..], &["--step", "rename"]].concat();
    assert_only_the_bug_breaks(&ledger("upload", ""), &options, "1 row of media_txt was lost");
}

#[test]
#[ignore = "gate"]
fn two_guests_must_not_both_be_told_that_they_have_one_seat() {
    let options = ["--faults", "overlap", "--step", "lock"];
    assert_only_the_bug_breaks(&ledger("seat", ""), &options, "booked = true instead of false");
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn a_lost_deletion_or_renewal_is_broken_in_a_table_of_any_size() {
        for (design, reason) in [("deletion", "was unexpected"), ("token", "was not updated")] {
            for seeded in ["SEEDED = 3", "SEEDED = 2000"] {
                let project = ledger(design, "");
                project.edit("app.toml", "SEEDED = 5", seeded);
                assert_only_the_bug_breaks(&project, &AFTER_COMMITS, reason);
            }
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_heartbeat_hides_no_update_in_its_column() {
        assert_only_the_bug_breaks(&ledger("heartbeat", ""), &AFTER_COMMITS, "of dates");
    }

    #[test]
    #[ignore = "wide"]
    fn rows_that_any_restart_moves_to_another_file_are_not_called_lost() {
        let reasons = sweep(&ledger("compacted", ""), "correct", &AFTER_COMMITS, 3);
        assert!(reasons.contains("a mere restart also takes rows"), "{reasons}");
    }

    #[test]
    #[ignore = "wide"]
    fn a_stated_guarantee_counts_spare_files_and_needs_a_known_name() {
        let options = ["--faults", "process-crash", "--step", "rename"];
        let project = ledger("upload", "[discovered]\nmedia_txt.guarantee = 'exactly-once'");
        assert!(sweep(&project, "correct", &options, 1).contains("was duplicated"));
        project.edit("app.toml", "media_txt", "media");
        project.aftermath(&["sweep", "app.toml"]).exits(2).complains("`media_txt`");
    }

    #[test]
    #[ignore = "wide"]
    fn a_code_in_a_reply_must_be_the_one_whose_hash_is_stored() {
        let project = ledger("voucher", "[discovered]\nvouchers.end_to_end = true");
        assert_only_the_bug_breaks(&project, &AFTER_COMMITS, "has another code than the digest");
        project.edit("app.toml", "count = 3", "count = 3\nignore_reply = ['code']");
        sweep(&project, "buggy", &AFTER_COMMITS, 0);
    }

    #[test]
    #[ignore = "wide"]
    fn half_an_input_is_named_although_no_guarantee_forbids_it() {
        let project = ledger("unkeyed", "");
        let command = [&["sweep", "app.toml", "--case", "buggy"][..], &AFTER_COMMITS].concat();
        let printed = project.aftermath(&command).exits(3).unwrapped();
        assert!(printed.contains("took effect twice in uploads, but once in leases"), "{printed}");
        sweep(&project, "correct", &AFTER_COMMITS, 0);
    }

    #[test]
    #[ignore = "wide"]
    fn a_version_that_a_retry_raises_accuses_nobody() {
        let reasons = sweep(&ledger("versions", ""), "correct", &AFTER_COMMITS, 3);
        assert!(reasons.contains("may only record the fault"), "{reasons}");
    }

    #[test]
    #[ignore = "wide"]
    fn neither_an_allowed_duplicate_nor_a_new_form_excuses_a_wrong_reply() {
        let options = ["--faults", "process-crash", "--step", "answer"];
        for (design, lines, reason) in [
            ("balance", "[discovered]\nleases.guarantee = 'at-least-once'", "left = -999"),
            ("declined", "", "has a form of its own"),
        ] {
            let project = ledger(design, lines);
            let reasons = sweep(&project, "buggy", &options, 3);
            assert!(reasons.contains(reason), "{reasons}");
            sweep(&project, "correct", &options, 0);
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_reply_that_a_crash_may_have_cut_short_accuses_nobody() {
        let options = ["--faults", "process-crash", "--step", "answer", "--every-point"];
        let whole = "self.wfile.write(head.encode() + text)";
        let in_two_writes = || {
            let project = ledger("declined", "");
            let parts = "self.wfile.write(head.encode())\n        self.wfile.write(text)";
            project.edit("ledger.py", whole, parts);
            project
        };
        sweep(&in_two_writes(), "correct", &options, 0);

        let unframed = in_two_writes();
        unframed.edit("ledger.py", r"Content-Length: {len(text)}\r\n", "");
        let reasons = sweep(&unframed, "correct", &options, 3);
        assert!(reasons.contains("it has no Content-Length, so the fault may have"), "{reasons}");

        // The length of this reply says that it is meant to be empty.
        let empty = ledger("declined", "");
        empty.edit("ledger.py", r#"return {"error": "declined"} if"#, "return {} if");
        let reasons = sweep(&empty, "buggy", &options, 1);
        assert!(reasons.contains("has ref = null instead of orders-2"), "{reasons}");
    }

    #[test]
    #[ignore = "wide"]
    fn a_reply_that_may_be_cut_excuses_no_other_copy() {
        let project = ledger("crossed", "");
        project.edit("ledger.py", r"Content-Length: {len(text)}\r\n", "");
        assert_only_the_bug_breaks(&project, &["--faults", "overlap"], "has ref = another");
    }

    #[test]
    #[ignore = "wide"]
    fn a_flow_that_needs_a_field_of_a_cut_reply_accuses_nobody() {
        let project = with_flow("declined", &["orders", "open"]);
        project.edit("app.toml", "open'", "open', headers = { Order = '{reply.ref}' }");
        let in_two_writes = "self.wfile.write(head.encode())\n        self.wfile.write(text)";
        project.edit("ledger.py", "self.wfile.write(head.encode() + text)", in_two_writes);
        project.edit("ledger.py", r"Content-Length: {len(text)}\r\n", "");
        let options = ["--faults", "process-crash", "--step", "answer", "--every-point"];
        let reasons = sweep(&project, "correct", &options, 3);
        assert!(reasons.contains("other-1.2 was never sent after a fault"), "{reasons}");
        assert!(reasons.contains("that reply has no Content-Length"), "{reasons}");
    }

    #[test]
    #[ignore = "wide"]
    fn a_resent_request_must_be_refused_as_it_is_without_faults() {
        let output = "[outputs.orders]\nsqlite = 'app.db'\nsql = 'select * from orders'";
        let options = ["--faults", "process-crash", "--step", "rename"];
        assert_only_the_bug_breaks(&ledger("limit", output), &options, "accepts it, although");

        let with_new_form = ledger("limit", output);
        let acceptance = "return {\"refused\": True}\n    else:\n        return {\"done\": True}";
        with_new_form.edit("ledger.py", "return {\"refused\": True}", acceptance);
        let reasons = sweep(&with_new_form, "buggy", &options, 3);
        assert!(reasons.contains("refuses it, but that reply has a form of its own"), "{reasons}");
    }

    #[test]
    #[ignore = "wide"]
    fn a_request_that_overlaps_its_copy_must_be_refused_as_it_is_without_faults() {
        let output = "[outputs.orders]\nsqlite = 'app.db'\nsql = 'select * from orders'";
        let options = ["--faults", "overlap"];
        let project = ledger("limit", output);
        project.edit("ledger.py", "os.remove(\"mark\")", "Path(\"mark\").unlink(missing_ok=True)");
        project.edit("ledger.py", "save(\"mark\", ref)", "Path(\"mark\").write_text(ref)");
        assert_only_the_bug_breaks(&project, &options, "accepts it, although");

        project.edit("ledger.py", "else 200, reply", "else 202, reply");
        let reasons = sweep(&project, "buggy", &options, 3);
        assert!(reasons.contains("the other copy is in progress"), "{reasons}");
    }

    #[test]
    #[ignore = "wide"]
    fn a_request_that_gets_errors_of_graphql_without_faults_must_not_be_accepted() {
        let output = "[outputs.orders]\nsqlite = 'app.db'\nsql = 'select * from orders'";
        let options = ["--faults", "process-crash", "--step", "rename"];
        let input = "[inputs.excess]\nhttp = 'POST http://api:8000/orders'\ncount = 1
            body = { id = '{id}', n = 2 }\nmay_be_refused = true";
        let project = ledger("limit", &format!("{input}\n{output}"));
        project.edit("app.toml", "count = 3", "count = 3\nbody = { id = '{id}', n = 1 }");
        let errors = r#"return {"data": None, "errors": [{"message": "forbidden"}]}"#;
        project.edit("ledger.py", "return {\"refused\": True}", errors);
        let reasons = sweep(&project, "buggy", &options, 3);
        assert!(reasons.contains("accepts it, although"), "{reasons}");
        sweep(&project, "correct", &options, 0);
    }

    #[test]
    #[ignore = "wide"]
    fn a_last_input_that_is_always_refused_shows_no_recovery() {
        let input = "[inputs.other]\nhttp = 'POST http://api:8000/misspelt'\ncount = 1
            may_be_refused = true\nstart = '10s'";
        let reasons = sweep(&ledger("lease", input), "correct", &AFTER_COMMITS, 3);
        assert!(reasons.contains("the last input, other-1, may be refused"), "{reasons}");
    }

    #[test]
    #[ignore = "wide"]
    fn errors_within_a_flow_can_be_intended_only_beside_some_data() {
        for (path, exit_code) in [("partial", 0), ("misspelt", 3)] {
            let project = with_flow("lease", &[path, "orders"]);
            project.edit("app.toml", "' }, ", "', may_be_refused = true }, ");
            sweep(&project, "correct", &AFTER_COMMITS, exit_code);
        }
    }

    #[test]
    #[ignore = "wide"]
    fn an_input_that_is_always_refused_holds_only_if_that_is_intended() {
        let options = ["--faults", "process-crash", "--step", "rename"];
        let with_input = |lines: &str| {
            let input = "[inputs.excess]\nhttp = 'POST http://api:8000/orders'\ncount = 1";
            let output = "[outputs.orders]\nsqlite = 'app.db'\nsql = 'select * from orders'";
            let project = ledger("limit", &format!("{input}\n{lines}\n{output}"));
            project.edit("app.toml", "count = 3", "count = 3\nbody = { id = '{id}', n = 1 }");
            project
        };
        let refused = "body = { id = '{id}', n = 2 }";

        let reasons = sweep(&with_input(refused), "correct", &options, 3);
        assert!(reasons.contains("excess-1 is rejected"), "{reasons}");
        assert!(reasons.contains("`may_be_refused = true` in [inputs.excess]"), "{reasons}");

        for login in ["", "login = ['POST http://api:8000/login']"] {
            let intended = with_input(&format!("{refused}\nmay_be_refused = true\n{login}"));
            assert_only_the_bug_breaks(&intended, &options, "accepts it, although");
        }
    }

    #[test]
    #[ignore = "wide"]
    fn an_input_that_always_gets_an_error_of_graphql_never_holds() {
        let options = ["--faults", "process-crash", "--step", "answer"];
        let input = "[inputs.other]\nhttp = 'POST http://api:8000/misspelt'\ncount = 1";
        let reasons = sweep(&ledger("graphql", input), "correct", &options, 3);
        assert!(reasons.contains("other-1 is rejected"), "{reasons}");
    }

    #[test]
    #[ignore = "wide"]
    fn an_http_output_uses_the_login_of_its_input_or_its_own_headers() {
        let header = "headers = { Authorization = 'Bearer {login.token}' }";
        let login = "login = ['POST http://api:8000/login']";
        let output = "[outputs.orders]\nhttp = 'http://api:8000/orders'";
        for lines in [[login, header, output], [login, output, header]] {
            let project = ledger("lease", &lines.join("\n"));
            sweep(&project, "correct", &AFTER_COMMITS, 0);
            assert!(project.records().iter().all(|record| record.status == Status::Held));
        }
        let without = ledger("lease", &[login, output].join("\n"));
        without.aftermath(&["sweep", "app.toml"]).exits(2).complains("401");
    }

    #[test]
    #[ignore = "wide"]
    fn errors_of_graphql_acknowledge_nothing() {
        let options = ["--faults", "process-crash", "--step", "answer"];
        assert_only_the_bug_breaks(&ledger("graphql", ""), &options, "1 row of orders was lost");
    }

    #[test]
    #[ignore = "wide"]
    fn stated_rows_bind_an_overtaken_input_only_if_the_output_is_ordered() {
        let output =
            "[outputs.plans]\nsqlite = 'app.db'\nsql = 'select * from plans'\nkey = ['user']
            rows = [{ user = 0, version = 2 }, { user = 1, version = 3 }]\nordered = true";
        let options = ["--faults", "overlap", "--step", "lock"];
        let project = ledger("status", output);
        assert_only_the_bug_breaks(&project, &options, "version is 1 instead of 2");
        project.edit("app.toml", "ordered = true", "");
        sweep(&project, "buggy", &options, 0);
    }
}
