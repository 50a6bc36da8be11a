use super::super::generalize;
use super::Random;

#[test]
fn what_varies_becomes_a_placeholder() {
    for (text, general) in [
        ("/orders/17/pay", "/orders/N/pay"),
        ("balance:-1.5", "balance:N"),
        ("log-2024-01-31.txt", "log-N.txt"),
        ("worker12", "workerN"),
        ("db1", "dbN"),
        ("job:abcdefab-face-4bad-beef-123456789012", "job:N"),
        ("job:3fa9c1d2", "job:N"),
        ("job:abcdefab", "job:N"),
        ("job:01ARZ3NDEKTSV4RRFFQ69G5FAV", "job:N"),
        ("inbox.QwErTyUiOpAsDfGhJkLzXc", "inbox.N"),
        ("/tmp/tmpk_qwzrtp.json", "/tmp/tmpN.json"),
        ("/data/.tmpQwerty", "/data/.tmpN"),
        ("state.k_qwzrtp.tmp", "state.N.tmp"),
        ("state.qWErTy", "state.N"),
        ("user:ab\u{1}\u{fffd}c", "user:N"),
    ] {
        assert_eq!(generalize(text), general);
    }
}

#[test]
fn what_people_write_stays() {
    for text in ["feed:decade", "order.isPaid", "getUserAccountById", "/tmp/orders", "größe"] {
        assert_eq!(generalize(text), text);
    }
}

#[test]
fn long_names_are_short_and_stay_different() {
    let folders = "folder/".repeat(8);
    let first = generalize(&format!("{folders}first/{folders}"));
    let second = generalize(&format!("{folders}second/{folders}"));
    assert_ne!(first, second);
    assert!(first.starts_with("folder/") && first.len() <= 60, "{first}");
}

#[test]
fn every_random_id_gives_the_same_name() {
    let hex = b"0123456789abcdef";
    let python = b"abcdefghijklmnopqrstuvwxyz0123456789_";
    let mut random = Random(1);
    for (pattern, alphabet, general) in [
        ("job:########", &hex[..], "job:N"),
        ("meta-########-####-####-####-############", hex, "meta-N"),
        ("tmp########", python, "tmpN"),
        ("state.########.tmp", python, "state.N.tmp"),
    ] {
        for _ in 0..1000 {
            let mut text = pattern.as_bytes().to_vec();
            for byte in text.iter_mut().filter(|byte| **byte == b'#') {
                *byte = alphabet[random.below(alphabet.len())];
            }
            let text = String::from_utf8(text).expect("the alphabets are ASCII");
            assert_eq!(generalize(&text), general, "{text}");
        }
    }
}
