//! The former names of the key `guarantee`, which stored scenarios and records have.

/// Each present path, with its former one.
const FORMER: [(&str, &str); 3] = [
    ("service.guarantee", "service.claims"),
    ("workload.guarantee", "workload.claims"),
    ("engine.guarantee", "engine.promises"),
];

/// The present name of a key in the table at this path of a file.
pub fn present(table: &str, key: &str) -> String {
    let whole = crate::document::join(table, key);
    let setting = match whole.splitn(4, '.').collect::<Vec<_>>()[..] {
        ["case", _, "set" | "matrix" | "draw", setting] => setting,
        _ => &whole,
    };
    match (FORMER.iter().any(|(_, former)| *former == setting), key.rsplit_once('.')) {
        (true, Some((table, _))) => format!("{table}.guarantee"),
        (true, None) => "guarantee".to_string(),
        (false, _) => key.to_string(),
    }
}

/// The former path of a setting, if it has one.
pub fn former(path: &str) -> Option<&'static str> {
    FORMER.iter().find(|(present, _)| *present == path).map(|(_, former)| *former)
}
