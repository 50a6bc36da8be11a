//! The former names of the key `guarantee`, which stored scenarios and records have.

/// Each present path, with its former one.
const FORMER: [(&str, &str); 3] = [
    ("service.guarantee", "service.claims"),
    ("workload.guarantee", "workload.claims"),
    ("engine.guarantee", "engine.promises"),
];

/// The present name of a key in the table at this path of a file.
pub fn present(table: &str, key: &str) -> String {
    let names = table.split('.').chain(key.split('.')).filter(|name| !name.is_empty());
    // The values of a matrix or a draw are in a list, and can be tables.
    let names = Vec::from_iter(names.filter(|name| name.parse::<usize>().is_err()));
    let (["case", "set" | "matrix" | "draw", setting @ ..] | ["draw", setting @ ..] | setting) =
        &names[..];
    let is_former = FORMER.iter().any(|(_, former)| former.split('.').eq(setting.iter().copied()));
    match (is_former, key.rsplit_once('.')) {
        (true, Some((table, _))) => format!("{table}.guarantee"),
        (true, None) => "guarantee".to_string(),
        (false, _) => key.to_string(),
    }
}

/// The former path of a setting, if it has one.
pub fn former(path: &str) -> Option<&'static str> {
    FORMER.iter().find(|(present, _)| *present == path).map(|(_, former)| *former)
}
