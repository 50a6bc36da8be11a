//! MySQL and MariaDB.

use super::Running;
use super::sql::{check_holdings, check_inputs_and_outputs, select, send};
use crate::support::{assert_has, await_that};
use aftermath_connectors::Skips;
use aftermath_connectors::to_server;
use aftermath_core::servers::Protocol;
use std::thread;

fn check(name: &str) -> Running {
    let mut running = Running::start(name, Protocol::Mysql, "bind_address");
    check_inputs_and_outputs(&mut running);
    check_holdings(&running);
    check_auto_increments(&running);
    check_skip_during_a_transaction(&running);
    running
}

#[test]
#[ignore = "needs MySQL"]
fn mysql() {
    let mut running = check("mysql");
    for plugin in ["caching_sha2_password", "sha256_password"] {
        check_password(&running, plugin, &format!("with {plugin} by 'secret'"));
    }
    let long = "p".repeat(214);
    running.set_up(&format!("create user wordy identified by '{long}'")).unwrap();
    assert_has(running.log_in("wordy", &long).unwrap_err(), "at most 213 bytes");

    // A restart empties the cache of passwords. MySQL 9 has no native plugin to turn on.
    running.settings.push_str("\nloose_mysql_native_password=ON");
    running.restart();
    assert_eq!(running.log_in("caching_sha2_password", "secret"), Ok(()));
    let query = "select count(*) n from information_schema.plugins
        where plugin_name = 'mysql_native_password'";
    if select(&mut *running.connect(|_| {}), query) == "n=1" {
        check_password(&running, "native", "with mysql_native_password by 'secret'");
    }
}

#[test]
#[ignore = "needs MariaDB"]
fn mariadb() {
    let running = check("mariadb");
    running.set_up("create sequence numbers").unwrap();
    let connector = &mut *running.connect(|_| {});
    connector.skip_sequences(&mut Skips::default()).unwrap();
    assert_eq!(select(connector, "select nextval(numbers) n"), "n=1002");

    check_password(&running, "native", "by 'secret'");
    // The first plugin fails, and the server asks the client to switch to the second.
    let either = "via unix_socket or mysql_native_password using password('secret')";
    check_password(&running, "either", either);
    let schema = "install soname 'auth_ed25519';
        create user signer identified via ed25519 using password('secret')";
    running.set_up(schema).unwrap();
    assert_has(running.log_in("signer", "secret").unwrap_err(), "`client_ed25519`, which");
}

/// `identified` is the end of the statement that gives this user the password `secret`.
fn check_password(running: &Running, user: &str, identified: &str) {
    let schema =
        format!("create user {user} identified {identified}; grant all on app.* to {user}");
    running.set_up(&schema).unwrap();
    // In the second round, MySQL has the password in its cache.
    for _ in 0..2 {
        running.assert_refuses(user, "wrong");
        running.assert_refuses(user, "");
        assert_eq!(running.log_in(user, "secret"), Ok(()), "{user}");
    }
    running.assert_refuses("nobody", "secret");
}

fn check_auto_increments(running: &Running) {
    let schema = "create table used (id serial); insert into used values (), ();
        create table small (id tinyint auto_increment primary key)";
    running.set_up(schema).unwrap();
    let connector = &mut *running.connect(|_| {});
    connector.skip_sequences(&mut Skips::default()).unwrap();
    send(connector, "insert into used values (); insert into small values ()").unwrap();
    assert_eq!(
        select(connector, "select max(used.id) a, max(small.id) b from used, small"),
        "a=1003 b=64"
    );
    // Each further counter is skipped by a larger amount.
    running.set_up("drop table used, small").unwrap();
}

fn check_skip_during_a_transaction(running: &Running) {
    running.set_up("create table busy (id serial, n int not null)").unwrap();
    let connector = &mut *running.connect(|_| {});
    send(connector, "do get_lock('gate', 0)").unwrap();
    let server = running.server.clone();
    let context = running.folder.context();
    let application = thread::spawn(move || {
        let statements =
            "begin; select * from busy; do get_lock('begun', 0); do get_lock('gate', 60); commit";
        send(&mut *to_server("127.0.0.1", &server, &context), statements)
    });
    await_that(|| select(connector, "select is_free_lock('begun') free") == "free=0");
    running.connect(|_| {}).skip_sequences(&mut Skips::default()).unwrap();
    send(connector, "do release_lock('gate'); insert into busy (n) values (7)").unwrap();
    assert_eq!(select(connector, "select * from busy"), "id=1002 n=7");
    assert_eq!(application.join().unwrap(), Ok(()));
    running.set_up("drop table busy").unwrap();
}
