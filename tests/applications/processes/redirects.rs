//! A request that is answered with a redirect must show that it has done its work.

mod wide {
    use super::super::ledger::{AFTER_COMMITS, ledger, sweep, with_flow};
    use super::super::project::Project;

    #[test]
    #[ignore = "wide"]
    fn an_input_that_is_only_redirected_holds_only_if_that_is_intended() {
        let input = "[inputs.other]\nhttp = 'POST http://api:8000/private'\ncount = 1";
        let project = ledger("lease", input);
        let reasons = sweep(&project, "correct", &AFTER_COMMITS, 3);
        assert!(reasons.contains("other-1 is redirected to /login, and no output"), "{reasons}");

        project.edit("app.toml", "count = 1", "count = 1\nmay_be_refused = true");
        sweep(&project, "correct", &AFTER_COMMITS, 0);

        // A form that works is answered with a redirect too.
        let working = ledger("lease", &input.replace("private", "orders"));
        redirect_after_orders(&working);
        sweep(&working, "correct", &AFTER_COMMITS, 0);
    }

    fn redirect_after_orders(project: &Project) {
        let redirect = r#"self.wfile.write(b"HTTP/1.0 303 -\r\nLocation: /orders\r\n\r\n")"#;
        let answer = r#"self.answer(422 if reply == {"refused": True} else 200, reply)"#;
        project.edit("ledger.py", answer, redirect);
    }

    #[test]
    #[ignore = "wide"]
    fn a_redirected_request_of_a_flow_holds_only_if_it_has_an_effect() {
        for (paths, request) in [
            (["private", "private"], "other-1.1"),
            (["private", "orders"], "other-1.1"),
            (["orders", "private"], "other-1.2"),
        ] {
            let reasons = sweep(&with_flow("lease", &paths), "correct", &AFTER_COMMITS, 3);
            assert!(reasons.contains(&format!("{request} is redirected to /login")), "{reasons}");
        }

        // This one stores no value of its own. It might only have counted a visit in that row.
        let edit = with_flow("lease", &["open", "pay"]);
        let line = "seats.guarantee = \"exactly-once\"";
        let reasons = sweep(&edit, "correct", &AFTER_COMMITS, 3);
        assert!(reasons.contains(line), "{reasons}");
        edit.edit("app.toml", "count = 1", &format!("count = 1\n[discovered]\n{line}"));
        sweep(&edit, "correct", &AFTER_COMMITS, 0);

        // The row of this one is deleted by the next.
        let undone = with_flow("declined", &["orders", "cancel"]);
        redirect_after_orders(&undone);
        sweep(&undone, "correct", &AFTER_COMMITS, 0);
    }

    #[test]
    #[ignore = "wide"]
    fn a_cookie_that_a_later_request_needs_is_no_work_of_a_redirected_one() {
        // The first is turned away, and the second has done its work. They look alike.
        for paths in [["private", "draft"], ["consent", "private"]] {
            let project = with_flow("lease", &paths);
            project.edit("app.toml", "SEEDED = 5", "NEEDS_VISIT = 'yes', LOCATION = '/home'");
            let reasons = sweep(&project, "correct", &AFTER_COMMITS, 3);
            assert!(reasons.contains("other-1.1 is redirected to /"), "{reasons}");
        }

        let intended = with_flow("lease", &["consent", "private"]);
        intended.edit("app.toml", "consent'", "consent', may_be_refused = true");
        sweep(&intended, "correct", &AFTER_COMMITS, 0);
    }

