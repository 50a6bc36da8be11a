//! Name look-up in the facade.

use super::pair::*;

#[test]
fn an_unknown_host_is_told_with_the_known_ones() {
    let client = |_| async { Ok(TcpStream::connect("sever:1").await.unwrap_err().to_string()) };
    let expected = "no host is called `sever`; the hosts are server, idle, client";
    assert_result(&simulate(echo, client, &[]), expected);
}
