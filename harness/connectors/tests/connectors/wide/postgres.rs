//! PostgreSQL.

use super::Running;
use super::sql::{check_holdings, check_inputs_and_outputs, select};
use crate::support::{assert_has, phrases};
use aftermath_connectors::Skips;
use aftermath_core::servers::Protocol;

#[test]
#[ignore = "needs PostgreSQL"]
fn postgres() {
    let mut running = Running::start("postgres", Protocol::Postgres, "listen_addresses");
    check_inputs_and_outputs(&mut running);
    check_holdings(&running);
    check_partitions(&running);
    check_sequences(&running);
    assert_has(running.set_up("select 1;\n\nselec 2").unwrap_err(), "on line 3");
    check_saved_schemas(&running);
    check_other_databases(&running);
    check_lock_waits(&running);
    check_passwords(&mut running);
}

fn check_lock_waits(running: &Running) {
    let waiting = || phrases(&running.connect(|_| {}).holdings(&[]).unwrap().backlog);
    let mut holder = running.connect(|_| {});
    select(&mut *holder, "select 1 as held from pg_advisory_lock(7)");
    assert!(waiting().is_empty());
    std::thread::scope(|scope| {
        let waiter = scope.spawn(|| running.set_up("select pg_advisory_lock(7)"));
        while waiting() != ["1 queries waiting in `pg_locks`"] {
            assert!(!waiter.is_finished(), "the waiting query was never counted");
        }
        drop(holder);
    });
}

fn check_other_databases(running: &Running) {
    running.set_up("create database billing").unwrap();
    let schema = "create table jobs (id serial); insert into jobs default values";
    let mut billing = running.connect(|server| {
        server.database = "billing".to_string();
        server.schema = Some(schema.to_string());
    });
    billing.set_up().unwrap();

    let connector = &mut *running.connect(|_| {});
    let stores = connector.stores().unwrap();
    let jobs = stores.iter().find(|store| store.name == "billing.jobs").unwrap();
    assert_eq!(connector.read(&jobs.source).unwrap().len(), 1);
    let contents = connector.holdings(&[]).unwrap().contents;
    assert_eq!(contents["rows of `jobs` in the database `billing`"], 1);
    connector.skip_sequences(&mut Skips::default()).unwrap();
    let query = "\\connect billing\nselect nextval('jobs_id_seq') > 1000 as skipped";
    assert_eq!(select(connector, query), "skipped=t");
}

fn check_saved_schemas(running: &Running) {
    running.set_up("\\restrict aB3\nselect 1;\n\\unrestrict aB3\n").unwrap();
    let dump = "create table dumped (id int generated always as identity, note text);\n\
        COPY public.dumped (id, note) FROM stdin;\r\n1\tit's\\ta\\\\v\r\n2\t\\N\n\\.\n\
        COPY public.dumped (id, note) FROM stdin;\n\\.\n";
    assert_has(running.set_up(&format!("{dump}selec 1")).unwrap_err(), "on line 8");
    running.set_up(dump).unwrap();
    let rows = select(&mut *running.connect(|_| {}), "select * from dumped order by id");
    assert_eq!(rows, "id=1 note=it's\ta\\v | id=2");
    for (schema, cause) in [
        ("ALTER TABLE dumped OWNER TO shop;", "`pg_dump --no-owner"),
        ("\\restrict aB3\n\\connect app\n", "Line 2 of the schema has a backslash command"),
        ("select 1;\nselect\u{a0}2", "Line 2 of the schema has a no-break space"),
    ] {
        assert_has(running.set_up(schema).unwrap_err(), cause);
    }
}

fn check_partitions(running: &Running) {
    let schema = r#"drop schema other cascade;
        create type phase as enum ('new');
        create table "Tasks" ("jobState" phase, state json) partition by list ("jobState");
        create table tasks_new partition of "Tasks" default;
        insert into "Tasks" values ('new', '{}')"#;
    running.set_up(schema).unwrap();
    let contents = running.connect(|_| {}).holdings(&[]).unwrap().contents;
    assert_eq!(
        phrases(&contents),
        ["1 rows of `Tasks`", "1 rows of `Tasks` with jobState = 'new'"]
    );
}

fn check_sequences(running: &Running) {
    let schema = r#"create sequence "Unused"; create sequence small maxvalue 101;
        create sequence down increment -2; create sequence restarted;
        alter sequence restarted restart 5000;
        create sequence spent maxvalue 2; select setval('spent', 2)"#;
    running.set_up(schema).unwrap();
    let connector = &mut *running.connect(|_| {});
    connector.skip_sequences(&mut Skips::default()).unwrap();
    let query = r#"select nextval('"Unused"') a, nextval('small') b, nextval('down') c,
        nextval('restarted') d"#;
    assert_eq!(select(connector, query), "a=1002 b=52 c=-4003 d=8001");
}

fn check_passwords(running: &mut Running) {
    let unusual = ["I\u{ad}X\u{a0}\u{2168} e\u{301}", "\u{2168}\u{1f600}"];
    let users = format!(
        "create user plain password 'secret'; create user scram password 'secret';
        create user mapped password '{}'; create user unmapped password '{}';
        set password_encryption = md5; create user old password 'secret'",
        unusual[0], unusual[1]
    );
    running.set_up(&users).unwrap();
    let rules = "host all postgres all trust
        host all plain all password
        host all old all md5
        host all kerberos all gss
        host all all all scram-sha-256\n";
    running.folder.write("data/pg_hba.conf", rules);
    running.restart();
    for user in ["plain", "old", "scram"] {
        assert_eq!(running.log_in(user, "secret"), Ok(()), "{user}");
        running.assert_refuses(user, "wrong");
        running.assert_refuses(user, "");
    }
    running.assert_refuses("nobody", "secret");
    assert_eq!(running.log_in("mapped", unusual[0]), Ok(()));
    assert_eq!(running.log_in("unmapped", unusual[1]), Ok(()));
    assert_has(running.log_in("kerberos", "secret").unwrap_err(), "use `scram-sha-256`");
}
