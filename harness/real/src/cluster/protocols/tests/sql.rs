use super::super::exchanges::Exchanges;
use super::super::sql::{Dialect, names};
use super::*;

fn meaning(text: &str, dialect: Dialect) -> Meaning {
    let mut exchanges = Exchanges::default();
    exchanges.request_of(names(text, dialect));
    exchanges.end_call()
}

#[test]
fn a_statement_is_named_by_its_verb_and_first_table() {
    for (text, name) in [
        ("insert into payments(id) values (1)", "INSERT payments"),
        ("INSERT INTO temp VALUES (1)", "INSERT temp"),
        ("UPDATE ONLY \"bank\".\"accounts\" SET a = 1", "UPDATE bank.accounts"),
        ("DELETE FROM jobs_17", "DELETE jobs_N"),
        ("SELECT extract(year FROM day), a IS DISTINCT FROM b FROM jobs", "SELECT jobs"),
        ("SELECT count(*) FROM (SELECT 1 FROM jobs) AS a", "SELECT jobs"),
        ("SELECT pg_advisory_lock(7)", "SELECT pg_advisory_lock"),
        ("WITH a AS (SELECT 1 FROM b FOR UPDATE) UPDATE jobs SET c = 1", "UPDATE jobs"),
        ("WITH a AS (DELETE FROM jobs RETURNING *) SELECT * FROM a", "DELETE jobs"),
        ("CREATE UNLOGGED TABLE IF NOT EXISTS jobs (a int)", "CREATE TABLE jobs"),
        ("ROLLBACK TO SAVEPOINT a", "ROLLBACK TO"),
        ("SET a = 1; BEGIN; INSERT INTO a; INSERT INTO b; END", "BEGIN, INSERT, END"),
        ("-- ping", "ping"),
    ] {
        assert_eq!(meaning(text, Dialect::Postgres), message(name), "{text}");
    }
}

#[test]
fn literals_and_comments_never_reach_a_name() {
    for (dialect, text) in [
        (Dialect::Postgres, r"SELECT 'a''; FROM secret\', $1, $2 FROM jobs"),
        (Dialect::Postgres, r"SELECT E'\' FROM secret' FROM jobs"),
        (Dialect::Postgres, "SELECT $a$ $$ FROM secret $a$ FROM jobs"),
        (Dialect::Postgres, "/* /* */ secret; */ SELECT -- FROM secret\n 1 FROM jobs"),
        (Dialect::Mysql, r#"SELECT "FROM secret", '\' FROM secret' FROM jobs"#),
        (Dialect::Mysql, "# secret\nSELECT /* /* */ 1 FROM jobs"),
    ] {
        assert_eq!(meaning(text, dialect), message("SELECT jobs"), "{text}");
    }
    assert_eq!(meaning("ALTER USER a PASSWORD 'secret'", Dialect::Postgres), message("ALTER USER"));
}

#[test]
fn any_text_has_a_name() {
    let parts: Vec<_> = "SELECT |WITH |CREATE |DELETE |FROM |a|E|é|'|\"|`|\\|$|(|)|;|.|/*|*/|--"
        .split('|')
        .collect();
    let mut random = Random(1);
    for _ in 0..3000 {
        let text: String = (0..random.below(9)).map(|_| parts[random.below(parts.len())]).collect();
        for dialect in [Dialect::Postgres, Dialect::Mysql] {
            assert!(matches!(meaning(&text, dialect), Meaning::Message(_)), "{text}");
        }
    }
}