    #[test]
    #[ignore = "wide"]
    fn what_a_redirected_request_leaves_behind_is_named_and_not_taken_for_work() {
        for (variable, output) in [
            ("COUNTED = 'yes'", "products"),
            ("AUDIT = 'method'", "audit"),
            ("AUDIT = 'body'", "audit"),
            ("REMEMBERED = 'in a table'", "sessions"),
            ("REMEMBERED = 'in a file'", "session_json"),
        ] {
            let project = with_flow("lease", &["private", "orders"]);
            project.edit("app.toml", "SEEDED = 5", &format!("{variable}, LOCATION = '/home'"));
            let reasons = sweep(&project, "correct", &AFTER_COMMITS, 3);
            assert!(reasons.contains("other-1.1 is redirected to /home"), "{reasons}");
            assert!(reasons.contains(&format!("its change of {output} could")), "{reasons}");
            let record = &project.records()[0];
            let outputs = &record.application().unwrap().outputs;
            assert!(outputs.iter().all(|it| it.definition.is_empty()), "none may be proposed");
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_value_that_every_form_has_is_no_work_of_a_redirected_request() {
        for count in [1, 2] {
            let input = format!(
                "[inputs.other]\nhttp = 'POST http://api:8000/private'\ncount = {count}
                form = {{ _method = 'POST', text = '{{id}}' }}"
            );
            let project = ledger("lease", &input);
            project.edit("app.toml", "SEEDED = 5", "AUDIT = 'method', LOCATION = '/home'");
            let reasons = sweep(&project, "correct", &AFTER_COMMITS, 3);
            assert!(reasons.contains("its change of audit could"), "{reasons}");
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_page_among_redirects_excuses_them_only_if_its_request_has_worked() {
        for (served_as, exit_code) in [("/login", 3), ("/orders", 0)] {
            let input = "[inputs.other]\nhttp = 'POST http://api:8000/private/{n}'\ncount = 2";
            let project = ledger("lease", input);
            let route = format!(
                "def do_POST(self):\n        self.path = self.path.replace('/private/1', '{served_as}')"
            );
            project.edit("ledger.py", "def do_POST(self):", &route);
            let reasons = sweep(&project, "correct", &AFTER_COMMITS, exit_code);
            assert_eq!(reasons.contains("other-2 is redirected"), exit_code == 3, "{reasons}");
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_stored_attempt_is_no_work_of_a_login_that_leads_back_to_its_page() {
        let input = "[inputs.other]\nhttp = 'POST http://api:8000/sign_in'\ncount = 1
            form = { text = '{id}@example.com' }";
        let project = ledger("lease", input);
        project.edit("ledger.py", "\"/verbatim\"", "\"/sign_in\"");
        project.edit("app.toml", "SEEDED = 5", "LOCATION = '/sign_in?failed'");
        let reasons = sweep(&project, "correct", &AFTER_COMMITS, 3);
        assert!(reasons.contains("other-1 is redirected to /sign_in?failed"), "{reasons}");

        project.edit("app.toml", "sign_in?failed", "sign_in/confirm");
        sweep(&project, "correct", &AFTER_COMMITS, 0);
    }

    #[test]
    #[ignore = "wide"]
    fn a_row_that_mentions_the_word_of_a_path_is_no_log_entry() {
        let input = "[inputs.other]\nhttp = 'POST http://api:8000/verbatim'\ncount = 1
            form = { text = 'A verbatim quote of {id}' }";
        sweep(&ledger("lease", input), "correct", &AFTER_COMMITS, 0);
    }

    #[test]
    #[ignore = "wide"]
    fn a_guarantee_of_a_log_does_not_make_it_the_work_of_a_redirected_request() {
        for (logged, guarantee) in [
            ("method", "at-least-once"),
            ("path", "exactly-once"),
            ("route", "exactly-once"),
            ("line", "exactly-once"),
        ] {
            let project = with_flow("lease", &["private", "orders"]);
            project.edit(
                "app.toml",
                "SEEDED = 5",
                &format!("AUDIT = '{logged}', LOCATION = '/home'"),
            );
            let line = format!("count = 1\n[discovered]\naudit.guarantee = '{guarantee}'");
            project.edit("app.toml", "count = 1", &line);
            let reasons = sweep(&project, "correct", &AFTER_COMMITS, 3);
            assert!(reasons.contains("other-1.1 is redirected to /home"), "{reasons}");
        }
    }

    #[test]
    #[ignore = "wide"]
    fn the_very_first_request_is_compared_with_a_run_without_requests() {
        // Only the last reading of this output has a row for the field beside its list.
        let lines = "start = '1s'\n[inputs.other]\nhttp = 'POST http://api:8000/private'\ncount = 1
            [outputs.orders]\nhttp = 'http://api:8000/orders'
            headers = { Authorization = 'Bearer made-up-token' }";
        let project = ledger("lease", lines);
        let list = r#"[{"ref": ref} for (ref,) in connect().execute("select * from orders")]"#;
        project.edit("ledger.py", list, &format!(r#"{{"shop": "main", "orders": {list}}}"#));
        project.edit("app.toml", "SEEDED = 5", "LOCATION = '/home'");
        project.edit(
            "app.toml",
            "[outputs.orders]",
            "[discovered]\nleases = false\n[outputs.orders]",
        );
        let reasons = sweep(&project, "correct", &AFTER_COMMITS, 3);
        assert!(reasons.contains("other-1 is redirected to /home, and no output"), "{reasons}");

        project.edit("app.toml", "8000/private", "8000/orders");
        redirect_after_orders(&project);
        sweep(&project, "correct", &AFTER_COMMITS, 0);
    }

    #[test]
    #[ignore = "wide"]
    fn a_random_value_in_a_row_that_is_deleted_later_is_no_effect_of_a_redirected_request() {
        let project = with_flow("declined", &["draft", "private", "cancel"]);
        project.edit("app.toml", "count = 1", "count = 2");
        let reasons = sweep(&project, "correct", &AFTER_COMMITS, 3);
        assert!(reasons.contains("other-1.2 is redirected to /login"), "{reasons}");
    }

    #[test]
    #[ignore = "wide"]
    fn a_stored_session_is_no_effect_of_a_redirected_request() {
        let beside =
            ledger("lease", "[inputs.other]\nhttp = 'POST http://api:8000/private'\ncount = 4");
        let alone = ledger("lease", "");
        alone.edit("app.toml", "8000/orders", "8000/private");
        for (project, request) in [
            (beside, "other-1"),
            (alone, "orders-1"),
            (with_flow("lease", &["private", "orders"]), "other-1.1"),
        ] {
            project.edit(
                "app.toml",
                "SEEDED = 5",
                "SEEDED = 5, SESSIONS = 'yes', LOCATION = '/home'",
            );
            let reasons = sweep(&project, "correct", &AFTER_COMMITS, 3);
            assert!(reasons.contains(&format!("{request} is redirected to /home")), "{reasons}");
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_log_of_requests_is_no_effect_of_a_redirected_one() {
        for (logged, status, location) in [
            ("path", 302, "/home"),
            ("method", 302, "/users/sign_in"),
            ("body", 302, "/auth?next=%2Fprivate"),
            ("body", 302, "/auth?lang=en&back=http://api:8000/private/"),
            ("body", 301, "/private/"),
        ] {
            let project = with_flow("lease", &["private", "orders"]);
            let vars = format!("AUDIT = '{logged}', STATUS = {status}, LOCATION = '{location}'");
            project.edit("app.toml", "SEEDED = 5", &vars);
            let reasons = sweep(&project, "correct", &AFTER_COMMITS, 3);
            assert!(
                reasons.contains(&format!("other-1.1 is redirected to {location}")),
                "{reasons}"
            );
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_redirect_asks_to_come_back_to_a_path_with_a_placeholder() {
        let project = with_flow("lease", &["partial", "private/{reply.data.cart}/pay", "orders"]);
        project.edit("app.toml", "partial'", "partial', may_be_refused = true");
        project.edit(
            "app.toml",
            "SEEDED = 5",
            "AUDIT = 'body', LOCATION = '/a?next=/private/7/pay'",
        );
        let reasons = sweep(&project, "correct", &AFTER_COMMITS, 3);
        assert!(reasons.contains("other-1.2 is redirected to /a?next="), "{reasons}");
    }

    #[test]
    #[ignore = "wide"]
    fn a_form_may_redirect_to_the_login_page_if_its_text_is_stored() {
        let input = "[inputs.other]\nhttp = 'POST http://api:8000/verbatim'\ncount = 1
            form = { text = 'ann@example.com' }";
        let project = ledger("lease", input);
        project.edit("app.toml", "SEEDED = 5", "LOCATION = '/login?next=/home'");
        let reasons = sweep(&project, "correct", &AFTER_COMMITS, 3);
        assert!(reasons.contains("put `{id}` into one of them"), "{reasons}");

        project.edit("app.toml", "ann@", "{id}@");
        sweep(&project, "correct", &AFTER_COMMITS, 0);
    }

    #[test]
    #[ignore = "wide"]
    fn a_discovery_that_finds_nothing_says_where_a_request_was_redirected() {
        let project = ledger("lease", "");
        project.edit("app.toml", "8000/orders", "8000/private");
        let result = project.aftermath(&["sweep", "app.toml", "--case", "correct"]).exits(2);
        result.complains("A request was redirected to /login");
    }

    #[test]
    #[ignore = "wide"]
    fn a_working_form_holds_if_a_column_has_its_value_or_its_table_has_a_guarantee() {
        let form = |path: &str, text: &str, lines: &str| {
            let input = format!(
                "[inputs.other]\nhttp = 'POST http://api:8000/{path}'\ncount = 1
                form = {{ text = '{text}' }}\n{lines}"
            );
            ledger("lease", &input)
        };
        sweep(&form("verbatim", "Nice post {id}", ""), "correct", &AFTER_COMMITS, 0);

        // These rows have the value only within a longer text, as a session might.
        let line = "comments.guarantee = \"exactly-once\"";
        for text in ["Nice post", "7"] {
            let reasons = sweep(&form("comment", text, ""), "correct", &AFTER_COMMITS, 3);
            assert!(reasons.contains(line), "{reasons}");
            let confirmed = form("comment", text, &format!("[discovered]\n{line}"));
            sweep(&confirmed, "correct", &AFTER_COMMITS, 0);
        }
    }

    #[test]
    #[ignore = "wide"]
    fn an_intended_redirect_excuses_no_other_request_of_its_flow() {
        let project = with_flow("lease", &["private", "consent", "orders"]);
        project.edit("app.toml", "count = 1", "count = 1\nmay_be_refused = true");
        project.edit("app.toml", "consent'", "consent', may_be_refused = true");
        let reasons = sweep(&project, "correct", &AFTER_COMMITS, 3);
        assert!(reasons.contains("in request 1 of [inputs.other] if you intend"), "{reasons}");

        project.edit("app.toml", "private'", "private', may_be_refused = true");
        sweep(&project, "correct", &AFTER_COMMITS, 0);
    }

    #[test]
    #[ignore = "wide"]
    fn a_mail_to_an_address_of_the_form_is_the_work_of_a_redirected_request() {
        let scenario = r#"drain_within = "3s"
            vars = { DESIGN = "marks-last", SECURITY = "none" }
            servers.mail = { use = "smtp", hosts = ["smtp.example.com"] }
            nodes = [{ role = "api", start = 'exec /usr/bin/python3 -S "$HERE/mailer.py"' }]
            discovered = { confirmed = false, mails.guarantee = "at-least-once" }
            [inputs.orders]
            http = "POST http://api:8000/orders"
            body = { id = "{id}", email = "ann@example.com" }
            count = 3"#;
        let project = Project::of_program("mailer.py", scenario);
        project.edit("mailer.py", r#"f"{order}@example.com""#, r#""ann@example.com""#);
        project.edit("mailer.py", r"%d -\r\n", r"%d -\r\nLocation: /sent\r\n");
        project.edit("mailer.py", "return 201", "return 303");
        project.aftermath(&[&["sweep", "app.toml"][..], &AFTER_COMMITS].concat()).exits(0);
    }
}
